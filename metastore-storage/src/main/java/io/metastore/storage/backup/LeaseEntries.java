package io.metastore.storage.backup;

import io.metastore.storage.bolt.BoltEntries;
import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.EngineReader;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Streams the leases, which may be many and are already stored in etcd's format.
 */
final class LeaseEntries implements BoltEntries {
    private final EngineReader engine;
    private @Nullable Cursor cursor;
    private byte @Nullable [] from;
    private byte[] key = {};
    private byte[] value = {};

    LeaseEntries(EngineReader engine) {
        this.engine = engine;
    }

    @Override
    public boolean next() {
        Cursor open = cursor;
        if (open == null) {
            open = engine.cursor(Bucket.LEASE, from, null);
            cursor = open;
        }
        if (!open.next()) {
            return false;
        }
        key = open.key();
        value = open.value();
        return true;
    }

    @Override
    public byte[] key() {
        return key;
    }

    @Override
    public byte[] value() {
        return value;
    }

    @Override
    public int valueStart() {
        return 0;
    }

    @Override
    public int valueLength() {
        return value.length;
    }

    @Override
    public void pause() {
        if (cursor != null) {
            cursor.close();
            cursor = null;
            // IDs have a fixed length, so appending a zero byte gives a lower bound for the next ID.
            from = key.length == 0 ? null : Arrays.copyOf(key, key.length + 1);
        }
    }

    @Override
    public void close() {
        pause();
    }
}
