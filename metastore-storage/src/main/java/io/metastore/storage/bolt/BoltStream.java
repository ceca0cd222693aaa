package io.metastore.storage.bolt;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Generates a bbolt file sequentially while it is read, in constant memory.
 * <p>The file starts with its root and page count, so each bucket is allocated up front the most
 * pages that its {@link BoltSize} can need. Not thread-safe.
 */
public final class BoltStream implements AutoCloseable {
    private static final int FREELIST_PAGE = BoltFormat.META_PAGES;

    private final List<BoltBucket> buckets;
    private final BoltSize rootSize;
    private final int branchLeaves;
    private final long pages;

    private final PageOutput output = new PageOutput();
    private final List<Long> roots = new ArrayList<>();
    private @Nullable TreeWriter tree;
    private boolean finished;

    private BoltStream(List<BoltBucket> buckets, int branchLeaves) {
        this.branchLeaves = branchLeaves;
        this.buckets = buckets;
        this.rootSize = BoltSize.of(() -> new RootEntries(buckets, roots));
        if (rootSize.pages(branchLeaves) > 1) {
            throw new IllegalArgumentException(
                    String.format(Locale.ROOT, "%d buckets do not fit in one page", buckets.size()));
        }
        long rootPage = FREELIST_PAGE + 1;
        for (BoltBucket bucket : buckets) {
            rootPage += bucket.size().pages(branchLeaves);
        }
        this.pages = rootPage + rootSize.pages(branchLeaves);
        // bbolt's next transaction writes the meta page of the lower txid.
        output.meta(2, rootPage, FREELIST_PAGE, pages);
        output.meta(1, rootPage, FREELIST_PAGE, pages);
        output.emptyFreelist();
    }

    /** Lays out the file; reads no entries. */
    public static BoltStream open(List<BoltBucket> buckets) {
        return open(buckets, BoltSize.BRANCH_LEAVES);
    }

    static BoltStream open(List<BoltBucket> buckets, int branchLeaves) {
        Comparator<BoltBucket> byName =
                (one, other) -> Arrays.compareUnsigned(RootEntries.name(one), RootEntries.name(other));
        return new BoltStream(buckets.stream().sorted(byName).toList(), branchLeaves);
    }

    /** Length of the whole file. */
    public long totalBytes() {
        return pages * BoltFormat.PAGE_BYTES;
    }

    /**
     * Fills the array unless the file ends first. Returns 0 at end of file.
     * @throws BoltSizeException if a bucket exceeds its declared size
     */
    public int read(byte[] target) {
        int read = output.read(target, 0);
        while (read < target.length && !finished) {
            write();
            read += output.read(target, read);
        }
        return read;
    }

    /**
     * Releases resources that must not be held while the reader is idle.
     */
    public void pause() {
        if (tree != null) {
            tree.pause();
        }
    }

    @Override
    public void close() {
        finished = true;
        if (tree != null) {
            tree.close();
            tree = null;
        }
    }

    /** Generates more pages. Call it only after all earlier output has been read. */
    private void write() {
        TreeWriter open = tree;
        if (open == null) {
            open = nextTree();
            tree = open;
        }
        long root = open.write();
        if (root != 0) {
            roots.add(root);
            open.close();
            tree = null;
            finished = roots.size() > buckets.size();
        }
    }

    /** Returns the writer of the next bucket's tree, or of the root bucket after the last one. */
    private TreeWriter nextTree() {
        if (roots.size() == buckets.size()) {
            return new TreeWriter(
                    output, rootSize, BoltFormat.IS_BUCKET, new RootEntries(buckets, roots), branchLeaves);
        }
        BoltBucket bucket = buckets.get(roots.size());
        return new TreeWriter(output, bucket.size(), 0, bucket.entries().get(), branchLeaves);
    }
}
