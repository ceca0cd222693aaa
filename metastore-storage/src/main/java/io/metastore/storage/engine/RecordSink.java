package io.metastore.storage.engine;

/** Receives the records of a checkpoint. It may retain the arrays. */
interface RecordSink {
    void put(Bucket bucket, byte[] key, byte[] value);
}
