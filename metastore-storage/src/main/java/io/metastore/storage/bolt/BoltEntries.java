package io.metastore.storage.bolt;

/**
 * Iterates over a bucket's entries in ascending unsigned key order. Not thread-safe.
 */
public interface BoltEntries extends AutoCloseable {

    /**
     * Advances to the next entry, initially the first. Returns false at the end.
     */
    boolean next();

    /**
     * The current key, valid until the next entry.
     */
    byte[] key();

    /**
     * An array that holds the value from {@link #valueStart} on, valid until the next entry.
     */
    byte[] value();

    int valueStart();

    int valueLength();

    /**
     * Releases resources that must not be held for long. The current entry stays valid, and {@link
     * #next} resumes after it.
     */
    void pause();

    @Override
    void close();
}
