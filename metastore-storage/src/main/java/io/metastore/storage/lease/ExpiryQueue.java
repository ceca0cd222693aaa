package io.metastore.storage.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.metastore.storage.lease.Deadlines.Timer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Orders leases by expiry time. It is passive: the leader's lease keeper polls it and proposes
 * revocations, and a lease is removed only when its revocation is applied.
 * <p>In STANDBY no lease expires. {@link #promote} switches to PRIMARY, where each lease has a
 * deadline, and {@link #demote} switches back. {@link #resume} undoes a demotion.
 * <p>After its deadline a lease is expiring and cannot be renewed, so a pending revocation never
 * undoes an acknowledged renewal.
 * <p>A new leader counts from a lease's last checkpoint, or else from its TTL. A checkpoint is due
 * when a lease has gone unrenewed for half of its TTL, and again after each third of the rest. A
 * lease that is renewed on time therefore has none.
 *
 * <p>Thread-safe. The lock is held for a few map and heap operations, except in {@code promote},
 * {@code resume}, {@code reset} and {@code idsByRemaining}, which visit all leases.
 */
public final class ExpiryQueue implements LeaseListener {
    /** The delay before the leader retries a revocation that was not applied. */
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** Clients renew after a third of the TTL, and some up to a second later. */
    private static final long MIN_CHECKPOINT_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** The longest wait for the checkpoint of a lease that has not been renewed since a leader change. */
    private static final long MAX_CHECKPOINT_NANOS = TimeUnit.MINUTES.toNanos(5);

    private final LongSupplier nanoTime;
    private final long origin;

    private final Object lock = new Object();

    @GuardedBy("lock")
    private final Map<Long, Entry> entries = new HashMap<>();

    @GuardedBy("lock")
    private final Deadlines<Entry> ends = new Deadlines<>();

    @GuardedBy("lock")
    private final Deadlines<Entry> checkpoints = new Deadlines<>();

    @GuardedBy("lock")
    private boolean primary;

    @GuardedBy("lock")
    private long maxCheckpointNanos = Long.MAX_VALUE;

    /**
     * The remaining TTL of a lease, for the leader to replicate.
     */
    public record Checkpoint(long id, long remainingSeconds) {}

    private static final class Entry {
        private Lease lease;
        private final Timer<Entry> end = new Timer<>(this);
        private final Timer<Entry> checkpoint = new Timer<>(this);
        // The expiry time. Once the lease is expiring, its timer holds the time of the next revocation attempt instead.
        private long deadline = Long.MAX_VALUE;
        private boolean expiring;
        // Whether a checkpoint was proposed that no later renewal has cleared.
        private boolean checkpointed;
        private @Nullable CompletableFuture<Boolean> revocation;

        Entry(Lease lease) {
            this.lease = lease;
            this.checkpointed = lease.remainingSeconds() > 0;
        }
    }

    public ExpiryQueue(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.origin = nanoTime.getAsLong();
    }

    /** Checkpoints every long lease at least each five minutes, even one that is renewed on time. */
    public void checkpointOften() {
        synchronized (lock) {
            maxCheckpointNanos = MAX_CHECKPOINT_NANOS;
        }
    }

    @Override
    public void granted(Lease lease) {
        synchronized (lock) {
            Entry entry = new Entry(lease);
            entries.put(lease.id(), entry);
            if (primary) {
                restart(entry, now());
            }
        }
    }

    @Override
    public void checkpointed(Lease lease) {
        synchronized (lock) {
            Entry entry = entries.get(lease.id());
            if (entry != null) {
                entry.lease = lease;
                if (lease.remainingSeconds() > 0 && !entry.checkpointed) {
                    entry.checkpointed = true;
                    if (primary) {
                        checkpoints.set(entry.checkpoint, now()); // replaces a late one of a former leader
                    }
                }
            }
        }
    }

    /**
     * Reports that a clearing of the lease's checkpoint was applied, and that no checkpoint was taken since it was proposed.
     * {@link #checkpointed} cannot tell, because a later checkpoint may be in flight.
     */
    public void cleared(long id) {
        synchronized (lock) {
            Entry entry = entries.get(id);
            if (entry != null) {
                entry.checkpointed = entry.lease.remainingSeconds() > 0;
            }
        }
    }

    @Override
    public void revoked(long id) {
        CompletableFuture<Boolean> revocation;
        synchronized (lock) {
            Entry entry = entries.remove(id);
            if (entry == null) {
                return;
            }
            ends.cancel(entry.end);
            checkpoints.cancel(entry.checkpoint);
            revocation = entry.revocation;
        }
        if (revocation != null) {
            revocation.complete(true);
        }
    }

    @Override
    public void reset(Collection<Lease> leases) {
        List<CompletableFuture<Boolean>> waiting;
        synchronized (lock) {
            waiting = takeWaiting();
            ends.clear();
            checkpoints.clear();
            entries.clear();
            for (Lease lease : leases) {
                entries.put(lease.id(), new Entry(lease));
            }
            if (primary) {
                countAll(0);
            }
        }
        waiting.forEach(revocation -> revocation.complete(false));
    }

    /**
     * Starts tracking expiry. Each lease gets its replicated remaining TTL, plus {@code
     * extensionNanos} for the time in which it could not be renewed.
     */
    public void promote(long extensionNanos) {
        synchronized (lock) {
            primary = true;
            ends.clear();
            checkpoints.clear();
            countAll(extensionNanos);
        }
    }

    /**
     * Tracks expiry again with the deadlines from before {@link #demote}. Valid only if no other member can have renewed a
     * lease since. A lease that was granted meanwhile gets its TTL from now.
     *
     * @param graceNanos no lease expires sooner than this, because its renewal may have waited for this call. An expiring
     *     lease still cannot be renewed.
     */
    public void resume(long graceNanos) {
        synchronized (lock) {
            primary = true;
            long now = now();
            long earliest = saturatedAdd(now, graceNanos);
            for (Entry entry : entries.values()) {
                if (entry.expiring) {
                    ends.set(entry.end, earliest);
                } else if (entry.deadline == Long.MAX_VALUE) {
                    restart(entry, now);
                } else {
                    checkpoints.set(entry.checkpoint, Math.max(entry.checkpoint.deadline(), earliest));
                    count(entry, Math.max(entry.deadline, earliest));
                }
            }
        }
    }

    /**
     * Stops tracking expiry, and notifies callers that wait for a revocation.
     */
    public void demote() {
        List<CompletableFuture<Boolean>> waiting;
        synchronized (lock) {
            if (!primary) {
                return; // no waiters; followers call this twice a second, so avoid scanning all leases
            }
            primary = false;
            waiting = takeWaiting();
            ends.clear();
            checkpoints.clear();
        }
        waiting.forEach(revocation -> revocation.complete(false));
    }

    public boolean isPrimary() {
        synchronized (lock) {
            return primary;
        }
    }

    public Renewal renew(long id) {
        synchronized (lock) {
            if (!primary) {
                return new Renewal.NotPrimary();
            }
            Entry entry = entries.get(id);
            if (entry == null) {
                return new Renewal.Unknown();
            }
            long now = now();
            if (entry.expiring || entry.deadline <= now) {
                if (entry.revocation == null) {
                    entry.revocation = new CompletableFuture<>();
                }
                return new Renewal.Expiring(entry.revocation);
            }
            restart(entry, now);
            return new Renewal.Renewed(entry.lease.ttlSeconds(), entry.checkpointed);
        }
    }

    /**
     * Restarts a lease's TTL between {@link #demote} and {@link #resume}, or later. Returns false if the lease is unknown or
     * expiring, or has a checkpoint that a renewal must clear.
     */
    public boolean extend(long id) {
        synchronized (lock) {
            Entry entry = entries.get(id);
            if (entry == null || entry.expiring || entry.checkpointed) {
                return false;
            }
            long deadline = Math.max(entry.deadline, after(now(), entry.lease.ttlSeconds()));
            if (primary) {
                count(entry, deadline);
            } else {
                entry.deadline = deadline;
            }
            return true;
        }
    }

    /**
     * Returns up to {@code max} expired leases and marks them as expiring. They are returned again
     * unless revoked soon. With very many leases, more may be due even after a short result; {@link
     * #nanosToNextEnd} is then 0.
     */
    public List<Long> takeExpired(int max) {
        synchronized (lock) {
            long now = now();
            List<Long> expired = new ArrayList<>();
            for (Timer<Entry> due : ends.pollDue(now, max)) {
                Entry entry = due.owner();
                entry.expiring = true;
                ends.set(due, now + RETRY_NANOS);
                expired.add(entry.lease.id());
            }
            return expired;
        }
    }

    /**
     * Returns up to {@code max} leases that are due for a checkpoint. Their renewals must clear it from now on.
     */
    public List<Checkpoint> takeCheckpoints(int max) {
        List<Checkpoint> due = new ArrayList<>();
        boolean more = true;
        while (more && due.size() < max) {
            // In steps, so that renewals get the lock while the timers of very many renewed leases are requeued.
            synchronized (lock) {
                long now = now();
                for (Timer<Entry> timer : checkpoints.pollDue(now, max - due.size())) {
                    Entry entry = timer.owner();
                    long left = entry.deadline - now;
                    if (entry.expiring || left <= 0) {
                        continue;
                    }
                    // Round up, so that the replicated TTL is never shorter than the client expects.
                    long seconds = (left - 1) / TimeUnit.SECONDS.toNanos(1) + 1;
                    due.add(new Checkpoint(entry.lease.id(), Math.min(seconds, entry.lease.ttlSeconds())));
                    entry.checkpointed = true;
                    checkpointAfter(entry, now, Math.min(left / 3, maxCheckpointNanos));
                }
                more = checkpoints.next() <= now;
            }
        }
        return due;
    }

    /**
     * The time until {@link #takeExpired} has work; {@link Long#MAX_VALUE} if there is no deadline.
     */
    public long nanosToNextEnd() {
        synchronized (lock) {
            return nanosTo(ends.next());
        }
    }

    private long nanosTo(long deadline) {
        return deadline == Long.MAX_VALUE ? Long.MAX_VALUE : Math.max(0, deadline - now());
    }

    /**
     * The remaining TTL, negative if overdue. Empty if the lease is unknown or this queue is in
     * STANDBY.
     */
    public OptionalLong remainingNanos(long id) {
        synchronized (lock) {
            Entry entry = entries.get(id);
            return entry == null || !primary ? OptionalLong.empty() : OptionalLong.of(entry.deadline - now());
        }
    }

    /**
     * All lease IDs, earliest expiry first; ordered by ID in STANDBY.
     */
    public List<Long> idsByRemaining() {
        List<long[]> leases;
        synchronized (lock) {
            leases = new ArrayList<>(entries.size());
            for (Entry entry : entries.values()) {
                leases.add(new long[] {primary ? entry.deadline : 0, entry.lease.id()});
            }
        }
        leases.sort(Comparator.<long[]>comparingLong(lease -> lease[0]).thenComparingLong(lease -> lease[1]));
        return leases.stream().map(lease -> lease[1]).toList();
    }

    public int size() {
        synchronized (lock) {
            return entries.size();
        }
    }

    @GuardedBy("lock")
    private void countAll(long extensionNanos) {
        long now = now();
        for (Entry entry : entries.values()) {
            entry.expiring = false;
            entry.checkpointed = entry.lease.remainingSeconds() > 0;
            count(entry, saturatedAdd(after(now, entry.lease.secondsToCount()), extensionNanos));
            // Without the maximum, a lease of an hour would outlive leaders that change every 20 minutes.
            long wait = (entry.deadline - now) / (entry.checkpointed ? 3 : 2);
            checkpointAfter(entry, now, Math.min(wait, MAX_CHECKPOINT_NANOS));
        }
    }

    /** Gives the lease its full TTL. */
    @GuardedBy("lock")
    private void restart(Entry entry, long now) {
        count(entry, after(now, entry.lease.ttlSeconds()));
        checkpointAfter(entry, now, Math.min((entry.deadline - now) / 2, maxCheckpointNanos));
    }

    @GuardedBy("lock")
    private void count(Entry entry, long deadline) {
        entry.deadline = deadline;
        ends.set(entry.end, deadline);
    }

    @GuardedBy("lock")
    private void checkpointAfter(Entry entry, long now, long waitNanos) {
        checkpoints.set(entry.checkpoint, now + Math.max(waitNanos, MIN_CHECKPOINT_NANOS));
    }

    @GuardedBy("lock")
    private List<CompletableFuture<Boolean>> takeWaiting() {
        List<CompletableFuture<Boolean>> waiting = new ArrayList<>();
        for (Entry entry : entries.values()) {
            if (entry.revocation != null) {
                waiting.add(entry.revocation);
                entry.revocation = null;
            }
        }
        return waiting;
    }

    /**
     * Nanoseconds since the queue was created, so that adding a TTL of years cannot overflow, whatever the origin of
     * nanoTime.
     */
    private long now() {
        return nanoTime.getAsLong() - origin;
    }

    private static long after(long now, long seconds) {
        return saturatedAdd(now, TimeUnit.SECONDS.toNanos(seconds));
    }

    private static long saturatedAdd(long a, long b) {
        long sum = a + b;
        return sum < a && b > 0 ? Long.MAX_VALUE : sum;
    }
}
