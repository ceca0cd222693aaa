package io.metastore.storage.mvcc.internal.txn;

import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.EngineReader;
import io.metastore.storage.engine.EngineSnapshot;
import io.metastore.storage.engine.KvEngine;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Hides a partly written batch (see {@link Staging}) from direct readers of the engine, such as backups. While a batch
 * is staged, they share a snapshot from before its first chunk. Thread-safe.
 */
public final class CommittedRows {
    private final KvEngine engine;

    /** Odd while a batch is staged. */
    private final AtomicInteger sequence = new AtomicInteger();

    // Guarded by this.
    private @Nullable Shared pinned;

    CommittedRows(KvEngine engine) {
        this.engine = engine;
    }

    /** The state after the last complete batch. */
    public EngineSnapshot snapshot() {
        while (true) {
            int before;
            synchronized (this) {
                if (pinned != null) {
                    return pinned.share();
                }
                before = sequence.get();
            }
            EngineSnapshot snapshot = engine.snapshot();
            if (sequence.get() == before) {
                return snapshot;
            }
            snapshot.close();
        }
    }

    /** Runs a read that has no side effects. It reads the engine itself, and so fills its cache, unless a batch is staged. */
    public <T> T read(Function<EngineReader, T> read) {
        int before = sequence.get();
        if (before % 2 == 0) {
            T result = read.apply(engine);
            if (sequence.get() == before) {
                return result;
            }
        }
        try (EngineSnapshot snapshot = snapshot()) {
            return read.apply(snapshot);
        }
    }

    /** Apply thread, before it writes a chunk. */
    synchronized void pin() {
        if (pinned == null) {
            pinned = new Shared(engine.snapshot(), new AtomicInteger(1), new AtomicBoolean());
            sequence.incrementAndGet();
        }
    }

    /** Apply thread, once the batch is complete. */
    synchronized void unpin() {
        if (pinned != null) {
            pinned.close();
            pinned = null;
            sequence.incrementAndGet();
        }
    }

    /** One reference to a snapshot, which is closed with the last. */
    private record Shared(EngineSnapshot snapshot, AtomicInteger references, AtomicBoolean closed)
            implements EngineSnapshot {
        Shared share() {
            references.incrementAndGet();
            return new Shared(snapshot, references, new AtomicBoolean());
        }

        @Override
        public byte @Nullable [] get(Bucket bucket, byte[] key) {
            return snapshot.get(bucket, key);
        }

        @Override
        public Cursor cursor(Bucket bucket, byte @Nullable [] from, byte @Nullable [] to) {
            return snapshot.cursor(bucket, from, to);
        }

        @Override
        public void close() {
            if (closed.compareAndSet(false, true) && references.decrementAndGet() == 0) {
                snapshot.close();
            }
        }
    }
}
