package io.metastore.server.internal.base.scheduler;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Lets a connection have as many writes in the Raft pipeline as keep the apply thread busy. Nothing can overtake in the
 * log, so more would only delay other clients. The rest wait here. Confined to the connection's event loop.
 *
 * <p>The window is measured in apply time: one slice, plus the round trip to disks and peers. It grows by any time that
 * the apply thread idles, so a slow link, a stall or an election does not close it. While the {@link WritePacer} limits
 * its share of the apply thread, it also delays writes, but never for long enough to fail them.
 *
 * <p>Small writes have their own window, and overtake the large ones that wait. That is allowed because, as in etcd,
 * concurrent calls have no order.
 *
 * <p>The window pays when the apply thread is the bottleneck. Beside 200 transactions in flight that each compare a
 * range of 5,000 keys, it lowered another client's update p99 from about 350 ms to 120 to 250 ms, and cost a fifth of
 * the heavy client's throughput (two rounds, on two cores). When all threads wait for the CPU, the apply thread idles
 * and the window opens, so it changes little.
 */
public final class WriteWindow {
    /** The backlog that a connection may put in front of the others, and the interval at which waiting writes are checked. */
    static final long SLICE_NANOS = 10_000_000;

    /** A queue that has not been empty for this long is overloaded. */
    static final long OVERLOAD_NANOS = 2_000_000_000;

    /** The number of samples that the estimates average. */
    private static final int SAMPLES = 8;

    /** The member's clocks. */
    public interface Pipeline {
        long nanoTime();

        /** The total time that the apply thread has worked. */
        long applyNanos(long now);

        /** The share of the apply thread that one window may use, up to 1. */
        double share(long now);

        /** Records a delay that was due to the share. */
        void delayed(long nanos);
    }

    /** A write that gets exactly one call of {@link #propose} or {@link #drop}. */
    public interface Write {
        /** Proposes the write, and calls {@link WriteWindow#completed} then or later. */
        void propose();

        /** Called before the write is queued. */
        void waits(long now);

        /** Whether its caller has left, or will have left after {@code neededNanos}. */
        boolean isExpired(long now, long neededNanos);

        /** Whether it can wait longer without a risk of expiring. */
        boolean canWait(long now);

        void drop();
    }

    private final Pipeline pipeline;
    private final Executor afterSlice;
    private final Queue<Write> waiting = new ArrayDeque<>();
    private long waitingSince;
    private int inFlight;
    private long meanApplyNanos;
    private long lastApplyNanos;
    private int samples;

    /** One write per round trip is timed. */
    private @Nullable Write timed;

    private long timedSince;
    private long applyNanosBeforeTimed;
    private long roundTripNanos;
    private long lastLatencyNanos;

    /** The shorter of the last two latencies, which one pause cannot raise. */
    private long latencyNanos;

    /** The apply time of started writes that the window's share had not covered at {@link #creditedAt}. */
    private long debtNanos;

    private long creditedAt;

    /** Whether the share has delayed a write since the last sweep. */
    private boolean delayed;

    /** Whether the last sweep found a write that cannot wait, which suspends the share. */
    private boolean urgent;

    private boolean draining;
    private boolean sweepScheduled;

    /**
     * @param afterSlice runs a task on the event loop after {@link #SLICE_NANOS}
     * @param expectedNanos the apply time of a write until one has been measured
     */
    WriteWindow(Pipeline pipeline, Executor afterSlice, long expectedNanos) {
        this.pipeline = pipeline;
        this.afterSlice = afterSlice;
        this.meanApplyNanos = expectedNanos;
    }

    public void submit(Write write) {
        long now = pipeline.nanoTime();
        if (waiting.isEmpty() && isOpen() && !delays(now)) {
            start(write);
            return;
        }
        if (waiting.isEmpty()) {
            waitingSince = now;
        }
        write.waits(now);
        waiting.add(write);
        scheduleSweep();
    }

