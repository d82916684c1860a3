// SPDX-License-Identifier: GPL-2.0-or-later
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Reads pairs of an original and a redacted message, each with a 32-bit length, until a length is 0. Wherever Kafka's
 * classes find a valid batch in the original, they must read the same records, except for their contents, from the
 * redacted one. Prints the number of batches of each format and codec.
 */
public final class ReadBatches {
    private static final int LENGTH_OFFSET = 8;
    private static final int MAGIC_OFFSET = 16;
    private static final int LOG_OVERHEAD = 12;
    private static final int MIN_LENGTH = 14;

    private ReadBatches() {
    }

    public static void main(String[] args) throws IOException {
        DataInputStream in = new DataInputStream(new BufferedInputStream(System.in));
        Map<String, Integer> counts = new TreeMap<>();
        for (int size = in.readInt(); size > 0; size = in.readInt()) {
            compare(ByteBuffer.wrap(in.readNBytes(size)), ByteBuffer.wrap(in.readNBytes(in.readInt())), counts);
        }
        counts.forEach((kind, count) -> System.out.println(kind + ": " + count));
    }

    private static void compare(ByteBuffer original, ByteBuffer redacted, Map<String, Integer> counts) {
        for (int offset = 0; offset + MAGIC_OFFSET < original.limit(); offset++) {
            int length = original.getInt(offset + LENGTH_OFFSET);
            byte magic = original.get(offset + MAGIC_OFFSET);
            if (magic < 0 || magic > 2 || length < MIN_LENGTH || length > original.limit() - offset - LOG_OVERHEAD) {
                continue;
            }
            List<String> expected;
            try {
                expected = describe(original.slice(offset, LOG_OVERHEAD + length));
            } catch (RuntimeException e) {
                continue;
            }
            List<String> found = describe(redacted.slice(offset, LOG_OVERHEAD + length));
            if (!found.equals(expected)) {
                throw new IllegalStateException("expected " + expected + ", found " + found);
            }
            counts.merge(expected.get(0), 1, Integer::sum);
            offset += LOG_OVERHEAD + length - 1;
        }
    }

    private static List<String> describe(ByteBuffer bytes) {
        RecordBatch batch = MemoryRecords.readableRecords(bytes).batches().iterator().next();
        batch.ensureValid();
        List<String> lines = new ArrayList<>(List.of("magic " + batch.magic() + ", " + batch.compressionType()));
        lines.add(batch.producerId() + " " + batch.baseSequence() + " " + batch.isControlBatch());
        for (Record record : batch) {
            record.ensureValid();
            lines.add(record.offset() + " " + record.timestamp() + " " + record.keySize() + " " + record.valueSize());
            for (Header header : record.headers()) {
                lines.add(header.key() + " " + (header.value() == null ? -1 : header.value().length));
            }
        }
        return lines;
    }
}
