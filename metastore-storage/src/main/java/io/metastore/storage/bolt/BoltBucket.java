package io.metastore.storage.bolt;

import java.util.function.Supplier;

/**
 * A bucket to be written.
 * @param size an upper bound on the entries' size; bbolt reclaims any excess as free space
 */
public record BoltBucket(String name, BoltSize size, Supplier<BoltEntries> entries) {

    /**
     * Creates a bucket and measures it by scanning all entries.
     */
    public static BoltBucket measured(String name, Supplier<BoltEntries> entries) {
        return new BoltBucket(name, BoltSize.of(entries), entries);
    }
}
