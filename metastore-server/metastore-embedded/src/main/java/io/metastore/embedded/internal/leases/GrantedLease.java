package io.metastore.embedded.internal.leases;

import com.google.common.collect.Comparators;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseGrantResponse;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.LeaseTimeToLiveRequest;
import io.metastore.embedded.client.Lease;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.internal.calls.Durations;
import io.metastore.embedded.internal.calls.Errors;
import io.metastore.embedded.internal.calls.Futures;
import io.metastore.embedded.internal.calls.Rpc;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A lease and its renewals. The local deadline counts from when the last successful request was sent, so it passes before the
 * leader expires the lease.
 */
public final class GrantedLease implements Lease, Futures.Releasable {
    private static final Logger LOG = LoggerFactory.getLogger(GrantedLease.class);
    private static final int RENEWALS_PER_TTL = 3;
    private static final Duration REVOKE_PAUSE = Duration.ofMillis(500);

    private final Rpc rpc;
    private final Leases leases;
    private final long id;
    private final Duration ttl;
    private final CompletableFuture<Void> lifetime;
    private final AtomicBoolean keptAlive = new AtomicBoolean();
    private final AtomicBoolean released = new AtomicBoolean();
    private final CompletableFuture<Void> revoked = new CompletableFuture<>();
    private final CompletableFuture<Void> firstRenewal = new CompletableFuture<>();
    private final AtomicLong renewedNanos;
    private volatile boolean revokeFailed;

    private GrantedLease(Rpc rpc, Leases leases, LeaseGrantResponse granted, long sentNanos) {
        this.leases = leases;
        this.id = granted.getID();
        this.ttl = Duration.ofSeconds(granted.getTTL());
        // Closing waits for a revocation no longer than the time to live.
        this.rpc = rpc.outsideTrace().urgent().withTimeout(Comparators.min(rpc.timeout(), ttl));
        this.renewedNanos = new AtomicLong(sentNanos);
        this.lifetime = rpc.runtime().newLifetime();
    }

    /** With an ID of the client's choice, the grant can be repeated without creating a second lease. */
    static CompletableFuture<GrantedLease> grant(Rpc caller, Leases leases, Duration ttl, long id) {
        Rpc rpc = caller.inTrace();
        long seconds =
                Durations.requirePositive(ttl, "time to live").minusNanos(1).toSeconds() + 1;
        long sentNanos = System.nanoTime();
        CompletableFuture<GrantedLease> result = new CompletableFuture<>();
        rpc.call(
                        LeaseGrpc.getLeaseGrantMethod(),
                        LeaseGrantRequest.newBuilder().setID(id).setTTL(seconds).build())
                .exceptionallyCompose(failure -> Errors.is(failure, EtcdError.LEASE_EXIST)
                        ? readEarlierGrant(rpc, id)
                        : CompletableFuture.failedFuture(failure))
                .thenCompose(granted -> new GrantedLease(rpc, leases, granted, sentNanos).start())
                .whenComplete((lease, failure) -> {
                    if (failure != null) {
                        result.completeExceptionally(failure);
                    } else if (!result.complete(lease)) {
                        lease.release();
                    }
                });
        return result;
    }

    /** Recovers the lost response of an attempt that was applied. The member may have raised the time to live. */
    private static CompletableFuture<LeaseGrantResponse> readEarlierGrant(Rpc rpc, long id) {
        return rpc.call(
                        LeaseGrpc.getLeaseTimeToLiveMethod(),
                        LeaseTimeToLiveRequest.newBuilder().setID(id).build())
                .thenApply(lease -> {
                    if (lease.getGrantedTTL() <= 0) {
                        throw new RejectedException(
                                Reason.UNAVAILABLE, "the lease expired before its grant was confirmed");
                    }
                    return LeaseGrantResponse.newBuilder()
                            .setID(id)
                            .setTTL(lease.getGrantedTTL())
                            .build();
                });
    }

    /** A grant that waited for an election has used up much of its local deadline, so it is renewed first. */
    private CompletableFuture<GrantedLease> start() {
        CompletableFuture<?> fresh = CompletableFuture.completedFuture(null);
        if (age().compareTo(renewalInterval()) > 0) {
            leases.renewer.renew(this);
            rpc.runtime().schedule(rpc.timeout(), () -> firstRenewal.complete(null));
            fresh = CompletableFuture.anyOf(firstRenewal, lifetime);
        }
        return fresh.handle((done, failure) -> {
            new Timer(this::checkDeadline).run();
            return this;
        });
    }

