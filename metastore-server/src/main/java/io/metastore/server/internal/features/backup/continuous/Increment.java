package io.metastore.server.internal.features.backup.continuous;

import com.google.common.io.ByteStreams;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.backup.store.Upload;
import io.metastore.storage.internal.AllocationLimit;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import org.jspecify.annotations.Nullable;

/**
 * A file of consecutive log entries; docs/internals/backup-format.md specifies it. The footer is read on first use,
 * because a day has thousands of increments and each read is a request to object storage.
 */
public final class Increment {
    /** Larger files are read twice instead of being held in memory. */
    static final int MAX_BUFFERED_BYTES = 6 << 20;

    static final String SUFFIX = ".inc";

    private static final Pattern NAME = Pattern.compile("\\d{16}\\.inc");

    private static final int MAGIC = 0x4d53424b; // MSBK
    private static final int FORMAT = 1;
    /** The same layout, with positions that are not {@linkplain Position#exact exact}. */
    private static final int RECOVERED_FORMAT = 2;

    private static final int HEADER_BYTES = 2 * Integer.BYTES;
    private static final int ENTRY_HEADER_BYTES = Position.BYTES + Integer.BYTES;
    private static final int FOOTER_BYTES = 2 * Position.BYTES + 3 * Long.BYTES + 2 * Integer.BYTES;
    private static final int BUFFER_BYTES = 128 << 10;

    private final Location file;
    private volatile @Nullable Footer footer;
    private volatile @Nullable IOException failure;

    private record Footer(int bodyCrc, long clusterId, Position start, Position end, InSync inSync) {}

    public interface SpaceCheck {
        void require(long bytes) throws IOException;
    }

    public interface Visitor {
        /** Returns whether to continue. */
        boolean visit(AppliedEntry entry) throws IOException;
    }

    public Increment(Location file) {
        this.file = file;
    }

    public static boolean matches(Location file) {
        return NAME.matcher(file.name()).matches();
    }

    public static String name(long sequence) {
        return number(sequence) + SUFFIX;
    }

    static String number(long sequence) {
        return String.format(Locale.ROOT, "%016d", sequence);
    }

    public Location file() {
        return file;
    }

    public long sequence() {
        return Long.parseLong(file.name().replace(SUFFIX, ""));
    }

    public long clusterId() throws IOException {
        return footer().clusterId();
    }

    /** The position before the first entry, which is the end of the previous increment. */
    public Position start() throws IOException {
        return footer().start();
    }

    public Position end() throws IOException {
        return footer().end();
    }

    public InSync inSync() throws IOException {
        return footer().inSync();
    }

    /** The reason why an earlier read failed. */
    Optional<IOException> failure() {
        return Optional.ofNullable(failure);
    }

    private Footer footer() throws IOException {
        Footer known = footer;
        if (known != null) {
            return known;
        }
        try (DataInputStream in = new DataInputStream(file.open(bodyBytes()))) {
            return readFooter(in);
        } catch (IOException unreadable) {
            failure = unreadable;
            throw unreadable;
        }
    }

    private long bodyBytes() throws IOException {
        long bytes = file.size() - FOOTER_BYTES;
        if (bytes < HEADER_BYTES) {
            throw new IOException("truncated, or not an increment");
        }
        return bytes;
    }

    private Footer readFooter(DataInputStream in) throws IOException {
        ByteBuffer bytes = read(in, FOOTER_BYTES);
        if (bytes.getInt(FOOTER_BYTES - Integer.BYTES) != footerCrc(bytes)) {
            throw new IOException("truncated, or checksum mismatch in the footer");
        }
        Footer parsed = new Footer(
                bytes.getInt(),
                bytes.getLong(),
                Position.read(bytes),
                Position.read(bytes),
                new InSync(bytes.getLong(), bytes.getLong()));
        footer = parsed;
        return parsed;
    }

    /** Reads and checks the whole file. */
    public Entries verify() throws IOException {
        try {
            Entries entries = new Entries();
            entries.check();
            return entries;
        } catch (IOException unreadable) {
            failure = unreadable;
            throw unreadable;
        }
    }

    /** The contents of a verified file. */
    public final class Entries {
        private final long bodyBytes = bodyBytes();
        private byte @Nullable [] buffered;

