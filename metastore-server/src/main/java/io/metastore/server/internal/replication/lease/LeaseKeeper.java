package io.metastore.server.internal.replication.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.metastore.api.EtcdError;
import io.metastore.storage.lease.ExpiryQueue;
import io.metastore.storage.lease.Lease;
import io.metastore.storage.lease.Lessor;
import io.metastore.storage.lease.Renewal;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lease renewal and expiry on the leader. It only proposes revocations; a lease is deleted when the
 * log entry is applied.
 * <p>The keeper is IDLE on a follower, and on a leader that has not applied the entries of earlier
 * terms. Otherwise it is COUNTING, and promotes the expiry queue once per term. {@link
 * #leadershipChanged} stops COUNTING immediately, from any thread. A leadership transfer does that
 * too. If it fails, the term is the same, and the queue resumes with the deadlines that it had.
 * <p>Expiry rounds run on the {@code lease} thread; {@link #renew} and {@link #timeToLive} run on
 * any. A paused leader may have been deposed, so a quorum confirms leadership before a renewal is
 * acknowledged or an expiry proposed. An expiry carries its term and is ignored if an election
 * overtakes it.
 */
public final class LeaseKeeper implements LeaseAuthority, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LeaseKeeper.class);

    /** The most leases per log entry, which bounds how long a mass expiry delays other requests. */
    private static final int MAX_BATCH = 1000;

    /** An entry takes no further lease once its leases have this many keys. */
    private static final int MAX_BATCH_KEYS = 10_000;

    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** The timeout for the outcome of a batch of revocations. */
    private static final long REVOKE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long CLOSE_MILLIS = 5_000;

    private final ExpiryQueue queue;
    private final Lessor leases;
    private final Leader leader;
    private final Function<Command, CompletableFuture<Outcome>> submit;
    private final Executor replies;
    private final LongSupplier nanoTime;
    private final Settings settings;
    private final CheckpointWriter checkpoints;

    private final LongAdder renewals = new LongAdder();
    private final LongAdder expirations = new LongAdder();
    private volatile @Nullable Thread thread;
    private volatile boolean closed;

    private final Object promotion = new Object();

    /** The last term in which the queue was promoted. Its deadlines remain valid for that term. */
    @GuardedBy("promotion")
    private OptionalLong promotedTerm = OptionalLong.empty();

    // Owned by the lease thread.
    private @Nullable CompletableFuture<Outcome> revoking;
    private long revokingSinceNanos;

    /**
     * Lease timing settings.
     * @param electionTimeout a new leader extends each lease by this, because clients could not
     * renew during the election
     * @param frequentCheckpoints see {@link ExpiryQueue#checkpointOften}
     */
    public record Settings(Duration electionTimeout, boolean frequentCheckpoints) {}

    /**
     * Creates a keeper without starting it.
     * @param submit proposes a command
     * @param replies completes renewals that waited for their expired lease to be revoked
     */
    public LeaseKeeper(
            ExpiryQueue queue,
            Lessor leases,
            Leader leader,
            Function<Command, CompletableFuture<Outcome>> submit,
            Executor replies,
            LongSupplier nanoTime,
            Settings settings) {
        this.queue = queue;
        this.leases = leases;
        this.leader = leader;
        this.submit = submit;
        this.replies = replies;
        this.nanoTime = nanoTime;
        this.settings = settings;
        this.checkpoints = new CheckpointWriter(queue, leader, submit, this::wake, nanoTime.getAsLong());
        if (settings.frequentCheckpoints()) {
            queue.checkpointOften();
        }
    }

    // Any thread

    public void start(ThreadFactory threads) {
        Thread started = threads.newThread(this::run);
        thread = started;
        started.start();
    }

    /**
     * Must be called before any other reaction to a leadership change. Never blocks.
     */
    public void leadershipChanged() {
        if (leader.readyTerm().isEmpty()) {
            queue.demote();
        }
        wake();
    }

    /**
     * Renewing a known lease does not wait for the apply backlog, which may outlast the TTL (etcd:
     * v3_server.go, FastLeaseKeepAlive).
     */
    @Override
    public CompletableFuture<Long> renew(long id) {
        if (leader.isStandby()) {
            return failed(EtcdError.STANDBY);
        }
        return leader.readyTerm().isEmpty() && leader.isElected() ? renewBeforeReady(id) : renewIfReady(id);
    }

    /**
     * A new leader may still be applying a large entry. Afterwards it restarts each lease at its full TTL, so it can
     * already promise that TTL for a lease that has no checkpoint and that the backlog does not change. A leader
     * that returns from a failed transfer restarts no lease, so it extends this one now.
     */
    private CompletableFuture<Long> renewBeforeReady(long id) {
        long term = leader.term();
        return leader.confirmLead()
                .thenCompose(confirmed -> leader.hasPendingChange(id))
                .handle((pending, failure) -> {
                    if (failure != null || leader.readyTerm().isPresent()) {
                        return renewIfReady(id);
                    }
                    Lease lease = leases.find(id).orElse(null);
                    if (pending
                            || lease == null
                            || lease.remainingSeconds() > 0
                            || (wasPromotedIn(term) && !queue.extend(id))) {
                        // Wait for the backlog. An error would close the stream, which renews other leases too.
                        return leader.confirm().exceptionally(timeout -> null).thenCompose(waited -> renew(id));
                    }
                    renewals.increment();
                    return CompletableFuture.completedFuture(lease.ttlSeconds());
                })
                .thenCompose(Function.identity());
    }

    private boolean wasPromotedIn(long term) {
        synchronized (promotion) {
            return promotedTerm.equals(OptionalLong.of(term));
        }
    }

    private CompletableFuture<Long> renewIfReady(long id) {
        // A transfer blocks the confirmation, possibly before the apply thread has reported it. The lease must not
        // expire meanwhile. Extending it is safe without a quorum; only the acknowledgement is not.
        Renewal early = queue.renew(id);
        // The store publishes a grant before the queue gets it. Only the wait for the apply thread covers that gap.
        boolean known = !(early instanceof Renewal.Unknown) && leases.find(id).isPresent();
        return ifLeading(known ? leader::confirmLead : leader::confirm, () -> renewAsLeader(id));
    }

    @Override
    public CompletableFuture<LeaseTime> timeToLive(long id) {
        if (leader.isStandby()) {
            return CompletableFuture.completedFuture(leases.find(id)
                    .map(lease -> new LeaseTime(lease.ttlSeconds(), lease.ttlSeconds()))
                    .orElse(LeaseTime.UNKNOWN));
        }
        return ifLeading(leader::confirm, () -> {
            OptionalLong left = queue.remainingNanos(id);
            Optional<Lease> lease = leases.find(id);
            if (!queue.isPrimary()) {
                return failed(EtcdError.LEADER_CHANGED);
            }
            if (left.isEmpty() || lease.isEmpty()) {
                return CompletableFuture.completedFuture(LeaseTime.UNKNOWN);
            }
            return CompletableFuture.completedFuture(new LeaseTime(
                    TimeUnit.NANOSECONDS.toSeconds(left.getAsLong()),
                    lease.get().ttlSeconds()));
        });
    }

    /**
     * The number of renewals that this member has served as leader.
     */
    public long renewals() {
        return renewals.sum();
    }

    /**
     * The number of leases that this member has expired as leader.
     */
    public long expirations() {
        return expirations.sum();
    }

    @Override
    public void close() {
        closed = true;
        wake();
        Thread running = thread;
        if (running != null) {
            try {
                running.join(CLOSE_MILLIS);
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
            }
        }
        queue.demote();
        checkpoints.failWaiting();
    }

    private interface AsyncOperation<T> {
        CompletableFuture<T> get();
    }

    private <T> CompletableFuture<T> ifLeading(AsyncOperation<Void> confirmation, AsyncOperation<T> operation) {
        if (leader.readyTerm().isEmpty()) {
            return failed(EtcdError.NO_LEADER);
        }
        return confirmation
                .get()
                .handle((confirmed, failure) ->
                        failure == null && countIfLeading().isPresent()
                                ? operation.get()
                                : LeaseKeeper.<T>failed(EtcdError.NOT_PRIMARY_LESSOR))
                .thenCompose(Function.identity());
    }

    /** Starts tracking expiry if needed, and returns the term; empty if this member is not a ready leader. */
    private OptionalLong countIfLeading() {
        synchronized (promotion) {
            if (leader.isStandby()) {
                queue.demote();
                promotedTerm = OptionalLong.empty(); // the source renews the leases meanwhile
                return OptionalLong.empty();
            }
            OptionalLong term = leader.readyTerm();
            if (term.isEmpty()) {
                queue.demote();
            } else if (!term.equals(promotedTerm)) {
                promotedTerm = term;
                queue.promote(settings.electionTimeout().toNanos());
                LOG.info("started tracking lease expiry term={} leases={}", term.getAsLong(), queue.size());
            } else if (!queue.isPrimary()) {
                queue.resume(settings.electionTimeout().toNanos());
                LOG.info("resumed tracking lease expiry term={} leases={}", term.getAsLong(), queue.size());
            }
            return term;
        }
    }

    private CompletableFuture<Long> renewAsLeader(long id) {
        return switch (queue.renew(id)) {
            case Renewal.Renewed(long ttlSeconds, boolean clearCheckpoint) -> {
                renewals.increment();
                yield clearCheckpoint
                        ? checkpoints.clear(id).thenApply(cleared -> ttlSeconds)
                        : CompletableFuture.completedFuture(ttlSeconds);
            }
            case Renewal.Expiring(var revoked) -> {
                wake();
                yield revoked.thenComposeAsync(
                        gone -> gone ? CompletableFuture.completedFuture(0L) : failed(EtcdError.LEADER_CHANGED),
                        replies);
            }
            case Renewal.NotPrimary() -> failed(EtcdError.NOT_PRIMARY_LESSOR);
            case Renewal.Unknown() -> CompletableFuture.completedFuture(0L);
        };
    }

    private static <T> CompletableFuture<T> failed(EtcdError error) {
        return CompletableFuture.failedFuture(error.exception());
    }

    private void wake() {
        LockSupport.unpark(thread);
    }

    // Lease thread

    private void run() {
        while (!closed) {
            long pause = round();
            if (!closed) {
                LockSupport.parkNanos(this, pause);
            }
        }
    }

    /** Runs the work that is due, and returns the nanoseconds until the next round. */
    long round() {
        OptionalLong term = countIfLeading();
        if (term.isEmpty()) {
            checkpoints.failWaiting();
            return MAX_PAUSE_NANOS;
        }
        checkpoints.write(term.getAsLong(), nanoTime.getAsLong());
        if (isRevoking()) {
            return MAX_PAUSE_NANOS; // its completion wakes this thread
        }
        List<Long> expired = takeExpired();
        if (expired.isEmpty()) {
            return Math.min(MAX_PAUSE_NANOS, queue.nanosToNextEnd());
        }
        proposeEnd(expired, term.getAsLong());
        return isRevoking() ? MAX_PAUSE_NANOS : 0;
    }

    /** Takes as many expired leases as fit in one log entry. */
    private List<Long> takeExpired() {
        List<Long> expired = new ArrayList<>();
        long keys = 0;
        while (expired.size() < MAX_BATCH && keys < MAX_BATCH_KEYS) {
            List<Long> next = queue.takeExpired(1);
            if (next.isEmpty()) {
                break;
            }
            long id = next.get(0);
            expired.addAll(next);
            keys += leases.sizeOf(id, MAX_BATCH_KEYS).keys();
        }
        return expired;
    }

    private boolean isRevoking() {
        return revoking != null
                && !revoking.isDone()
                && nanoTime.getAsLong() - revokingSinceNanos < REVOKE_TIMEOUT_NANOS;
    }

    /** Proposes revoking the leases. If the proposal fails, the queue returns them again. */
    private void proposeEnd(List<Long> expired, long term) {
        revokingSinceNanos = nanoTime.getAsLong();
        revoking = leader.confirm()
                .thenCompose(confirmed -> submit.apply(new Command.RevokeExpired(expired, term)))
                .whenComplete((outcome, failure) -> {
                    if (failure != null || outcome instanceof Outcome.Rejected) {
                        LOG.warn(
                                "failed to revoke expired leases count={} outcome={}",
                                expired.size(),
                                outcome,
                                failure);
                    } else {
                        expirations.add(expired.size());
                        LOG.debug("expired leases revoked count={}", expired.size());
                    }
                    wake();
                });
    }
}
