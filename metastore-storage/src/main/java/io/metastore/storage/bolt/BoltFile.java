package io.metastore.storage.bolt;

import io.metastore.storage.internal.AllocationLimit;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.BitSet;
import java.util.Locale;

/**
 * A read-only bbolt database file. All reads are validated, and any malformed structure causes a
 * {@link BoltException}. Not thread-safe.
 */
public final class BoltFile implements AutoCloseable {
    private static final int MIN_PAGE_BYTES = 1 << 10;
    private static final int PAGE_SIZES = 7;

    private final FileChannel channel;
    private final BoltMeta meta;
    private final BitSet free;

    private BoltFile(FileChannel channel, BoltMeta meta) throws IOException {
        this.channel = channel;
        this.meta = meta;
        this.free = readFreelist();
    }

    /**
     * Opens a file and finds its newest valid meta page. Data after the last page, such as a
     * checksum, is ignored.
     * @throws BoltException if the file is not a database or is truncated
     */
    public static BoltFile open(Path file) throws IOException {
        FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
        try {
            BoltMeta meta = newestMeta(channel);
            long fits = channel.size() / meta.pageBytes();
            if (meta.pages() <= BoltFormat.META_PAGES || meta.pages() > Math.min(fits, Integer.MAX_VALUE)) {
                throw new BoltException(String.format(
                        Locale.ROOT,
                        "file size too small: %d pages of %d bytes, but the database has %d",
                        fits,
                        meta.pageBytes(),
                        meta.pages()));
            }
            requireMemory(meta.pages() / Byte.SIZE, "the map of " + meta.pages() + " pages");
            return new BoltFile(channel, meta);
        } catch (IOException | RuntimeException failure) {
            channel.close();
            throw failure;
        }
    }

    /** Length of the database; the file may be longer. */
    public long totalBytes() {
        return meta.pages() * meta.pageBytes();
    }

    /**
     * Visits all buckets and entries in order, and checks the structure of the whole tree.
     */
    public void walk(BoltVisitor visitor) throws IOException {
        new TreeWalk(this).walk(meta.rootPage(), visitor);
    }

    /** The number of pages, including meta pages. */
    int pages() {
        return (int) meta.pages();
    }

    /**
     * Reads a branch or leaf page, as far as its elements reach into its overflow pages.
     *
     * @param heldBytes the size of the pages above it, which stay in memory
     */
    BoltPage page(long id, BitSet seen, long heldBytes) throws IOException {
        byte[] first = read(id, meta.pageBytes());
        ByteBuffer header = ByteBuffer.wrap(first).order(ByteOrder.LITTLE_ENDIAN);
        long named = header.getLong();
        long more = Integer.toUnsignedLong(header.getInt(BoltFormat.HEADER_BYTES - Integer.BYTES));
        if (named != id) {
            throw new BoltException(String.format(Locale.ROOT, "page %d: header has page ID %d", id, named));
        }
        if (id + more >= meta.pages()) {
            throw new BoltException(String.format(Locale.ROOT, "page %d: out of bounds: %d", id + more, meta.pages()));
        }
        for (long part = id; part <= id + more; part++) {
            if (seen.get((int) part)) {
                throw new BoltException(String.format(Locale.ROOT, "page %d: multiple references", part));
            }
            if (free.get((int) part)) {
                throw new BoltException(String.format(Locale.ROOT, "page %d: reachable freed", part));
            }
            seen.set((int) part);
        }
        long size = (more + 1) * meta.pageBytes();
        int tableBytes = (int) Math.min(size, BoltPage.tableBytes(first));
        long used = new BoltPage(id, tableBytes <= first.length ? first : read(id, tableBytes)).usedBytes(size);
        if (used <= first.length) {
            return new BoltPage(id, first);
        }
        requireMemory(heldBytes + used, "page " + id);
        return new BoltPage(id, read(id, (int) used));
    }

