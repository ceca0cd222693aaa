package io.metastore.raft.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** Reads single records, with read-ahead, and verifies the checksum of each. Thread-safe. */
final class RecordReader {

    private static final int WINDOW_BYTES = 128 << 10;

    private final Object lock = new Object();
    private final Window window = new Window(WINDOW_BYTES);

    LogRecord read(Segment segment, long index) throws IOException {
        int position = segment.offsetOf(index);
        synchronized (lock) {
            int at = window.load(segment, position, LogRecord.HEADER_BYTES, segment.end);
            ByteBuffer source = window.buffer();
            long term = source.getLong(at);
            long checksum = source.getLong(at + Long.BYTES);
            byte kind = source.get(at + 2 * Long.BYTES);
            int length = source.getInt(at + 2 * Long.BYTES + Byte.BYTES);
            if (length < 0 || length > segment.limitOf(index) - position - LogRecord.HEADER_BYTES) {
                throw new LogDamagedException(segment.file, position, "invalid length in entry " + index);
            }
            int dataAt = at + LogRecord.HEADER_BYTES;
            ByteBuffer data = ByteBuffer.allocate(length);
            if (length <= window.available(dataAt)) {
                source.get(dataAt, data.array(), 0, length);
            } else {
                segment.read(data, position + LogRecord.HEADER_BYTES);
                data.flip();
            }
            CRC32C crc = new CRC32C();
            crc.update(source.slice(at, LogRecord.HEADER_BYTES));
            crc.update(data.array());
            if ((int) crc.getValue() != segment.checksumOf(index)) {
                throw new LogDamagedException(segment.file, position, "checksum mismatch in entry " + index);
            }
            return new LogRecord(term, kind, checksum, data);
        }
    }
}
