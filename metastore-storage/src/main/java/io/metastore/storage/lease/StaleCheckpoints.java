package io.metastore.storage.lease;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.primitives.Bytes;
import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.EngineReader;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The leases whose checkpoint is from before a recovery at feature level 5. The apply thread changes them, and any thread reads them.
 *
 * <p>Each has an empty row in {@code meta}, so that the mark outlasts a restart and travels in a Raft snapshot. Hashes leave that
 * bucket out, and the previous release ignores the rows.
 */
final class StaleCheckpoints {
    private static final byte[] PREFIX = "lease.stale.".getBytes(US_ASCII);
    private static final byte[] PREFIX_END = "lease.stale/".getBytes(US_ASCII);

    private final Set<Long> ids = ConcurrentHashMap.newKeySet();

    private StaleCheckpoints() {}

    /** Ignores the row of a lease without a checkpoint: the previous release leaves the row when it clears one. */
    static StaleCheckpoints read(EngineReader engine, Map<Long, Lease> leases) {
        StaleCheckpoints stored = new StaleCheckpoints();
        try (Cursor cursor = engine.cursor(Bucket.META, PREFIX, PREFIX_END)) {
            while (cursor.next()) {
                Lease lease = leases.get(ByteBuffer.wrap(cursor.key()).getLong(PREFIX.length));
                if (lease != null && lease.remainingSeconds() > 0) {
                    stored.ids.add(lease.id());
                }
            }
        }
        return stored;
    }

    Set<Long> ids() {
        return Set.copyOf(ids);
    }

    /** Stores further marks, and returns a copy that has them. */
    StaleCheckpoints with(EngineBatch batch, List<Long> added) {
        added.forEach(id -> batch.put(Bucket.META, key(id), new byte[0]));
        StaleCheckpoints all = new StaleCheckpoints();
        all.ids.addAll(ids);
        all.ids.addAll(added);
        return all;
    }

    void remove(EngineBatch batch, long id) {
        if (ids.remove(id)) {
            batch.delete(Bucket.META, key(id));
        }
    }

    private static byte[] key(long id) {
        return Bytes.concat(PREFIX, LeaseKeys.idBytes(id));
    }
}