    private static void requireMemory(long bytes, String part) throws BoltException {
        if (bytes > AllocationLimit.BYTES) {
            throw new BoltException(AllocationLimit.refusal(bytes, part));
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }

    private byte[] read(long id, int length) throws IOException {
        if (id < BoltFormat.META_PAGES || id >= meta.pages()) {
            throw new BoltException(String.format(Locale.ROOT, "page %d: out of bounds: %d", id, meta.pages()));
        }
        byte[] bytes = new byte[length];
        if (read(channel, id * meta.pageBytes(), bytes) < bytes.length) {
            throw new BoltException(String.format(Locale.ROOT, "page %d: the file was truncated while being read", id));
        }
        return bytes;
    }

    private static int read(FileChannel channel, long offset, byte[] target) throws IOException {
        ByteBuffer buffer = ByteBuffer.wrap(target);
        while (buffer.hasRemaining() && channel.read(buffer, offset + buffer.position()) >= 0) {}
        return buffer.position();
    }

    /** The page size in the first meta page locates the second. If the first is corrupt, all sizes are tried. */
    private static BoltMeta newestMeta(FileChannel channel) throws IOException {
        BoltException wrong;
        BoltMeta first = null;
        try {
            first = metaAt(channel, 0);
            wrong = null;
        } catch (BoltException corrupt) {
            wrong = corrupt;
        }
        for (int i = 0; i < PAGE_SIZES; i++) {
            int pageBytes = first == null ? MIN_PAGE_BYTES << i : first.pageBytes();
            try {
                BoltMeta second = metaAt(channel, pageBytes);
                if (second.pageBytes() == pageBytes) {
                    return first == null || second.txid() > first.txid() ? second : first;
                }
            } catch (BoltException alsoCorrupt) {
                // Fall back to another meta page, if any is valid.
            }
        }
        if (first == null && wrong != null) {
            throw wrong;
        }
        if (first == null) {
            throw new BoltException("invalid database");
        }
        return first;
    }

    private static BoltMeta metaAt(FileChannel channel, long offset) throws IOException {
        byte[] page = new byte[BoltFormat.HEADER_BYTES + BoltFormat.META_BYTES];
        if (read(channel, offset, page) < page.length) {
            throw new BoltException("file size too small");
        }
        return BoltMeta.decode(page);
    }

    private BitSet readFreelist() throws IOException {
        BitSet pages = new BitSet();
        if (meta.freelistPage() == BoltFormat.NO_FREELIST) {
            return pages;
        }
        ByteBuffer list =
                ByteBuffer.wrap(read(meta.freelistPage(), meta.pageBytes())).order(ByteOrder.LITTLE_ENDIAN);
        int kind = Short.toUnsignedInt(list.getShort(Long.BYTES));
        if (kind != BoltFormat.FREELIST) {
            throw new BoltException(String.format(
                    Locale.ROOT, "page %d: invalid type: %#x where the freelist belongs", meta.freelistPage(), kind));
        }
        long more = Integer.toUnsignedLong(list.getInt(BoltFormat.HEADER_BYTES - Integer.BYTES));
        if (more >= meta.pages() - meta.freelistPage()) {
            throw new BoltException(
                    String.format(Locale.ROOT, "page %d: out of bounds: %d", meta.freelistPage(), meta.pages()));
        }
        long count = Short.toUnsignedInt(list.getShort(Long.BYTES + Short.BYTES));
        list.position(BoltFormat.HEADER_BYTES);
        if (count == BoltFormat.COUNT_FOLLOWS) {
            count = list.getLong();
        }
        if (count < 0 || count > (more * meta.pageBytes() + list.remaining()) / Long.BYTES) {
            throw new BoltException(
                    String.format(Locale.ROOT, "page %d: %d free pages do not fit", meta.freelistPage(), count));
        }
        long page = meta.freelistPage();
        for (long i = 0; i < count; i++) {
            if (!list.hasRemaining()) {
                list = ByteBuffer.wrap(read(++page, meta.pageBytes())).order(ByteOrder.LITTLE_ENDIAN);
            }
            long id = list.getLong();
            if (id < BoltFormat.META_PAGES || id >= meta.pages()) {
                throw new BoltException(String.format(Locale.ROOT, "page %d: out of bounds: %d", id, meta.pages()));
            }
            pages.set((int) id);
        }
        return pages;
    }
}
