package io.metastore.storage.engine;

/**
 * An iterator over one bucket as of the cursor's creation. Not thread-safe; must be closed.
 */
public interface Cursor extends AutoCloseable {

    /**
     * Advances to the next entry, initially the first. Returns false at the end.
     */
    boolean next();

    /**
     * The current key. The caller may retain the array.
     */
    byte[] key();

    /**
     * The current value. The caller may retain the array.
     */
    byte[] value();

    /**
     * Copies as much of the value as fits, and returns its full length.
     */
    int peekValue(byte[] target);

    @Override
    void close();
}
