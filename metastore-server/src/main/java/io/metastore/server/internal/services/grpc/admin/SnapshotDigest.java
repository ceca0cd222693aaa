package io.metastore.server.internal.services.grpc.admin;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * Computes the SHA-256 of a snapshot's chunks. Hashing a chunk takes almost as long as producing
 * it, so a helper thread may hash it while the owner produces the next. If no helper starts in
 * time, the owner hashes it. No helper is used if a command was applied since the previous chunk,
 * because commands have priority for the CPU. Not thread-safe.
 */
final class SnapshotDigest {
    private final MessageDigest sha256;
    private final Executor helpers;
    private final LongSupplier appliedIndex;

    /**
     * Whether a helper task is queued. There is at most one.
     */
    private final AtomicBoolean scheduled = new AtomicBoolean();

    private volatile FutureTask<Boolean> newest = new FutureTask<>(() -> {}, true);
    private long seenIndex = -1;

    /**
     * @param helpers may reject tasks
     * @param appliedIndex advances when commands are applied
     */
    SnapshotDigest(Executor helpers, LongSupplier appliedIndex) {
        this.helpers = helpers;
        this.appliedIndex = appliedIndex;
        try {
            this.sha256 = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /**
     * Adds the whole array, which must not change while {@link #isBusy} is true.
     */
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
        if (scheduled.compareAndSet(false, true)) {
            try {
                helpers.execute(this::help);
            } catch (RejectedExecutionException full) {
                scheduled.set(false);
            }
        }
    }

    /**
     * Whether the latest chunk is not fully hashed yet.
     */
    boolean isBusy() {
        return !newest.isDone();
    }

    /**
     * Returns the digest of all chunks. Call it only once.
     */
    byte[] digest() {
        finish();
        return sha256.digest();
    }

    private void help() {
        scheduled.set(false);
        newest.run();
    }

    private void finish() {
        FutureTask<Boolean> part = newest;
        part.run(); // a no-op if a helper has started
        try {
            var _ = part.get();
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("the member is shutting down", stopping);
        } catch (ExecutionException failure) {
            throw new IllegalStateException(failure);
        }
    }
}
