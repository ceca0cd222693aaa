package io.metastore.server.backup.continuous;

import com.google.common.io.ByteStreams;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/**
 * A file of consecutive log entries, as described by its footer. The format is specified in
 * docs/operations/continuous-backup.md.
 *
 * @param start the position before the first entry, which is the end of the previous increment
 */
record Increment(Path file, long bodyBytes, int bodyCrc, long clusterId, Position start, Position end, InSync inSync) {
    static final Pattern NAME = Pattern.compile("\\d{16}\\.inc");

    private static final int MAGIC = 0x4d53424b; // MSBK
    private static final int FORMAT = 1;
    private static final int HEADER_BYTES = 2 * Integer.BYTES;
    private static final int ENTRY_HEADER_BYTES = Position.BYTES + Integer.BYTES;
    private static final int FOOTER_BYTES = 2 * Position.BYTES + 3 * Long.BYTES + 2 * Integer.BYTES;
    private static final int BUFFER_BYTES = 128 << 10;

    interface Visitor {
        /** Returns whether to continue. */
        boolean visit(AppliedEntry entry) throws IOException;
    }

    /** Reads and checks only the header and the footer. */
    static Increment open(Path file) throws IOException {
        long bodyBytes = Files.size(file) - FOOTER_BYTES;
        try (DataInputStream in = new DataInputStream(Files.newInputStream(file))) {
            if (bodyBytes < HEADER_BYTES || in.readInt() != MAGIC) {
                throw new IOException("truncated, or not an increment");
            }
            int format = in.readInt();
            if (format != FORMAT) {
                throw new IOException("backup format " + format + "; this release reads format " + FORMAT);
            }
            in.skipNBytes(bodyBytes - HEADER_BYTES);
            ByteBuffer footer = read(in, FOOTER_BYTES);
            if (footer.getInt(FOOTER_BYTES - Integer.BYTES) != footerCrc(footer)) {
                throw new IOException("truncated, or checksum mismatch in the footer");
            }
            return new Increment(
                    file,
                    bodyBytes,
                    footer.getInt(),
                    footer.getLong(),
                    Position.read(footer),
                    Position.read(footer),
                    new InSync(footer.getLong(), footer.getLong()));
        }
    }

    static String name(long sequence) {
        return String.format(Locale.ROOT, "%016d.inc", sequence);
    }

    long sequence() {
        return Long.parseLong(String.valueOf(file.getFileName()).replace(".inc", ""));
    }

    void verify() throws IOException {
        try (CheckedInputStream in = new CheckedInputStream(Files.newInputStream(file), new CRC32C())) {
            ByteStreams.exhaust(ByteStreams.limit(in, bodyBytes));
            if ((int) in.getChecksum().getValue() != bodyCrc) {
                throw new IOException("checksum mismatch");
            }
        }
    }

    /** Verifies the file and then visits its entries. Returns false if the visitor stopped. */
    boolean forEach(Visitor visitor) throws IOException {
        verify();
        try (DataInputStream in =
                new DataInputStream(new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES))) {
            in.skipNBytes(HEADER_BYTES);
            for (long offset = HEADER_BYTES; offset < bodyBytes; ) {
                ByteBuffer header = read(in, ENTRY_HEADER_BYTES);
                AppliedEntry entry = new AppliedEntry(Position.read(header), read(in, header.getInt()));
                offset += ENTRY_HEADER_BYTES + entry.data().remaining();
                if (!visitor.visit(entry)) {
                    return false;
                }
            }
        }
        return true;
    }

    private static ByteBuffer read(DataInputStream in, int length) throws IOException {
        byte[] bytes = new byte[length];
        in.readFully(bytes);
        return ByteBuffer.wrap(bytes);
    }

    private static int footerCrc(ByteBuffer footer) {
        CRC32C crc = new CRC32C();
        crc.update(footer.slice(0, FOOTER_BYTES - Integer.BYTES));
        return (int) crc.getValue();
    }

    /** Writes one increment. */
    static final class Writer implements AutoCloseable {
        private final AtomicFile out;
        private final ByteBuffer buffer =
                ByteBuffer.allocate(BUFFER_BYTES).putInt(MAGIC).putInt(FORMAT);
        private final CRC32C crc = new CRC32C();
        private final Position start;
        private Position end;
        private long entryBytes;

        Writer(Path directory, Position start) throws IOException {
            this.out = new AtomicFile(directory, "increment");
            this.start = start;
            this.end = start;
        }

        void append(AppliedEntry entry) throws IOException {
            if (buffer.remaining() < ENTRY_HEADER_BYTES) {
                flush();
            }
            ByteBuffer data = entry.data();
            end = entry.position();
            end.write(buffer).putInt(data.remaining());
            entryBytes += ENTRY_HEADER_BYTES + data.remaining();
            for (int at = data.position(); at < data.limit(); ) {
                if (!buffer.hasRemaining()) {
                    flush();
                }
                int length = Math.min(buffer.remaining(), data.limit() - at);
                buffer.put(data.slice(at, length));
                at += length;
            }
        }

        Increment publish(long sequence, long clusterId, InSync inSync) throws IOException {
            flush();
            int bodyCrc = (int) crc.getValue();
            ByteBuffer footer =
                    ByteBuffer.allocate(FOOTER_BYTES).putInt(bodyCrc).putLong(clusterId);
            end.write(start.write(footer)).putLong(inSync.from()).putLong(inSync.until());
            out.write(footer.putInt(footerCrc(footer)).flip());
            Path file = out.publish(name(sequence));
            return new Increment(file, HEADER_BYTES + entryBytes, bodyCrc, clusterId, start, end, inSync);
        }

        private void flush() throws IOException {
            crc.update(buffer.slice(0, buffer.position()));
            out.write(buffer.flip());
            buffer.clear();
        }

        @Override
        public void close() throws IOException {
            out.close();
        }
    }
}
