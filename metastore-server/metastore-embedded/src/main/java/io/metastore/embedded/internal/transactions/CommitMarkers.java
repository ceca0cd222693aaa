package io.metastore.embedded.internal.transactions;

import io.metastore.embedded.client.MetaStoreException;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.internal.calls.Errors;
import io.metastore.embedded.internal.calls.Futures;
import io.metastore.embedded.internal.calls.Rpc;
import io.metastore.embedded.internal.leases.GrantedLease;
import io.metastore.embedded.internal.leases.Leases;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The {@link CommitMarker}s of one login: one for each concurrent commit. They share a lease, which is revoked when no
 * transaction has run for a few seconds or the client is closed, and expires after a crash. Thread-safe.
 */
final class CommitMarkers {
    /** A client that pauses for longer may not learn the outcome of its commit. */
    private static final Duration TTL = Duration.ofMinutes(10);

    private static final Duration IDLE_TIME = Duration.ofSeconds(5);

    private static final String MISSING_PERMISSION =
            "; a transaction needs a prefix that the user may write. On etcd, or until all members are upgraded, it also needs:"
                    + " etcdctl role grant-permission ROLE --prefix readwrite $'\\xf4\\x8f\\xbf\\xbfmetastore/'";

    /** A client sends no more calls at once. For a user with few permissions, the server checks all markers of a lease to add one. */
    private static final int MAX_MARKERS = 512;

    private final Leases leases;
    private final Semaphore vacancies = new Semaphore(MAX_MARKERS, true);

    // Guarded by this, like the mutable fields of each pool.
    private @Nullable Pool current;

    /** The markers of one lease. */
    private static final class Pool {
        final CompletableFuture<GrantedLease> lease;
        final Deque<CommitMarker> idle = new ArrayDeque<>();
        int users;
        boolean usedRecently;

        Pool(CompletableFuture<GrantedLease> lease) {
            this.lease = lease;
        }

        boolean isLost() {
            return lease.isCompletedExceptionally()
                    || (lease.isDone() && !lease.join().isAlive());
        }
    }

    CommitMarkers(Leases leases) {
        this.leases = leases;
    }

    /** @param revision of the commit, or of its fence if it was not applied; an earlier one if the marker is gone */
    record Outcome(boolean applied, long revision) {}

    /** See {@link CommitMarker#commit}. */
    Outcome commit(Rpc rpc, Commit commit, Duration settleTimeout) {
        try {
            if (!vacancies.tryAcquire(TimeUnit.NANOSECONDS.convert(rpc.timeout()), TimeUnit.NANOSECONDS)) {
                throw new RejectedException(
                        Reason.UNAVAILABLE, "timed out behind " + MAX_MARKERS + " other commits of this client");
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new RejectedException(Reason.INTERRUPTED, "interrupted before the commit");
        }
        try {
            return commitWithMarker(rpc, commit, settleTimeout);
        } finally {
            vacancies.release();
        }
    }

    private Outcome commitWithMarker(Rpc rpc, Commit commit, Duration settleTimeout) {
        Pool pool = enter(rpc);
        CommitMarker marker = null;
        try {
            marker = take(rpc, pool);
            boolean applied = marker.commit(rpc, commit, settleTimeout);
            return new Outcome(applied, marker.revision());
        } finally {
            leave(pool, marker != null && marker.isUsable() ? marker : null);
        }
    }

    private synchronized Pool enter(Rpc rpc) {
        if (current == null || current.isLost()) {
            current = new Pool(grant(rpc));
            retireWhenIdle(rpc.runtime(), current);
        }
        current.users++;
        current.usedRecently = true;
        return current;
    }

    private CompletableFuture<GrantedLease> grant(Rpc rpc) {
        return leases.grantReserved(rpc.repeatable(), TTL).thenApply(lease -> {
            var _ = lease.lifetime().whenComplete((lost, closed) -> lease.release());
            lease.keepAlive();
            return lease;
        });
    }

    private void retireWhenIdle(ClientRuntime runtime, Pool pool) {
        runtime.schedule(IDLE_TIME, () -> {
            synchronized (this) {
                if (pool.equals(current) && (pool.usedRecently || pool.users > 0)) {
                    pool.usedRecently = false;
                    retireWhenIdle(runtime, pool);
                    return;
                }
                pool.users++;
            }
            leave(pool, null);
        });
    }

    /** Without a usable marker, the pool is retired, because whatever broke one has probably broken all. */
    private void leave(Pool pool, @Nullable CommitMarker usable) {
        synchronized (this) {
            if (usable != null) {
                pool.idle.push(usable);
            } else if (pool.equals(current)) {
                current = null;
            }
            if (--pool.users > 0 || pool.equals(current)) {
                return;
            }
        }
        var _ = pool.lease.thenAccept(GrantedLease::release);
    }

    private CommitMarker take(Rpc rpc, Pool pool) {
        synchronized (this) {
            if (!pool.idle.isEmpty()) {
                return pool.idle.pop();
            }
        }
        try {
            return new CommitMarker(rpc, Futures.await(pool.lease.copy().thenApply(GrantedLease::id)));
        } catch (MetaStoreException failure) {
            throw switch (failure.reason()) {
                case LEASE_NOT_FOUND ->
                    new RejectedException(Reason.UNAVAILABLE, "the lease of the transaction's marker is gone");
                case PERMISSION_DENIED ->
                    new RejectedException(Reason.PERMISSION_DENIED, failure.getMessage() + MISSING_PERMISSION);
                default -> Errors.withoutEffect(failure);
            };
        }
    }
}
