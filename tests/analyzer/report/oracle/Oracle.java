// SPDX-License-Identifier: GPL-2.0-or-later
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.MemoryRecords;
import org.apache.kafka.common.record.Record;
import org.apache.kafka.common.record.RecordBatch;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;

/**
 * Decodes messages with Kafka's Java classes and prints one line of JSON for each. An input line consists of
 * "request" or "response", the API key, the API version and the message in hex, separated by spaces.
 */
public final class Oracle {
    private static final ObjectMapper MAPPER = new ObjectMapper();
    private static final String RECORDS_SUFFIX = "SizeInBytes";
    private static final int API_VERSIONS = 18;
    private static final int BATCH_HEADER = 61;

    private Oracle() {
    }

    public static void main(String[] args) throws IOException {
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            String[] words = line.split(" ");
            ByteBuffer bytes = ByteBuffer.wrap(HexFormat.of().parseHex(words[3]));
            System.out.println(read(words[0].equals("request"), Short.parseShort(words[1]),
                    Short.parseShort(words[2]), bytes));
        }
    }

    private static JsonNode read(boolean isRequest, short key, short version, ByteBuffer bytes) {
        ApiMessageType api = ApiMessageType.fromApiKey(key);
        ByteBufferAccessor in = new ByteBufferAccessor(bytes);
        ApiMessage message = isRequest ? api.newRequest() : api.newResponse();
        short bodyVersion = version;
        if (isRequest) {
            new RequestHeaderData(in, api.requestHeaderVersion(version));
        } else {
            new ResponseHeaderData(in, api.responseHeaderVersion(version));
            boolean isRejected = bytes.getShort(bytes.position()) == Errors.UNSUPPORTED_VERSION.code();
            bodyVersion = key == API_VERSIONS && isRejected ? 0 : version;
        }
        message.read(in, bodyVersion);
        if (bytes.hasRemaining()) {
            throw new IllegalStateException(bytes.remaining() + " trailing bytes in " + api + " " + version);
        }
        JsonNode json = toJson(message, bodyVersion);
        putRecords(json, message);
        putErrors(json);
        return json;
    }

    private static JsonNode toJson(ApiMessage message, short version) {
        try {
            Class<?> converter = Class.forName(message.getClass().getName() + "JsonConverter");
            return (JsonNode) converter.getMethod("write", message.getClass(), short.class, boolean.class)
                    .invoke(null, message, version, false);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Object get(Object object, String name) {
        try {
            return object.getClass().getMethod(name).invoke(object);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Replaces each record set size in Kafka's JSON with the decoded batches. */
    private static void putRecords(JsonNode json, Object object) {
        if (json.isArray() && object instanceof Collection<?> collection) {
            Iterator<?> objects = collection.iterator();
            json.forEach(element -> putRecords(element, objects.next()));
        } else if (json.isObject()) {
            List<String> names = new ArrayList<>();
            json.fieldNames().forEachRemaining(names::add);
            for (String name : names) {
                if (name.endsWith(RECORDS_SUFFIX)) {
                    String plain = name.substring(0, name.length() - RECORDS_SUFFIX.length());
                    ((ObjectNode) json).remove(name);
                    ((ObjectNode) json).set(plain, batches((MemoryRecords) get(object, plain)));
                } else if (json.get(name).isContainerNode()) {
                    putRecords(json.get(name), get(object, name));
                }
            }
        }
    }

    /** Replaces each error code with its name. */
    private static void putErrors(JsonNode json) {
        json.forEach(Oracle::putErrors);
        if (json.isObject()) {
            for (String name : List.of("errorCode", "partitionErrorCode", "acknowledgeErrorCode")) {
                if (json.has(name)) {
                    ((ObjectNode) json).put(name, Errors.forCode(json.get(name).shortValue()).name());
                }
            }
        }
    }

    private static ArrayNode batches(MemoryRecords records) {
        ArrayNode batches = MAPPER.createArrayNode();
        if (records == null) {
            return batches;
        }
        for (RecordBatch batch : records.batches()) {
            ObjectNode node = batches.addObject();
            node.put("baseOffset", batch.baseOffset());
            node.put("lastOffset", batch.lastOffset());
            node.put("count", batch.countOrNull());
            node.put("baseSequence", batch.baseSequence());
            node.put("lastSequence", batch.lastSequence());
            node.put("producerId", batch.producerId());
            node.put("producerEpoch", batch.producerEpoch());
            node.put("partitionLeaderEpoch", batch.partitionLeaderEpoch());
            node.put("isTransactional", batch.isTransactional());
            node.put("isControl", batch.isControlBatch());
            node.put(batch.timestampType().toString(), batch.maxTimestamp());
            node.put("size", batch.sizeInBytes());
            node.put("magic", batch.magic());
            node.put("compresscodec", batch.compressionType().name);
            node.put("crc", batch.checksum());
            node.put("isvalid", batch.isValid());
            node.put("uncompressedSize",
                    (batch.magic() > 1 ? BATCH_HEADER : 0) + putRecords(node.putArray("records"), batch));
        }
        return batches;
    }

    /** Appends the records of a batch and returns their total uncompressed size in bytes. */
    private static int putRecords(ArrayNode records, RecordBatch batch) {
        int size = 0;
        for (Record record : batch) {
            ObjectNode node = records.addObject();
            node.put("offset", record.offset());
            node.put("ts", record.timestamp());
            node.put("key", hex(record.key()));
            node.put("payload", hex(record.value()));
            ArrayNode headers = node.putArray("headers");
            for (Header header : record.headers()) {
                headers.add(header.key()).add(header.value() == null ? null : HexFormat.of().formatHex(header.value()));
            }
            size += record.sizeInBytes();
        }
        return size;
    }

    private static String hex(ByteBuffer bytes) {
        if (bytes == null) {
            return null;
        }
        byte[] copy = new byte[bytes.remaining()];
        bytes.duplicate().get(copy);
        return HexFormat.of().formatHex(copy);
    }
}