    private Duration age() {
        return Duration.ofNanos(System.nanoTime() - renewedNanos.get());
    }

    private Duration renewalInterval() {
        return ttl.dividedBy(RENEWALS_PER_TTL);
    }

    private Duration checkDeadline() {
        Duration left = ttl.minus(age());
        if (left.isNegative()) {
            lifetime.complete(null);
        }
        return left;
    }

    @Override
    public Lease keepAlive() {
        if (keptAlive.compareAndSet(false, true)) {
            new Timer(() -> {
                        if (!lifetime.isDone()) {
                            leases.renewer.renew(this);
                        }
                        return renewalInterval();
                    })
                    .run();
        }
        return this;
    }

    /** etcd's gRPC proxy can report the remaining time, instead of a renewal for the whole time to live. */
    void onRenewed(long sentNanos, long remainingSeconds) {
        if (remainingSeconds > 0) {
            long nanos = sentNanos - TimeUnit.SECONDS.toNanos(Math.max(0, ttl.toSeconds() - remainingSeconds));
            renewedNanos.updateAndGet(last -> nanos - last > 0 ? nanos : last);
        } else {
            lifetime.complete(null);
        }
        firstRenewal.complete(null);
    }

    /** Completes when {@link #release} has succeeded, or continues in the background. */
    public CompletableFuture<Void> whenRevoked() {
        return revoked;
    }

    @Override
    public long id() {
        return id;
    }

    @Override
    public Duration ttl() {
        return ttl;
    }

    /** Completes on an internal thread when the lease is lost; exceptionally if the member was closed. */
    public CompletableFuture<Void> lifetime() {
        return lifetime;
    }

    @Override
    public boolean isAlive() {
        checkDeadline(); // after a pause of the JVM, the caller can run before the timer
        return !lifetime.isDone();
    }

    @Override
    public CompletableFuture<Void> whenLost() {
        checkDeadline();
        return Futures.observe(lifetime.exceptionally(closed -> null), rpc.runtime()::runUrgent);
    }

    @Override
    public void release() {
        if (!released.compareAndSet(false, true)) {
            return;
        }
        rpc.runtime().awaitAtClose(revoked);
        leases.revocations.onStarted(revoked);
        lifetime.complete(null);
        revoke(rpc.inTrace());
    }

    /** An outage does not expire the lease, because time without a leader does not count. So only closing the client stops this. */
    private void revoke(Rpc traced) {
        traced.call(
                        LeaseGrpc.getLeaseRevokeMethod(),
                        LeaseRevokeRequest.newBuilder().setID(id).build())
                .whenComplete((response, failure) -> {
                    if (failure != null && Errors.isTransient(failure)) {
                        retryRevoke(traced, failure);
                        return;
                    }
                    if (failure != null
                            && !Errors.is(failure, Reason.LEASE_NOT_FOUND)
                            && !Errors.is(failure, Reason.CLOSED)) {
                        LOG.warn(
                                "failed to revoke lease {}, leaving it to expire: {}",
                                Long.toHexString(id),
                                Errors.unwrap(failure).getMessage());
                    }
                    leases.revocations.onFinished(revoked);
                });
    }

    private void retryRevoke(Rpc traced, Throwable failure) {
        if (!revokeFailed) {
            revokeFailed = true;
            LOG.warn(
                    "failed to revoke lease {}, retrying in the background: {}",
                    Long.toHexString(id),
                    Errors.unwrap(failure).getMessage());
        }
        revoked.complete(null);
        rpc.runtime().schedule(REVOKE_PAUSE, () -> revoke(traced));
    }

    @Override
    public void close() {
        release();
        Futures.awaitQuietly(revoked, rpc.timeout());
    }

    /** Repeats a task, after the delay that the task returns, until the lease is lost. */
    private final class Timer implements Runnable {
        private final Supplier<Duration> task;
        private @Nullable Future<?> next;

        Timer(Supplier<Duration> task) {
            this.task = task;
            lifetime.whenComplete((done, failure) -> cancel());
        }

        @Override
        public void run() {
            Duration delay = task.get();
            synchronized (this) {
                if (!lifetime.isDone()) {
                    next = rpc.runtime().schedule(delay, this);
                }
            }
        }

        private synchronized void cancel() {
            if (next != null) {
                next.cancel(false);
            }
        }
    }
}
