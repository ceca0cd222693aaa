package io.metastore.storage.mvcc;

import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.EngineSnapshot;
import io.metastore.storage.engine.KvEngine;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** An engine with hooks that let tests run other work or inject failures during its calls. */
final class InterruptedEngine implements KvEngine {
    private final KvEngine delegate;
    /** Runs after the engine is restored, before the store reloads its state. */
    Runnable afterRestore = () -> {};

    volatile Runnable onEachRecord = () -> {};
    /** Runs before a point lookup. */
    Runnable beforeGet = () -> {};

    /** Runs before the stored key counts are read. */
    Runnable beforeCounting = () -> {};

    Runnable beforeFlush = () -> {};
    Runnable beforeWrite = () -> {};
    /** Runs after a batch is written, before it is published. */
    Runnable afterWrite = () -> {};

    InterruptedEngine(KvEngine delegate) {
        this.delegate = delegate;
    }

    @Override
    public void restore(Path from) {
        delegate.restore(from);
        afterRestore.run();
    }

    @Override
    public byte @Nullable [] get(Bucket bucket, byte[] key) {
        beforeGet.run();
        return delegate.get(bucket, key);
    }

    @Override
    public Cursor cursor(Bucket bucket, byte @Nullable [] from, byte @Nullable [] to) {
        if (bucket == Bucket.COUNT) {
            beforeCounting.run();
        }
        return observed(bucket, delegate.cursor(bucket, from, to));
    }

    @Override
    public Cursor reverseCursor(Bucket bucket, byte @Nullable [] from, byte @Nullable [] to) {
        return observed(bucket, delegate.reverseCursor(bucket, from, to));
    }

    private Cursor observed(Bucket bucket, Cursor cursor) {
        boolean isRecordBucket = bucket == Bucket.REV || bucket == Bucket.KV;
        return isRecordBucket ? new Observed(cursor, () -> onEachRecord.run()) : cursor;
    }

    @Override
    public EngineSnapshot snapshot() {
        EngineSnapshot snapshot = delegate.snapshot();
        return new EngineSnapshot() {
            @Override
            public byte @Nullable [] get(Bucket bucket, byte[] key) {
                return snapshot.get(bucket, key);
            }

            @Override
            public Cursor cursor(Bucket bucket, byte @Nullable [] from, byte @Nullable [] to) {
                return observed(bucket, snapshot.cursor(bucket, from, to));
            }

            @Override
            public void close() {
                snapshot.close();
            }
        };
    }

    @Override
    public EngineBatch newBatch() {
        return delegate.newBatch();
    }

    @Override
    public void write(EngineBatch batch) {
        beforeWrite.run();
        delegate.write(batch);
        afterWrite.run();
    }

    @Override
    public void flush() {
        beforeFlush.run();
        delegate.flush();
    }

    @Override
    public void checkpoint(Path to) {
        delegate.checkpoint(to);
    }

    @Override
    public void compact() {
        delegate.compact();
    }

    @Override
    public @Nullable Path directory() {
        return delegate.directory();
    }

    @Override
    public long bytesUsed() {
        return delegate.bytesUsed();
    }

    @Override
    public void close() {
        delegate.close();
    }

    private record Observed(Cursor delegate, Runnable onEach) implements Cursor {
        @Override
        public boolean next() {
            onEach.run();
            return delegate.next();
        }

        @Override
        public byte[] key() {
            return delegate.key();
        }

        @Override
        public byte[] value() {
            return delegate.value();
        }

        @Override
        public int peekValue(byte[] target) {
            return delegate.peekValue(target);
        }

        @Override
        public void close() {
            delegate.close();
        }
    }
}
