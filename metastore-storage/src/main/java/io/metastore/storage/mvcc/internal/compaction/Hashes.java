package io.metastore.storage.mvcc.internal.compaction;

import io.metastore.storage.engine.EngineSnapshot;
import io.metastore.storage.mvcc.KvHash;
import io.metastore.storage.mvcc.internal.txn.ReadTxn;
import io.metastore.storage.mvcc.internal.txn.StoreState;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Computes KV hashes on demand, and caches those of recent compactions, which were computed before
 * erasing. Thread-safe.
 *
 * <p>A hash reads an engine snapshot, so compactions neither wait for it nor restart it. It throws {@link
 * CancellationException} if its thread is interrupted.
 */
public final class Hashes {
    private static final int KEPT = 10;

    private final StoreState store;
    private final ReentrantLock lock = new ReentrantLock();
    private final TreeMap<Long, KvHash> byRevision = new TreeMap<>();

    public Hashes(StoreState store) {
        this.store = store;
    }

    /**
     * Returns the cached hash of a compaction to the revision, or else computes one.
     *
     * @param revision 0 for the current revision
     */
    public KvHash hashKv(long revision) {
        KvHash kept = kept(revision);
        if (kept != null) {
            return kept;
        }
        return inSnapshot((txn, snapshot) -> {
            long at = revision == 0 ? txn.revision() : revision;
            if (at > 0) {
                txn.requireReadable(at);
            }
            long compacted = txn.compactedRevision();
            return new KvHash(hasher(snapshot, compacted, at).hashLive(), compacted, at);
        });
    }

    /** Computes the hash under another compact revision, which must not be below the store's. */
    public int hashKv(long revision, long compactRevision) {
        return inSnapshot((txn, snapshot) -> {
            txn.requireReadable(revision);
            txn.requireReadable(compactRevision);
            return hasher(snapshot, compactRevision, revision).hashLive();
        });
    }

    /** Hashes all replicated buckets at the current revision. */
    public int hashState() {
        return inSnapshot((txn, snapshot) ->
                hasher(snapshot, txn.compactedRevision(), txn.revision()).hashState());
    }

    /**
     * Computes the hash of a compaction that has not erased anything yet. No client waits for it, so it uses one thread.
     *
     * @throws CancellationException once {@code obsolete} is true
     */
    public KvHash hashCompaction(Erasure.Job job, BooleanSupplier obsolete) {
        return inSnapshot((txn, snapshot) -> new KvHash(
                hasher(snapshot, job.from(), job.to(), false, obsolete).hashCompaction(), job.from(), job.to()));
    }

    /** Runs the hash on a snapshot that has all history of the transaction. Only a restore repeats the hash. */
    private <T> T inSnapshot(BiFunction<ReadTxn, EngineSnapshot, T> hash) {
        while (true) {
            ReadTxn txn = ReadTxn.begin(store);
            try (EngineSnapshot snapshot = store.rows().snapshot()) {
                // A compaction publishes its revision before it erases.
                if (store.compactedRevision() == txn.compactedRevision() && txn.revision() >= txn.compactedRevision()) {
                    T result = hash.apply(txn, snapshot);
                    if (!txn.isReplaced()) {
                        return result;
                    }
                }
            } catch (RuntimeException failure) {
                if (failure instanceof CancellationException || !txn.isReplaced()) {
                    throw failure;
                }
            }
        }
    }

    private KvHasher hasher(EngineSnapshot snapshot, long compacted, long revision) {
        return hasher(snapshot, compacted, revision, true, () -> false);
    }

    private KvHasher hasher(
            EngineSnapshot snapshot, long compacted, long revision, boolean parallel, BooleanSupplier obsolete) {
        Thread caller = Thread.currentThread();
        return new KvHasher(snapshot, compacted, revision, store.config().cacheBytes(), parallel, () -> {
            if (caller.isInterrupted() || obsolete.getAsBoolean()) {
                throw new CancellationException("the hash was cancelled");
            }
            store.abortIfRestorePending();
        });
    }

    /** Ignores a compaction to revision 0, because a request for that revision means the current one. */
    public void put(KvHash hash) {
        if (hash.hashRevision() == 0) {
            return;
        }
        lock.lock();
        try {
            byRevision.put(hash.hashRevision(), hash);
            if (byRevision.size() > KEPT) {
                byRevision.pollFirstEntry();
            }
        } finally {
            lock.unlock();
        }
    }

    /** The cached hashes of recent compactions, newest first. */
    public List<KvHash> kept() {
        lock.lock();
        try {
            return List.copyOf(byRevision.descendingMap().values());
        } finally {
            lock.unlock();
        }
    }

    public void clear() {
        lock.lock();
        try {
            byRevision.clear();
        } finally {
            lock.unlock();
        }
    }

    private @Nullable KvHash kept(long revision) {
        lock.lock();
        try {
            return byRevision.get(revision);
        } finally {
            lock.unlock();
        }
    }
}
