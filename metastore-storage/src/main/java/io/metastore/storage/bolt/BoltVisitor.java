package io.metastore.storage.bolt;

import java.io.IOException;

/**
 * Receives a file's buckets in name order, and each bucket's entries in key order.
 */
public interface BoltVisitor {

    /**
     * Starts a bucket. The following entries belong to it.
     */
    void bucket(byte[] name) throws IOException;

    void entry(byte[] key, byte[] value) throws IOException;

    /** Whether to skip the bucket that was just started, without reading or checking its pages. */
    default boolean skipsBucket() {
        return false;
    }

    /** Like {@link #skipsBucket}, but for all entries of the bucket except its last. */
    default boolean skipsToLastEntry() {
        return false;
    }
}
