package io.metastore.storage.bolt;

import java.util.function.Supplier;

/**
 * A bucket's size, which determines its page count before any page is written.
 * <p>A tree has one root directly above its leaves. A leaf is written when it reaches {@link
 * #leafBytes}, and wastes at most one page. A leaf that ends at a given byte therefore always fits
 * by a known page ({@link #pagesUpTo}).
 * @param bytes the total size of all elements, keys and values
 * @param longestKey the length of the longest key
 */
public record BoltSize(long bytes, int longestKey) {
    /** Keeps padding below 1%. bbolt splits a leaf into small pages when it first modifies it. */
    private static final long MIN_LEAF_BYTES = 512 << 10;
    /** Below {@link BoltFormat#COUNT_FOLLOWS}, so that one branch page can reference all leaves. */
    private static final long MAX_LEAVES = 50_000;

    private static final long SPARE_BYTES = BoltFormat.PAGE_BYTES + BoltFormat.HEADER_BYTES;

    /**
     * Measures a bucket by scanning all entries.
     */
    public static BoltSize of(Supplier<BoltEntries> source) {
        long bytes = 0;
        int longestKey = 0;
        try (BoltEntries entries = source.get()) {
            while (entries.next()) {
                int keyLength = entries.key().length;
                bytes += BoltFormat.ELEMENT_BYTES + keyLength + entries.valueLength();
                longestKey = Math.max(longestKey, keyLength);
            }
        }
        return new BoltSize(bytes, longestKey);
    }

    /** The minimum size of every leaf but the last. */
    long leafBytes() {
        return Math.max(MIN_LEAF_BYTES, bytes / MAX_LEAVES);
    }

    /** The number of pages up to the end of a non-final leaf that ends at this byte offset of the entries. */
    long pagesUpTo(long entryBytes) {
        return (entryBytes + entryBytes / leafBytes() * SPARE_BYTES) / BoltFormat.PAGE_BYTES;
    }

    /** All pages of the tree. */
    long pages() {
        long leaves = bytes == 0 ? 1 : (bytes - 1) / leafBytes() + 1;
        long pages = pagesOf(BoltFormat.HEADER_BYTES + bytes + (leaves - 1) * SPARE_BYTES);
        return leaves == 1
                ? pages
                : pages + pagesOf(BoltFormat.HEADER_BYTES + leaves * (BoltFormat.ELEMENT_BYTES + longestKey));
    }

    static long pagesOf(long bytes) {
        return (bytes + BoltFormat.PAGE_BYTES - 1) / BoltFormat.PAGE_BYTES;
    }
}
