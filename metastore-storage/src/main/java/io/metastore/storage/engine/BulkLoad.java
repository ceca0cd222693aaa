package io.metastore.storage.engine;

/** Fills an empty bucket with short keys in ascending order. Readers may miss the records until {@link #finish}. Not thread-safe. */
public interface BulkLoad extends AutoCloseable {
    /** Adds a record. The load may retain the arrays. */
    void put(byte[] key, byte[] value);

    void finish();

    @Override
    void close();
}
