package io.metastore.storage.mvcc;

/** Lets tests of other packages stage small batches. */
public final class Chunks {
    private Chunks() {}

    /** With 0, each change is a chunk. */
    public static void limit(MvccStore store, long maxBytes) {
        store.writer().limitChunks(maxBytes);
    }
}
