package io.metastore.storage.engine;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Where stored bytes can be looked up: the engine itself, or the engine as it was at one moment. */
public interface EngineReader {

    byte @Nullable [] get(Bucket bucket, byte[] key);

    /** Ascending over {@code [from, to)}, null being open, as of now: later writes are not seen. */
    Cursor cursor(Bucket bucket, byte @Nullable [] from, byte @Nullable [] to);

    /** Looks up several keys, which may be faster than one by one. The result has null for each missing key. */
    default List<byte @Nullable []> getAll(Bucket bucket, List<byte[]> keys) {
        List<byte @Nullable []> values = new ArrayList<>(keys.size());
        keys.forEach(key -> values.add(get(bucket, key)));
        return values;
    }
}
