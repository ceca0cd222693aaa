package io.metastore.storage.engine;

/** Writes a bucket through ordinary batches. */
final class BatchedLoad implements BulkLoad {
    private static final int BATCH_BYTES = 1 << 20;

    private final KvEngine engine;
    private final Bucket bucket;
    private final EngineBatch batch;

    BatchedLoad(KvEngine engine, Bucket bucket) {
        this.engine = engine;
        this.bucket = bucket;
        this.batch = engine.newBatch();
    }

    @Override
    public void put(byte[] key, byte[] value) {
        batch.put(bucket, key, value);
        if (batch.bytes() >= BATCH_BYTES) {
            finish();
        }
    }

    @Override
    public void finish() {
        engine.write(batch);
        batch.clear();
    }

    @Override
    public void close() {}
}
