package io.metastore.storage.bolt;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The queue of generated pages that are not yet read. Bytes are copied only into the reader's
 * buffer.
 */
final class PageOutput {
    private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);
    private static final ByteBuffer ZEROS =
            ByteBuffer.allocate(BoltFormat.PAGE_BYTES).asReadOnlyBuffer();

    private final Deque<ByteBuffer> parts = new ArrayDeque<>();
    private long nextId;

    /**
     * Queues a page that spans {@code pages} file pages, and returns its ID.
     *
     * @param content the bytes after the header, followed by {@code more}
     */
    long page(int kind, int count, long pages, ByteBuffer content, ByteBuffer more) {
        long id = nextId;
        nextId += pages;
        parts.add(ByteBuffer.allocate(BoltFormat.HEADER_BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putLong(id)
                .putShort((short) kind)
                .putShort((short) count)
                .putInt(Math.toIntExact(pages - 1))
                .flip());
        long rest = pages * BoltFormat.PAGE_BYTES - BoltFormat.HEADER_BYTES - content.remaining() - more.remaining();
        parts.add(content);
        parts.add(more);
        for (; rest > 0; rest -= BoltFormat.PAGE_BYTES) {
            parts.add(ZEROS.duplicate().limit((int) Math.min(rest, BoltFormat.PAGE_BYTES)));
        }
        return id;
    }

    void meta(long txid, long rootPage, long freelistPage, long pages) {
        byte[] bytes = new byte[BoltFormat.META_BYTES];
        ByteBuffer meta = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        meta.putInt(BoltFormat.MAGIC)
                .putInt(BoltFormat.VERSION)
                .putInt(BoltFormat.PAGE_BYTES)
                .putInt(0);
        meta.putLong(rootPage).putLong(0).putLong(freelistPage).putLong(pages).putLong(txid);
        meta.putLong(BoltFormat.fnv(bytes, 0, BoltFormat.CHECKED_META_BYTES));
        page(BoltFormat.META, 0, 1, meta.flip(), EMPTY);
    }

    /** Queues an empty freelist. No page is free, because spare pages are overflow pages of used ones. */
    void emptyFreelist() {
        page(BoltFormat.FREELIST, 0, 1, EMPTY, EMPTY);
    }

    long nextId() {
        return nextId;
    }

    /** Fills the array from {@code offset} on, unless the queue empties first. Returns the number of bytes copied. */
    int read(byte[] target, int offset) {
        int at = offset;
        while (at < target.length && !parts.isEmpty()) {
            ByteBuffer part = parts.element();
            int bytes = Math.min(part.remaining(), target.length - at);
            part.get(target, at, bytes);
            at += bytes;
            if (!part.hasRemaining()) {
                parts.remove();
            }
        }
        return at - offset;
    }
}
