package io.metastore.storage.internal;

import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Gives up a fifth of a background job's time while clients are active, in short rests. A request passes through several
 * threads that each run for microseconds, and on a busy CPU each would wait for the job's time slice to expire. Not
 * thread-safe.
 */
public final class Pacer {
    private static final long SLICE_NANOS = 1_000_000;
    private static final int WORK_PER_REST = 4;

    /** A long gap between calls was mostly spent waiting, which earns no long rest. */
    private static final long MAX_REST_NANOS = 2_000_000;

    /** A long pause during a rest must not suspend pacing for long. */
    private static final long MAX_CREDIT_NANOS = 20_000_000;

    /** Clients count as active for this long after a request. */
    private static final long ACTIVE_NANOS = 200_000_000;

    private final LongSupplier requests;
    private final LongSupplier nanoTime;
    private final LongConsumer rest;
    private long seenRequests;
    private long activeUntil;
    private long sliceStart;

    /** Negative if the thread has woken late. */
    private long owedNanos;

    /** @param requests changes when the member serves a request */
    public Pacer(LongSupplier requests) {
        this(requests, System::nanoTime, LockSupport::parkNanos);
    }

    Pacer(LongSupplier requests, LongSupplier nanoTime, LongConsumer rest) {
        this.requests = requests;
        this.nanoTime = nanoTime;
        this.rest = rest;
        seenRequests = requests.getAsLong();
        sliceStart = nanoTime.getAsLong();
        activeUntil = sliceStart;
    }

    /** Call between small steps of the job, without holding a lock that requests need. */
    public void pace() {
        long now = nanoTime.getAsLong();
        long worked = now - sliceStart;
        if (worked < SLICE_NANOS) {
            return;
        }
        sliceStart = now;
        long served = requests.getAsLong();
        if (served != seenRequests) {
            seenRequests = served;
            activeUntil = now + ACTIVE_NANOS;
        }
        if (now - activeUntil >= 0) {
            return;
        }
        owedNanos = Math.min(MAX_REST_NANOS, owedNanos + worked / WORK_PER_REST);
        if (owedNanos > 0) {
            rest.accept(owedNanos);
            sliceStart = nanoTime.getAsLong();
            owedNanos = Math.max(-MAX_CREDIT_NANOS, owedNanos - (sliceStart - now));
        }
    }
}
