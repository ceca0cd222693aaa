package io.metastore.storage.mvcc.internal.compaction;

import io.metastore.storage.mvcc.KvHash;
import io.metastore.storage.mvcc.internal.txn.ReadTxn;
import io.metastore.storage.mvcc.internal.txn.StoreState;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Computes KV hashes on demand, and caches those of recent compactions, which were computed before
 * erasing. Thread-safe.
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
        return ReadTxn.run(store, txn -> {
            long at = revision == 0 ? txn.revision() : revision;
            if (at > 0) {
                txn.requireReadable(at);
            }
            return new KvHash(hasher(txn, at).hashLive(), txn.compactedRevision(), at);
        });
    }

    /** Computes the hash under another compact revision, which must not be below the store's. */
    public int hashKv(long revision, long compactRevision) {
        return ReadTxn.run(store, txn -> {
            txn.requireReadable(revision);
            txn.requireReadable(compactRevision);
            return new KvHasher(txn, compactRevision, revision).hashLive();
        });
    }

    /** Hashes all replicated buckets at the current revision. */
    public int hashState() {
        return ReadTxn.run(store, txn -> hasher(txn, txn.revision()).hashState(store.rows()));
    }

    private KvHasher hasher(ReadTxn txn, long revision) {
        txn.dependOn(txn.compactedRevision()); // any compaction changes the hash
        return new KvHasher(txn, txn.compactedRevision(), revision);
    }

    public void put(KvHash hash) {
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
