package io.metastore.embedded.recipes;

import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.Transaction;
import io.metastore.embedded.internal.Clients;
import io.metastore.embedded.internal.Session;
import io.metastore.embedded.internal.calls.Futures;
import io.metastore.embedded.internal.transactions.FunctionScope;
import io.metastore.embedded.internal.transactions.Transactions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A number in one key, in decimal. Each addition is applied exactly once, as in {@link MetaStoreClient#transact}, so increments
 * never return the same value twice, unless a restore takes the counter back. Thread-safe. Share one instance: concurrent additions then share a transaction.
 */
public final class Counter {
    private final MetaStoreClient client;
    private final String key;
    private final Session session;

    // Guarded by this.
    private final List<Addition> waiting = new ArrayList<>();
    private boolean committing;

    private record Addition(long delta, CompletableFuture<Long> result) {}

    private Counter(MetaStoreClient client, String key) {
        this.client = client;
        this.key = Recipe.requireName(key);
        this.session = Clients.sessionOf(Clients.unwrap(client));
    }

    /** Sends no request. The counter is 0 while the key is absent. */
    public static Counter on(MetaStoreClient client, String key) {
        return new Counter(client, key);
    }

    public long get() {
        return client.transact(tx -> tx.getLong(key));
    }

    /** Adds 1, and returns the new value. */
    public long increment() {
        return add(1);
    }

    /**
     * Adds a number, which may be negative, and returns the new value.
     *
     * @throws RejectedException if the counter would overflow, or as {@link MetaStoreClient#transact} does
     */
    public long add(long delta) {
        FunctionScope.requireOutside("Counter.add", "counter.add(tx, delta) or counter.increment(tx)");
        Addition addition = new Addition(delta, new CompletableFuture<>());
        boolean starts;
        synchronized (this) {
            waiting.add(addition);
            starts = !committing;
            committing = true;
        }
        if (starts) {
            // On another thread, so that an interrupt of one caller does not fail the others.
            session.runtime().runCallback(this::commitAll);
        }
        return Futures.await(addition.result());
    }

    /** Like {@link #add(Transaction, long)}, for 1. */
    public long increment(Transaction tx) {
        return add(tx, 1);
    }

    /**
     * Adds a number together with a transaction's other writes, and returns the new value. A transaction that fails leaves no gap.
     *
     * @throws RejectedException if the counter would overflow
     * @throws IllegalArgumentException if the transaction has another namespace than this counter
     */
    public long add(Transaction tx, long delta) {
        Transactions.requireNamespace(session.kv().namespace(), tx, "the counter " + key);
        return addIn(tx, delta);
    }

    private long addIn(Transaction tx, long delta) {
        try {
            long sum = Math.addExact(tx.getLong(key), delta);
            tx.put(key, sum);
            return sum;
        } catch (ArithmeticException overflow) {
            throw new RejectedException(Reason.INVALID_REQUEST, "the counter " + key + " would overflow");
        }
    }

    private void commitAll() {
        for (List<Addition> batch = takeWaiting(); !batch.isEmpty(); batch = takeWaiting()) {
            commit(batch);
        }
    }

    private synchronized List<Addition> takeWaiting() {
        List<Addition> batch = List.copyOf(waiting);
        waiting.clear();
        committing = !batch.isEmpty();
        return batch;
    }

    private void commit(List<Addition> batch) {
        try {
            client.transact(tx -> addAll(tx, batch)).forEach(Runnable::run);
        } catch (RuntimeException | Error failure) {
            batch.forEach(addition -> addition.result().completeExceptionally(failure));
        }
    }

    /** Returns the responses to the callers, for after the commit. */
    private List<Runnable> addAll(Transaction tx, List<Addition> batch) {
        List<Runnable> responses = new ArrayList<>();
        var _ = tx.getLong(key); // a failed read fails all additions
        for (Addition addition : batch) {
            try {
                long sum = addIn(tx, addition.delta());
                responses.add(() -> addition.result().complete(sum));
            } catch (RejectedException overflow) {
                responses.add(() -> addition.result().completeExceptionally(overflow));
            }
        }
        return responses;
    }
}
