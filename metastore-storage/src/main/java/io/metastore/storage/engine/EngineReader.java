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

    /** Looks up several keys, which may be faster than one by one. The result has null for each missing key. */
    default List<byte @Nullable []> getAll(Bucket bucket, List<byte[]> keys) {
        List<byte @Nullable []> values = new ArrayList<>(keys.size());
        keys.forEach(key -> values.add(get(bucket, key)));
        return values;
    }
}