    /** Releases the window. The apply time is negative if the write was not applied. */
    @SuppressWarnings("ReferenceEquality")
    public void completed(Write write, long applyNanos) {
        inFlight--;
        if (applyNanos >= 0) {
            samples = Math.min(samples + 1, SAMPLES);
            // One long write says nothing about the next, so it counts in full only after another.
            long sample = Math.min(applyNanos, Math.max(lastApplyNanos, SLICE_NANOS));
            lastApplyNanos = applyNanos;
            meanApplyNanos += (sample - meanApplyNanos) / samples;
        }
        if (write == timed) {
            timed = null;
            if (applyNanos >= 0) {
                measureRoundTrip(applyNanos);
            }
        }
        drain();
    }

    private void measureRoundTrip(long applyNanos) {
        long now = pipeline.nanoTime();
        long latency = now - timedSince;
        latencyNanos = Math.min(latency, lastLatencyNanos);
        lastLatencyNanos = latency;
        // Latency includes the backlog, so the estimate decays unless the apply thread idles.
        long decayed = roundTripNanos - roundTripNanos / SAMPLES;
        roundTripNanos = Math.max(0, Math.min(latency - applyNanos, decayed + idleNanos(now)));
    }

    /** The time that the apply thread has idled since the timed write was proposed. */
    private long idleNanos(long now) {
        return now - timedSince - (pipeline.applyNanos(now) - applyNanosBeforeTimed);
    }

    private boolean isOpen() {
        // One write is not counted, so that the next is ready when a long one completes.
        long excess = (inFlight - 1) * meanApplyNanos - SLICE_NANOS - roundTripNanos;
        // Without a timed write nothing would notice that the apply thread idles.
        return excess < 0 || timed == null || excess < idleNanos(pipeline.nanoTime());
    }

    /** Whether the next write must wait for the window's share. */
    private boolean delays(long now) {
        double share = pipeline.share(now);
        debtNanos = share >= 1 ? 0 : Math.max(0, debtNanos - (long) ((now - creditedAt) * share));
        creditedAt = now;
        boolean waits = debtNanos > SLICE_NANOS && !urgent;
        delayed |= waits;
        return waits;
    }

    private void start(Write write) {
        debtNanos = Math.min(debtNanos, SLICE_NANOS) + meanApplyNanos;
        if (timed == null) {
            timed = write;
            timedSince = pipeline.nanoTime();
            applyNanosBeforeTimed = pipeline.applyNanos(timedSince);
        }
        inFlight++;
        write.propose();
    }

    private void drain() {
        if (draining || waiting.isEmpty()) {
            return; // draining, if a write has failed at once
        }
        draining = true;
        try {
            long now = pipeline.nanoTime();
            // Under overload, each write would leave the queue just in time to expire in the pipeline.
            long needed = now - waitingSince < OVERLOAD_NANOS ? 0 : 2 * latencyNanos;
            while (!waiting.isEmpty() && isOpen() && !delays(now)) {
                Write next = waiting.remove();
                if (next.isExpired(now, needed)) {
                    next.drop();
                } else {
                    start(next);
                }
            }
        } finally {
            urgent &= !waiting.isEmpty();
            draining = false;
        }
    }

    private void scheduleSweep() {
        if (!sweepScheduled && !waiting.isEmpty()) {
            sweepScheduled = true;
            afterSlice.execute(this::sweep);
        }
    }

    private void sweep() {
        sweepScheduled = false;
        long now = pipeline.nanoTime();
        List<Write> expired = new ArrayList<>();
        waiting.removeIf(write -> write.isExpired(now, 0) && expired.add(write));
        expired.forEach(Write::drop);
        if (delayed) {
            delayed = false;
            pipeline.delayed(SLICE_NANOS);
        }
        urgent = debtNanos > 0 && waiting.stream().anyMatch(write -> !write.canWait(now));
        drain();
        scheduleSweep();
    }
}
