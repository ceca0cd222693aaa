package io.metastore.embedded.internal.transactions;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import com.google.protobuf.ByteString;
import io.metastore.embedded.client.Transaction;
import io.metastore.embedded.internal.keys.KvCalls;
import io.metastore.embedded.internal.leases.Leases;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The state that the transactions of one login share. Thread-safe. */
public final class Transactions {
    final CommitMarkers markers;

    /** After a conflict, transactions that write the same key take turns. Otherwise all but one would fail each time. */
    final LoadingCache<ByteString, ReentrantLock> turns =
            CacheBuilder.newBuilder().weakValues().build(CacheLoader.from(() -> new ReentrantLock(true)));

    /** When the holder of any turn last committed. A holder can be waiting for another turn, so each waiter depends on all of them. */
    volatile long progressNanos = System.nanoTime();

    /** A transaction that runs alone has lost to another client, so a turn would not help it. */
    final AtomicInteger running = new AtomicInteger();

    // Until these values of System.nanoTime, transactions that add a job, or have any put, are refused without a
    // request.
    volatile long queueFullUntilNanos = System.nanoTime();
    volatile long storeFullUntilNanos = System.nanoTime();

    public Transactions(Leases leases) {
        this.markers = new CommitMarkers(leases);
    }

    public <T extends @Nullable Object> T run(KvCalls kv, Function<Transaction, T> function) {
        running.incrementAndGet();
        try {
            return new Transactor(this, kv).run(function);
        } finally {
            running.decrementAndGet();
        }
    }

    /** Makes the transaction fail with {@link io.metastore.embedded.client.QueueFullException} if the store is nearly full. */
    public static void markAddsJob(Transaction tx) {
        if (tx instanceof Attempt attempt) {
            attempt.addsJob = true;
        }
    }

    /** Undoes {@link #markAddsJob}. A job that adds a successor must be able to complete, or its queue could not be drained. */
    public static void markCompletesJob(Transaction tx) {
        if (tx instanceof Attempt attempt) {
            attempt.addsJob = false;
        }
    }
}
