package io.metastore.storage.engine;

/**
 * An atomic batch of writes. Array arguments are copied. Not thread-safe.
 */
public interface EngineBatch {

    void put(Bucket bucket, byte[] key, byte[] value);

    /**
     * Puts a value given in two parts, using {@code headLength} bytes of the first. {@code rest} must not change until the batch
     * is cleared.
     */
    void put(Bucket bucket, byte[] key, byte[] head, int headLength, byte[] rest);

    void delete(Bucket bucket, byte[] key);

    int operations();

    /**
     * The approximate size of the batch.
     */
    int bytes();

    void clear();
}
