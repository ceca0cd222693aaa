package io.metastore.server.internal.features.standby.following;

import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.api.EtcdError;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Compares a standby's revision with periodic reads of its source cluster's revision, to measure the lag and to unblock
 * linearizable reads. Thread-safe.
 */
public final class Lag {
    private static final Duration PROBE_INTERVAL = Duration.ofMillis(200);
    private static final int MAX_PENDING = 4096;

    private record Probe(long revision, long startMillis, CompletableFuture<Void> reached) {}

    private final LongSupplier revision;
    private final Semaphore demand = new Semaphore(0);

    // Guarded by this.
    private final Deque<Probe> pending = new ArrayDeque<>();
    private CompletableFuture<Void> next = new CompletableFuture<>();
    private long sourceRevision;
    private long syncedMillis;
    private boolean probing;

    public Lag(LongSupplier revision) {
        this.revision = revision;
    }

    public synchronized long sourceRevision() {
        return sourceRevision;
    }

    /** This member has every revision that the source acknowledged before this time; 0 if unknown. */
    public synchronized long syncedMillis() {
        return syncedMillis;
    }

    synchronized void observe(long revisionOfSource) {
        sourceRevision = Math.max(sourceRevision, revisionOfSource);
    }

    /** Completes when this member has every revision that the source acknowledged before this call. */
    public synchronized CompletableFuture<Void> catchUp() {
        if (!probing || pending.size() >= MAX_PENDING) {
            return CompletableFuture.failedFuture(EtcdError.STANDBY_BEHIND.exception());
        }
        demand.release();
        return next.copy();
    }

    /** Admits reads, which the following {@link #probe} serves. */
    synchronized void open() {
        probing = true;
    }

    /** Probes until the linearizable read throws. All reads that wait share the next probe. */
    void probe(LongSupplier readSourceRevision) {
        CompletableFuture<Void> reached = new CompletableFuture<>();
        try {
            while (true) {
                reached = takeWaiting();
                long start = System.currentTimeMillis();
                add(new Probe(readSourceRevision.getAsLong(), start, reached));
                var _ = Uninterruptibles.tryAcquireUninterruptibly(
                        demand, PROBE_INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
            }
        } finally {
            reject(reached);
            close();
        }
    }

    /** Call it after the local revision has grown. */
    synchronized void advance() {
        while (!pending.isEmpty() && pending.element().revision() <= revision.getAsLong()) {
            Probe probe = pending.remove();
            syncedMillis = probe.startMillis();
            probe.reached().complete(null);
        }
    }

    private synchronized CompletableFuture<Void> takeWaiting() {
        demand.drainPermits();
        CompletableFuture<Void> waiting = next;
        next = new CompletableFuture<>();
        return waiting;
    }

    private synchronized void add(Probe probe) {
        observe(probe.revision());
        if (pending.size() < MAX_PENDING) {
            pending.add(probe);
        } else {
            reject(probe.reached());
        }
        advance();
    }

    private synchronized void close() {
        probing = false;
        reject(takeWaiting());
        pending.forEach(probe -> reject(probe.reached()));
        pending.clear();
    }

    private static void reject(CompletableFuture<Void> reads) {
        reads.completeExceptionally(EtcdError.STANDBY_BEHIND.exception());
    }
}
