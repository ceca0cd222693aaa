package io.metastore.storage.bolt;

/**
 * Writes the tree of one bucket from entries in ascending order: its leaves, each full branch after
 * its leaves, and then the root. It begins at the output's next page and takes as many as its {@link
 * BoltSize} says.
 */
final class TreeWriter implements AutoCloseable {
    private static final byte[] EMPTY = {};

    private final PageOutput output;
    private final BoltSize size;
    private final int flags;
    private final BoltEntries entries;
    private final int branchLeaves;
    private final long firstPage;
    private final long endPage;

    private final OpenPage leaf = new OpenPage(BoltFormat.LEAF);
    private final OpenPage root = new OpenPage(BoltFormat.BRANCH);
    /** References the latest leaves. It becomes the root unless an earlier branch was full. */
    private OpenPage branch = new OpenPage(BoltFormat.BRANCH);

    private long branchPages;
    private boolean hasEntry;
    private long writtenBytes;

    /** @param flags of each entry */
    TreeWriter(PageOutput output, BoltSize size, int flags, BoltEntries entries, int branchLeaves) {
        this.output = output;
        this.size = size;
        this.flags = flags;
        this.entries = entries;
        this.firstPage = output.nextId();
        this.branchLeaves = branchLeaves;
        this.endPage = firstPage + size.pages(branchLeaves);
        this.hasEntry = entries.next();
    }

    /**
     * Writes the next leaf, and the root after the last leaf. All earlier output must have been read.
     *
     * @return the root's page, or 0 if there is more to come
     */
    long write() {
        leaf.clear();
        while (hasEntry && leaf.entryBytes() < BoltSize.LEAF_BYTES) {
            leaf.add(flags, entries.key(), entries.value(), entries.valueStart(), entries.valueLength());
            hasEntry = entries.next();
        }
        if (hasEntry) {
            // Only before a leaf that is not the last, because bbolt needs two children in each branch.
            if (branch.count() == branchLeaves) {
                writeBranch();
            }
            writtenBytes += leaf.entryBytes();
            writeLeaf(firstPage + branchPages + BoltSize.pagesUpTo(writtenBytes));
            return 0;
        }
        // The bucket's spare pages go to its root, which is the first page that a change rewrites.
        if (writtenBytes == 0) {
            return write(leaf, endPage);
        }
        writeLeaf(output.nextId() + leaf.pages());
        if (branchPages == 0) {
            return write(branch, endPage);
        }
        writeBranch();
        return write(root, endPage);
    }

    void pause() {
        entries.pause();
    }

    @Override
    public void close() {
        entries.close();
    }

    private void writeLeaf(long end) {
        branch.add(write(leaf, end), leaf.firstKey(), EMPTY, 0, 0);
    }

    private void writeBranch() {
        branchPages += branch.pages();
        root.add(write(branch, output.nextId() + branch.pages()), branch.firstKey(), EMPTY, 0, 0);
        branch = new OpenPage(BoltFormat.BRANCH);
    }

    private long write(OpenPage page, long end) {
        long pages = end - output.nextId();
        if (pages < page.pages() || end > endPage) {
            throw new BoltSizeException(size);
        }
        return page.writeTo(output, pages);
    }
}
