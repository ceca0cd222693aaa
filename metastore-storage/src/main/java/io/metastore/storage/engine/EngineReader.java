package io.metastore.storage.engine;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Read access to the engine or to a snapshot of it.
 */
public interface EngineReader {

    byte @Nullable [] get(Bucket bucket, byte[] key);

    /**
     * Opens an ascending cursor over {@code [from, to)}, where null is unbounded. It does not see
     * later writes.
     */
    Cursor cursor(Bucket bucket, byte @Nullable [] from, byte @Nullable [] to);

    /**
     * Looks up several keys, which may be faster than one by one.
     *
     * @param fillCache whether the engine should cache the blocks that it reads
     * @return the values in the order of the keys, with null for each missing key
     */
    default List<byte @Nullable []> getAll(Bucket bucket, List<byte[]> keys, boolean fillCache) {
        List<byte @Nullable []> values = new ArrayList<>(keys.size());
        keys.forEach(key -> values.add(get(bucket, key)));
        return values;
    }

    /** Like {@link #cursor}, for a long scan: reads ahead and does not fill the engine's cache. */
    default Cursor bulkCursor(Bucket bucket, byte @Nullable [] from, byte @Nullable [] to) {
        return cursor(bucket, from, to);
    }
}
