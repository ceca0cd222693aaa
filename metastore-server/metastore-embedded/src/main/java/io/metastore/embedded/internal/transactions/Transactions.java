package io.metastore.embedded.internal.transactions;

import static io.metastore.embedded.internal.transactions.FunctionScope.attemptOf;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import com.google.protobuf.ByteString;
import io.metastore.embedded.client.Transaction;
import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.internal.keys.KvCalls;
import io.metastore.embedded.internal.keys.Namespace;
import io.metastore.embedded.internal.leases.Leases;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The state that the transactions of one login share. Thread-safe. */
public final class Transactions {
    /** The right to commit before the transactions of this client that conflict on a key or prefix. Readers share it. */
    static final class Turn {
        final ReentrantReadWriteLock lock = new ReentrantReadWriteLock(true);

        /** Since when the holder has had all its turns. Null while it waits for another, or there is no holder. */
        volatile @Nullable Long inUseNanos;

        boolean isTaken() {
            return lock.isWriteLocked() || lock.getReadLockCount() > 0 || lock.hasQueuedThreads();
        }
    }

    final CommitMarkers markers;

    /** After a conflict, transactions that use the same key take turns. Otherwise all but one would fail each time. */
    final LoadingCache<ByteString, Turn> turns =
            CacheBuilder.newBuilder().weakValues().build(CacheLoader.from(Turn::new));

    /** The prefixes whose turn a reader holds or awaits. A write below one needs that turn too, because its key can be new. */
    final Multiset<ByteString> readPrefixes = ConcurrentHashMultiset.create();

    /** When the holder of any turn last committed. A holder can be waiting for another turn, so each waiter depends on all of them. */
    volatile long progressNanos;

    // A run that has overlapped no other transaction has lost to another client, so a turn would not help it.
    final AtomicLong started = new AtomicLong();
    final AtomicLong finished = new AtomicLong();

    // Until these values of System.nanoTime, transactions that add a job, or have any put, are refused without a
    // request.
    volatile long queueFullUntilNanos = System.nanoTime();
    volatile long storeFullUntilNanos = System.nanoTime();

    public Transactions(ClientRuntime runtime, Leases leases) {
        this.markers = new CommitMarkers(leases);
        this.progressNanos = runtime.nanoTime();
    }

    public <T extends @Nullable Object> T run(KvCalls kv, Function<Transaction, T> function) {
        started.incrementAndGet();
        try {
            return new Transactor(this, kv).run(function);
        } finally {
            finished.incrementAndGet();
        }
    }

    /** Rejects a transaction in which the keys of a recipe would be other keys than in its own namespace. */
    public static void requireNamespace(Namespace own, Transaction tx, String recipe) {
        Namespace given = attemptOf(tx).map(Attempt::namespace).orElse(own);
        if (!own.equals(given)) {
            throw new IllegalArgumentException("%s has the namespace \"%s\", but the transaction has \"%s\""
                    .formatted(recipe, own.root().toStringUtf8(), given.root().toStringUtf8()));
        }
    }

    /** Makes the server refuse the transaction unless it accepts a request with so many copies of this key, and so many other bytes. */
    public static void requireRoom(Transaction tx, String key, int copies, long otherBytes) {
        attemptOf(tx).ifPresent(attempt -> attempt.requireRoom(key, copies, otherBytes));
    }

    /** Records that a job was not added, because its ID is known. */
    public static void markDropsJob(Transaction tx) {
        attemptOf(tx).ifPresent(attempt -> attempt.dropsJob = true);
    }

    /** Whether the transaction has dropped a job, and has put its value nowhere else either. */
    public static boolean onlyDropsJob(Transaction tx) {
        return attemptOf(tx)
                .map(attempt -> attempt.dropsJob && !attempt.hasPut())
                .orElse(false);
    }

    /** Makes the transaction fail with {@link io.metastore.embedded.client.QueueFullException} if the store is nearly full. */
    public static void markAddsJob(Transaction tx) {
        attemptOf(tx).ifPresent(attempt -> attempt.addsJob = true);
    }

    /** Undoes {@link #markAddsJob}. A job that adds a successor must be able to complete, or its queue could not be drained. */
    public static void markCompletesJob(Transaction tx) {
        attemptOf(tx).ifPresent(attempt -> attempt.addsJob = false);
    }
}
