package io.metastore.storage.mvcc.internal.record;

import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.EngineReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * The MVCC entries of the {@code meta} column family, each a list of longs.
 */
public enum Meta {
    /**
     * The compact revision.
     */
    SCHEDULED_COMPACTION("mvcc.scheduled"),
    /**
     * The revision up to which erasing is complete.
     */
    FINISHED_COMPACTION("mvcc.finished"),
    /**
     * The progress of a running compaction: main and sub of its next record, and its target
     * revision.
     */
    ERASING("mvcc.erasing"),
    /**
     * Bytes in use, bytes allocated, and a flag that the sizes are exact.
     */
    SIZE("mvcc.size"),
    /** The revision up to which the stored counts need no correction. */
    COUNTED("mvcc.counted"),
    /** The bounds of the revisions that restores and forces have skipped. */
    GAPS("mvcc.gaps"),
    /** Present while a large batch is partly written: the revision before it, and the number of its chunks. */
    STAGED("mvcc.staged");

    @SuppressWarnings("ImmutableEnumChecker") // never handed out
    private final byte[] key;

    Meta(String name) {
        key = name.getBytes(StandardCharsets.US_ASCII);
    }

    /**
     * Returns the stored values, with {@code absent} as the defaults.
     */
    public long[] read(EngineReader engine, long... absent) {
        byte[] stored = engine.get(Bucket.META, key);
        if (stored == null) {
            return absent;
        }
        long[] numbers = new long[stored.length / Long.BYTES];
        ByteBuffer.wrap(stored).asLongBuffer().get(numbers);
        return numbers;
    }

    public void put(EngineBatch batch, long... numbers) {
        ByteBuffer bytes = ByteBuffer.allocate(numbers.length * Long.BYTES);
        bytes.asLongBuffer().put(numbers);
        batch.put(Bucket.META, key, bytes.array());
    }

    public void delete(EngineBatch batch) {
        batch.delete(Bucket.META, key);
    }
}
