package io.metastore.storage.mvcc.internal.txn;

import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.EngineBatch;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Forwards writes to a batch and remembers their keys, so that {@link Staging} can save the values they replace. */
public final class TrackedBatch implements EngineBatch {
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Row(Bucket bucket, byte[] key) {
        boolean follows(Row previous) {
            return bucket == previous.bucket && Arrays.compareUnsigned(key, previous.key) > 0;
        }
    }

    private final EngineBatch target;
    private final List<Row> rows = new ArrayList<>();

    public TrackedBatch(EngineBatch target) {
        this.target = target;
    }

    @Override
    public void put(Bucket bucket, byte[] key, byte[] value) {
        track(bucket, key);
        target.put(bucket, key, value);
    }

    @Override
    public void put(Bucket bucket, byte[] key, byte[] head, int headLength, byte[] rest) {
        track(bucket, key);
        target.put(bucket, key, head, headLength, rest);
    }

    @Override
    public void delete(Bucket bucket, byte[] key) {
        track(bucket, key);
        target.delete(bucket, key);
    }

    @Override
    public int operations() {
        return target.operations();
    }

    @Override
    public int bytes() {
        return target.bytes();
    }

    @Override
    public void clear() {
        rows.clear();
        target.clear();
    }

    EngineBatch target() {
        return target;
    }

    List<Row> rows() {
        return rows;
    }

    private void track(Bucket bucket, byte[] key) {
        rows.add(new Row(bucket, Arrays.copyOf(key, key.length)));
    }
}
