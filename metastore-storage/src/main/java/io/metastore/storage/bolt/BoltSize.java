package io.metastore.storage.bolt;

import java.util.function.Supplier;

/**
 * A bucket's size, which determines its page count before any page is written.
 * <p>A tree has one root, above its leaves or above one level of branches. A leaf is written when it reaches {@link
 * #LEAF_BYTES}, and wastes at most one page. A leaf that ends at a given byte therefore always fits
 * by a known page ({@link #pagesUpTo}).
 *
 * <p>A bbolt file names its root page and total length at its start, and a stream cannot go back to fill them in.
 * @param bytes the total size of all elements, keys and values
 * @param longestKey the length of the longest key
 */
public record BoltSize(long bytes, int longestKey) {
    /**
     * Keeps padding below 1%, and the elements of a leaf below {@link BoltFormat#COUNT_FOLLOWS}. bbolt splits a leaf into
     * small pages when it first modifies it.
     */
    static final long LEAF_BYTES = 512 << 10;
    /** The leaves that fill a branch. Below {@link BoltFormat#COUNT_FOLLOWS}. */
    static final int BRANCH_LEAVES = 50_000;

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

    /** The number of leaf pages up to the end of a non-final leaf that ends at this byte offset of the entries. */
    static long pagesUpTo(long entryBytes) {
        return (entryBytes + entryBytes / LEAF_BYTES * SPARE_BYTES) / BoltFormat.PAGE_BYTES;
    }

    /** All pages of the tree. The last branch may have one leaf more than {@code branchLeaves}. */
    long pages(int branchLeaves) {
        long leaves = bytes == 0 ? 1 : (bytes - 1) / LEAF_BYTES + 1;
        long pages = pagesOf(BoltFormat.HEADER_BYTES + bytes + (leaves - 1) * SPARE_BYTES);
        if (leaves <= branchLeaves + 1L) {
            return leaves == 1 ? pages : pages + branchPages(leaves);
        }
        long branches = (leaves - 2) / branchLeaves + 1;
        return pages + branches * branchPages(branchLeaves + 1L) + branchPages(branches);
    }

    private long branchPages(long children) {
        return pagesOf(BoltFormat.HEADER_BYTES + children * (BoltFormat.ELEMENT_BYTES + longestKey));
    }

    static long pagesOf(long bytes) {
        return (bytes + BoltFormat.PAGE_BYTES - 1) / BoltFormat.PAGE_BYTES;
    }
}
