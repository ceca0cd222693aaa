package io.metastore.storage.mvcc.internal.cache;

import io.metastore.storage.mvcc.MvccConfig;
import java.util.function.LongSupplier;

/**
 * Decides which values are copied from history to {@code kv}. A copy saves a read its second lookup, but RocksDB rewrites
 * it in each compaction of {@code kv}, whose keys arrive in any order. So copies are made only while the whole store is no
 * larger than the record cache, which bounds their cost for values of any size.
 */
public final class InlineValues {
    /** Up to this KeyValue length, the cost of a row hardly depends on its size. */
    static final int TINY_BYTES = 256;

    private final MvccConfig config;
    private final LongSupplier storeBytes;

    public InlineValues(MvccConfig config, LongSupplier storeBytes) {
        this.config = config;
        this.storeBytes = storeBytes;
    }

    public boolean allows(int keyValueBytes) {
        return keyValueBytes <= config.maxWholeBytes()
                && (keyValueBytes <= TINY_BYTES || storeBytes.getAsLong() <= config.cacheBytes());
    }
}
