package io.metastore.storage.bolt;

/**
 * Writes the tree of one bucket from entries in ascending order: its leaves, and then the root,
 * which references them. It begins at the output's next page and takes as many as its {@link
 * BoltSize} says.
 */
final class TreeWriter implements AutoCloseable {
    private static final byte[] EMPTY = {};

    private final PageOutput output;
    private final BoltSize size;
    private final int flags;
    private final BoltEntries entries;
    private final long firstPage;

    private final OpenPage leaf = new OpenPage(BoltFormat.LEAF);
    private final OpenPage root = new OpenPage(BoltFormat.BRANCH);
    private boolean hasEntry;
    private long writtenBytes;

    /** @param flags of each entry */
    TreeWriter(PageOutput output, BoltSize size, int flags, BoltEntries entries) {
        this.output = output;
        this.size = size;
        this.flags = flags;
        this.entries = entries;
        this.firstPage = output.nextId();
        this.hasEntry = entries.next();
    }

    /**
     * Writes the next leaf, and the root after the last leaf. All earlier output must have been read.
     *
     * @return the root's page, or 0 if there is more to come
     */
    long write() {
        leaf.clear();
        while (hasEntry && leaf.entryBytes() < size.leafBytes()) {
            leaf.add(flags, entries.key(), entries.value(), entries.valueStart(), entries.valueLength());
            hasEntry = entries.next();
        }
        if (hasEntry) {
            writtenBytes += leaf.entryBytes();
            name(write(leaf, firstPage + size.pagesUpTo(writtenBytes)));
            return 0;
        }
        // The bucket's spare pages go to its root, which is the first page that a change rewrites.
        long end = firstPage + size.pages();
        if (writtenBytes == 0) {
            return write(leaf, end);
        }
        name(write(leaf, output.nextId() + leaf.pages()));
        return write(root, end);
    }

    void pause() {
        entries.pause();
    }

    @Override
    public void close() {
        entries.close();
    }

    private void name(long leafPage) {
        root.add(leafPage, leaf.firstKey(), EMPTY, 0, 0);
    }

    private long write(OpenPage page, long end) {
        long pages = end - output.nextId();
        if (pages < page.pages() || end > firstPage + size.pages()) {
            throw new BoltSizeException(size);
        }
        return page.writeTo(output, pages);
    }
}
