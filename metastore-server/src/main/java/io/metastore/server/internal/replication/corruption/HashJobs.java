package io.metastore.server.internal.replication.corruption;

import io.metastore.storage.mvcc.KvHash;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * The hashes that this member computes for corruption checks. Each member waits for at most one, those that want the
 * same revision share it, and a hash stops when no member waits for it. Thread-safe.
 */
final class HashJobs {
    private final LongFunction<KvHash> hasher;
    private final Executor executor;
    private final ScheduledExecutorService timer;
    // Guarded by this.
    private final Map<Long, Claim> claims = new HashMap<>();

    /** @param hasher hashes a revision, and stops when its thread is interrupted */
    HashJobs(LongFunction<KvHash> hasher, Executor executor, ScheduledExecutorService timer) {
        this.hasher = hasher;
        this.executor = executor;
        this.timer = timer;
    }

    /** One request of a member. Its next request replaces it. */
    final class Claim {
        private final long member;
        private final long revision;
        private final CompletableFuture<KvHash> result;

        private Claim(long member, long revision, CompletableFuture<KvHash> result) {
            this.member = member;
            this.revision = revision;
            this.result = result;
        }

        CompletableFuture<KvHash> result() {
            return result.copy();
        }

        void releaseAfter(Duration delay) {
            var _ = timer.schedule(this::release, delay.toNanos(), TimeUnit.NANOSECONDS);
        }

        @SuppressWarnings("ReferenceEquality") // claims share one future
        void release() {
            synchronized (HashJobs.this) {
                claims.remove(member, this);
                if (claims.values().stream().anyMatch(other -> other.result == result)) {
                    return;
                }
            }
            result.cancel(false);
        }
    }

    /** Starts or joins the hash of a revision. A member that has not released its claim gets the same hash again. */
    Claim claim(long member, long revision) {
        Claim claim;
        Claim previous;
        synchronized (this) {
            CompletableFuture<KvHash> result = claims.values().stream()
                    .filter(other -> other.revision == revision && (other.member == member || !other.result.isDone()))
                    .map(other -> other.result)
                    .findAny()
                    .orElseGet(() -> start(() -> hasher.apply(revision)));
            claim = new Claim(member, revision, result);
            previous = claims.put(member, claim);
        }
        if (previous != null) {
            previous.release();
        }
        return claim;
    }

    /** Cancelling the future stops the hash. */
    private CompletableFuture<KvHash> start(Supplier<KvHash> hash) {
        CompletableFuture<KvHash> result = new CompletableFuture<>();
        FutureTask<Boolean> task = new FutureTask<>(() -> {
            try {
                return result.complete(hash.get());
            } catch (RuntimeException | Error failure) {
                return result.completeExceptionally(failure);
            }
        });
        var _ = result.exceptionally(failure -> {
            if (result.isCancelled()) {
                task.cancel(true);
            }
            return null;
        });
        try {
            executor.execute(task);
        } catch (RejectedExecutionException full) {
            result.completeExceptionally(full);
        }
        return result;
    }
}
