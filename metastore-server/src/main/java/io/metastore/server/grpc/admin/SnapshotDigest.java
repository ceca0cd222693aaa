package io.metastore.server.grpc.admin;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * The SHA-256 of a snapshot's parts in their order. To hash a part takes almost as long as to make it, so another thread may do
 * that while its owner makes the next one; if none comes to it in time, its owner does. No other is asked where a command was
 * applied since the part before: commands need the cores more. Belongs to one thread at a time.
 */
final class SnapshotDigest {
    private final MessageDigest sha256;
    private final Executor helpers;
    private final LongSupplier appliedIndex;

    /** Whether a helper is still to come: there is never more than one of them in the queue. */
    private final AtomicBoolean asked = new AtomicBoolean();

    private volatile FutureTask<Boolean> newest = new FutureTask<>(() -> {}, true);
    private long seenIndex = -1;

    /**
     * @param helpers may refuse
     * @param appliedIndex moves when commands are applied
     */
    SnapshotDigest(Executor helpers, LongSupplier appliedIndex) {
        this.helpers = helpers;
        this.appliedIndex = appliedIndex;
        try {
            this.sha256 = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException everyJreHasIt) {
            throw new IllegalStateException(everyJreHasIt);
        }
    }

    /** Takes in a whole array, which has to stay as it is while this {@link #isBusy}. */
    void update(byte[] part) {
        finish();
        long index = appliedIndex.getAsLong();
        boolean isQuiet = index == seenIndex;
        seenIndex = index;
        if (!isQuiet) {
            sha256.update(part);
            return;
        }
        newest = new FutureTask<>(() -> sha256.update(part), true);
        if (asked.compareAndSet(false, true)) {
            try {
                helpers.execute(this::help);
            } catch (RejectedExecutionException full) {
                asked.set(false);
            }
        }
    }

    /** Whether the newest part has yet to be read to its end. */
    boolean isBusy() {
        return !newest.isDone();
    }

    /** Of all parts; to be called once. */
    byte[] digest() {
        finish();
        return sha256.digest();
    }

    private void help() {
        asked.set(false);
        newest.run();
    }

    private void finish() {
        FutureTask<Boolean> part = newest;
        part.run(); // nothing where another thread has begun
        try {
            var unused = part.get();
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("the member stops", stopping);
        } catch (ExecutionException failure) {
            throw new IllegalStateException(failure);
        }
    }
}
