// SPDX-License-Identifier: GPL-2.0-or-later
package conformance;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import org.apache.kafka.common.protocol.Message;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipFile;

/** Generates internal topic records of every type and version, along with their expected fields. */
public final class Records {
    private static final Shape[] SHAPES = {Shape.FULL, Shape.SPARSE, Shape.RANDOM, Shape.RANDOM, Shape.RANDOM};
    /** The first field of every metadata record. */
    private static final int FRAME_VERSION = 1;

    private final String release;
    private final Random random;
    private final OutputStream out;
    private int count;

    private Records(String release, long seed, OutputStream out) {
        this.release = release;
        this.random = new Random(Objects.hash(seed, release, "records"));
        this.out = out;
    }

    /** Arguments: RELEASE SEED OUTPUT_DIRECTORY [TOPIC DEFINITIONS_JAR]... */
    public static void main(String[] args) throws IOException {
        Path list = Path.of(args[2]).resolve("records-" + args[0] + ".jsonl.gz");
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(list))) {
            Records records = new Records(args[0], Long.parseLong(args[1]), out);
            for (int i = 3; i < args.length; i += 2) {
                records.writeTopic(args[i], Path.of(args[i + 1]));
            }
            System.out.println(args[0] + ": " + records.count + " (record type, version) pairs");
        }
    }

    private void writeTopic(String topic, Path path) throws IOException {
        try (ZipFile jar = new ZipFile(path.toFile())) {
            Map<Integer, Definition> keys = Definition.records(jar, true);
            for (Map.Entry<Integer, Definition> type : Definition.records(jar, false).entrySet()) {
                Definition value = type.getValue();
                for (int version = value.valid.lowest(); version <= value.valid.highest(); version++) {
                    count++;
                    for (Shape shape : SHAPES) {
                        write(topic, type.getKey(), keys.get(type.getKey()), value, version, shape);
                    }
                }
            }
        }
    }

    private void write(String topic, int type, Definition key, Definition value, int version, Shape shape)
            throws IOException {
        ObjectNode row = JsonNodeFactory.instance.objectNode();
        row.put("topic", topic);
        row.put("type", type);
        row.put("version", version);
        row.put("shape", shape.name().toLowerCase(Locale.ROOT));
        row.put("kafka", release);
        if (key == null) {
            row.putNull("key");
            put(row, "value", value, version, shape, uvarints(FRAME_VERSION, type, version));
        } else {
            put(row, "key", key, key.valid.lowest(), shape, int16(type));
            put(row, "value", value, version, shape, int16(version));
        }
        out.write((row + "\n").getBytes(StandardCharsets.UTF_8));
    }

    /** Adds a random key or value to the row. Its bytes and field offsets include {@code prefix}. */
    private void put(ObjectNode row, String part, Definition definition, int version, Shape shape, byte[] prefix) {
        byte[] body = Pdu.write((Message) new MessageGenerator(random, definition, version, shape, 0).make(), version);
        ByteBuffer all = ByteBuffer.allocate(prefix.length + body.length).put(prefix).put(body);
        all.position(prefix.length);
        List<Node> nodes = new Walker(all, definition, version).walk();
        if (all.hasRemaining()) {
            throw new IllegalStateException(definition.name + " version " + version + ": trailing bytes");
        }
        JsonCheck.check(definition.name, version, Pdu.parse(definition.name, body, version), nodes);
        row.put(part, HexFormat.of().formatHex(all.array()));
        row.put(part + "_message", definition.name);
        row.set(part + "_body", Pdu.list(nodes));
    }

    private static byte[] int16(int value) {
        return ByteBuffer.allocate(2).putShort((short) value).array();
    }

    private static byte[] uvarints(int... values) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (int value : values) {
            int rest = value;
            for (; rest > 127; rest >>>= 7) {
                out.write(rest & 127 | 128);
            }
            out.write(rest);
        }
        return out.toByteArray();
    }
}
