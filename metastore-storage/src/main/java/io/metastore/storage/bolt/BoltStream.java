package io.metastore.storage.bolt;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A bbolt file made while it is read, from its first byte to its last, in memory that does not grow with it.
 *
 * <p>At a file's start stand its root and the number of its pages. So each bucket gets its pages before they are written, as many
 * as its {@link BoltSize} needs at most. Belongs to one thread at a time.
 */
public final class BoltStream implements AutoCloseable {
    private static final int FREELIST_PAGE = BoltFormat.META_PAGES;

    private final List<BoltBucket> buckets;
    private final BoltSize rootSize;
    private final long pages;

    private final PageOutput output = new PageOutput();
    private final List<Long> roots = new ArrayList<>();
    private @Nullable TreeWriter tree;
    private boolean finished;

    private BoltStream(List<BoltBucket> buckets) {
        this.buckets = buckets;
        this.rootSize = BoltSize.of(() -> new RootEntries(buckets, roots));
        if (rootSize.pages() > 1) {
            throw new IllegalArgumentException(
                    String.format(Locale.ROOT, "%d buckets are more than a page names", buckets.size()));
        }
        long rootPage = FREELIST_PAGE + 1;
        for (BoltBucket bucket : buckets) {
            rootPage += bucket.size().pages();
        }
        this.pages = rootPage + rootSize.pages();
        // bbolt's next transaction writes the meta page of the lower txid.
        output.meta(2, rootPage, FREELIST_PAGE, pages);
        output.meta(1, rootPage, FREELIST_PAGE, pages);
        output.emptyFreelist();
    }

    /** Lays out the file; reads no entries. */
    public static BoltStream open(List<BoltBucket> buckets) {
        Comparator<BoltBucket> byName =
                (one, other) -> Arrays.compareUnsigned(RootEntries.name(one), RootEntries.name(other));
        return new BoltStream(buckets.stream().sorted(byName).toList());
    }

    /** Length of the whole file. */
    public long totalBytes() {
        return pages * BoltFormat.PAGE_BYTES;
    }

    /**
     * Fills the array but for the end of the file; 0 after it.
     *
     * @throws BoltSizeException if a bucket has more than it was said to have
     */
    public int read(byte[] target) {
        int read = output.read(target, 0);
        while (read < target.length && !finished) {
            write();
            read += output.read(target, read);
        }
        return read;
    }

    /** Lets go what must not be held while nobody reads. */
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

    /** Writes some more, when all that was written is read. */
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

    /** That of the next bucket; behind the last one's comes the root of all. */
    private TreeWriter nextTree() {
        if (roots.size() == buckets.size()) {
            return new TreeWriter(output, rootSize, BoltFormat.IS_BUCKET, new RootEntries(buckets, roots));
        }
        BoltBucket bucket = buckets.get(roots.size());
        return new TreeWriter(output, bucket.size(), 0, bucket.entries().get());
    }
}
