package io.metastore.storage.mvcc.internal.txn;

import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.EngineReader;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Looks up ascending keys with one cursor, whose steps cost a fraction of a point lookup. It gives up if the keys are far
 * apart. Not thread-safe.
 */
public final class AscendingReader implements AutoCloseable {
    /** Fewer keys do not pay for opening a cursor. */
    public static final int MIN_KEYS = 32;

    private static final int STEPS_PER_KEY = 3;

    private final Cursor cursor;
    private byte @Nullable [] current;
    private int stepsLeft = MIN_KEYS;

    /** Both bounds are inclusive. */
    public AscendingReader(EngineReader engine, Bucket bucket, byte[] first, byte[] last) {
        cursor = engine.cursor(bucket, first, Arrays.copyOf(last, last.length + 1));
    }

    /** Returns the key's value, or null if the caller must look it up. */
    public byte @Nullable [] tryGet(byte[] key) {
        while (stepsLeft > 0) {
            int order = current == null ? -1 : Arrays.compareUnsigned(current, key);
            if (order > 0) {
                return null;
            }
            if (order == 0) {
                stepsLeft += STEPS_PER_KEY;
                current = null;
                return cursor.value();
            }
            current = cursor.next() ? cursor.key() : null;
            stepsLeft = current == null ? 0 : stepsLeft - 1;
        }
        return null;
    }

    @Override
    public void close() {
        cursor.close();
    }
}
