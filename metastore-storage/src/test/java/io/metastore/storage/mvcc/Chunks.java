package io.metastore.storage.mvcc;

/** Lets tests in other packages make the store write even small batches in several chunks. */
public final class Chunks {
    private Chunks() {}

    /** Sets the maximum chunk size. With 0, each change is written as a separate chunk. */
    public static void limit(MvccStore store, long maxBytes) {
        store.writer().limitChunks(maxBytes);
    }
}