        private Entries() throws IOException {
            if (bodyBytes <= MAX_BUFFERED_BYTES) {
                try (DataInputStream in = new DataInputStream(file.open(0))) {
                    buffered = read(in, (int) bodyBytes + FOOTER_BYTES).array();
                }
            }
        }

        private InputStream open() throws IOException {
            return buffered == null
                    ? new BufferedInputStream(file.open(0), BUFFER_BYTES)
                    : new ByteArrayInputStream(buffered);
        }

        private void check() throws IOException {
            CRC32C crc = new CRC32C();
            try (DataInputStream in = new DataInputStream(new CheckedInputStream(open(), crc))) {
                if (in.readInt() != MAGIC) {
                    throw new IOException("not an increment");
                }
                int format = in.readInt();
                if (format != FORMAT && format != RECOVERED_FORMAT) {
                    throw new IOException("backup format " + format + "; this release reads formats 1 and 2");
                }
                ByteStreams.exhaust(ByteStreams.limit(in, bodyBytes - HEADER_BYTES));
                int bodyCrc = (int) crc.getValue();
                if (bodyCrc != readFooter(in).bodyCrc()) {
                    throw new IOException("checksum mismatch");
                }
            }
        }

        public void forEach(Visitor visitor) throws IOException {
            try (DataInputStream in = new DataInputStream(open())) {
                in.skipNBytes(HEADER_BYTES);
                for (long offset = HEADER_BYTES; offset < bodyBytes; ) {
                    ByteBuffer header = read(in, ENTRY_HEADER_BYTES);
                    Position position = Position.read(header);
                    long length = Integer.toUnsignedLong(header.getInt());
                    if (length > bodyBytes - offset - ENTRY_HEADER_BYTES) {
                        throw new IOException(file + ": an entry reaches past the end of the file");
                    }
                    AppliedEntry entry =
                            new AppliedEntry(position, read(in, AllocationLimit.checked(length, "an entry")));
                    offset += ENTRY_HEADER_BYTES + entry.data().remaining();
                    if (!visitor.visit(entry)) {
                        return;
                    }
                }
            }
        }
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
    public static final class Writer implements AutoCloseable {
        private final Increment increment;
        private final Upload out;
        private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES).putInt(MAGIC);
        private final CRC32C crc = new CRC32C();
        private final Position start;
        private final SpaceCheck space;
        private long allowedBytes;
        private Position end;

        public Writer(Location file, Position start, boolean exact, SpaceCheck space) throws IOException {
            this.space = space;
            buffer.putInt(exact ? FORMAT : RECOVERED_FORMAT);
            this.increment = new Increment(file);
            this.out = file.create(EntryBuffer.INCREMENT_BYTES);
            this.start = start;
            this.end = start;
        }

        public void appendAll(List<AppliedEntry> entries) throws IOException {
            for (AppliedEntry entry : entries) {
                append(entry);
            }
        }

        public void append(AppliedEntry entry) throws IOException {
            if (buffer.remaining() < ENTRY_HEADER_BYTES) {
                flush();
            }
            ByteBuffer data = entry.data();
            end = entry.position().orEntryId(end.entryId());
            end.write(buffer).putInt(data.remaining());
            for (int at = data.position(); at < data.limit(); ) {
                if (!buffer.hasRemaining()) {
                    flush();
                }
                int length = Math.min(buffer.remaining(), data.limit() - at);
                buffer.put(data.slice(at, length));
                at += length;
            }
        }

        public Increment publish(long clusterId, InSync inSync, boolean isNew) throws IOException {
            flush();
            int bodyCrc = (int) crc.getValue();
            ByteBuffer footer =
                    ByteBuffer.allocate(FOOTER_BYTES).putInt(bodyCrc).putLong(clusterId);
            end.write(start.write(footer)).putLong(inSync.from()).putLong(inSync.until());
            out.write(footer.putInt(footerCrc(footer)).flip());
            if (isNew) {
                out.commitNew();
            } else {
                out.commit();
            }
            increment.footer = new Footer(bodyCrc, clusterId, start, end, inSync);
            return increment;
        }

        private void flush() throws IOException {
            if (allowedBytes < buffer.position()) {
                allowedBytes = EntryBuffer.INCREMENT_BYTES;
                space.require(allowedBytes);
            }
            allowedBytes -= buffer.position();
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
