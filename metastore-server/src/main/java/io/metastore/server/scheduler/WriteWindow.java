package io.metastore.server.scheduler;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;

/**
 * Limits the work that one connection has in the Raft pipeline, where nothing can overtake. Its other writes wait here,
 * so a flood queues behind itself, and a write whose caller has left is dropped. Small, large and range writes queue apart. Confined
 * to the connection's event loop.
 */
public final class WriteWindow {
    /** The apply time that a queue may have in flight if disks and links add no latency. */
    private static final long MIN_WINDOW_NANOS = 5_000_000;

    /** The window covers this many round trips to disks and peers, so that they do not limit throughput. */
    private static final int ROUND_TRIPS = 3;

    /** Latency up to this multiple of the time spent on applying is taken for queueing, which a larger window would add to. */
    private static final int WORK_PER_APPLY = 8;

    /** This many writes fit the window whatever their size, and before the cost of their ranges is known. */
    private static final int MIN_WRITES = 4;

    private static final long LONG_APPLY_NANOS = 50_000_000;

    private static final long MAX_PAUSE_NANOS = 2_000_000_000;

    /** The member's state. */
    public interface Pipeline {
        long nanoTime();

        /** Changes whenever proposals may have been lost. */
        long epoch();

        /** The usual duration of an fsync of the log. */
        long fsyncNanos();

        /** The total time that the apply thread has worked. */
        long applyNanos(long now);

        /** The total number of applied commands. */
        long commands();
    }

    /** A write that gets exactly one call of {@link #propose} or {@link #drop}. */
    public abstract static class Write {
        private final WriteCost cost;
        private long chargedNanos;
        private long epoch;
        private long startNanos;
        private long applyNanosAtStart;

        protected Write(WriteCost cost) {
            this.cost = cost;
        }

        /** Proposes the write, and calls {@link WriteWindow#completed} then or later. */
        protected abstract void propose();

        /** Whether it is too late at this time to propose the write. */
        protected abstract boolean isExpiredAt(long nanos);

        protected abstract void drop();
    }

    private static final class Flow {
        final Queue<Write> waiting = new ArrayDeque<>();
        long inFlightNanos;
        long resumeNanos;
        boolean paused;
    }

    private final Pipeline pipeline;
    private final Executor later;
    private final Flow small = new Flow();
    private final Flow large = new Flow();
    private final Flow ranges = new Flow();
    private final List<Flow> flows = List.of(small, large, ranges);
    private long minLatencyNanos;
    private long epoch;
    private long roundTripNanos;

    /** The recent apply time of this connection's unbounded writes. */
    private long unboundedNanos = MIN_WINDOW_NANOS / MIN_WRITES;

    /** The member's count of commands if no other client has written since this one's last long apply. */
    private long commandsIfAlone;

    private boolean draining;
    private boolean sweepScheduled;

    /** @param later runs a task on the event loop after a short delay */
    public WriteWindow(Pipeline pipeline, Executor later) {
        this.pipeline = pipeline;
        this.later = later;
        this.commandsIfAlone = pipeline.commands();
    }

    public void submit(Write write) {
        checkEpoch();
        Flow flow = flowOf(write);
        if (flow.waiting.isEmpty() && isOpen(flow)) {
            start(flow, write);
        } else {
            flow.waiting.add(write);
            scheduleSweep();
        }
    }

    /** Releases the window. The apply time is negative if the write was not applied. */
    public void completed(Write write, long applyNanos) {
        Flow flow = flowOf(write);
        if (write.epoch == epoch) {
            flow.inFlightNanos -= write.chargedNanos;
        }
        if (applyNanos >= 0) {
            learn(write, applyNanos);
        }
        drain(flow);
    }

    private void learn(Write write, long applyNanos) {
        long now = pipeline.nanoTime();
        long latency = now - write.startNanos;
        long idle = Math.max(0, latency - WORK_PER_APPLY * (pipeline.applyNanos(now) - write.applyNanosAtStart));
        // The window at most doubles per round trip, so that one pause does not open it.
        roundTripNanos = Math.min(idle, roundTripNanos + write.chargedNanos / ROUND_TRIPS);

        if (!write.cost.unbounded()) {
            minLatencyNanos = minLatencyNanos == 0 ? latency : Math.min(minLatencyNanos, latency);
        }
        commandsIfAlone++;
        if (!write.cost.unbounded()) {
            return;
        }
        unboundedNanos = Math.max(applyNanos, unboundedNanos / 2);
        if (applyNanos >= LONG_APPLY_NANOS) {
            if (pipeline.commands() > commandsIfAlone) {
                // The other clients get the apply thread for as long as this one had it.
                ranges.paused = true;
                ranges.resumeNanos = now + Math.min(applyNanos, MAX_PAUSE_NANOS);
            }
            commandsIfAlone = pipeline.commands();
        }
    }

    private Flow flowOf(Write write) {
        return write.cost.isSmall() ? small : write.cost.unbounded() ? ranges : large;
    }

    private boolean isOpen(Flow flow) {
        flow.paused = flow.paused && pipeline.nanoTime() - flow.resumeNanos < 0;
        // A slow disk or link needs a larger window even while the apply thread is busy.
        long unavoidable = Math.max(minLatencyNanos / WORK_PER_APPLY, pipeline.fsyncNanos());
        return !flow.paused
                && flow.inFlightNanos < MIN_WINDOW_NANOS + Math.max(unavoidable, ROUND_TRIPS * roundTripNanos);
    }

    private void start(Flow flow, Write write) {
        write.epoch = epoch;
        write.startNanos = pipeline.nanoTime();
        write.applyNanosAtStart = pipeline.applyNanos(write.startNanos);
        write.chargedNanos = Math.max(
                Math.min(write.cost.nanos(), MIN_WINDOW_NANOS / MIN_WRITES),
                write.cost.unbounded() ? unboundedNanos : 0);
        flow.inFlightNanos += write.chargedNanos;
        write.propose();
    }

    private void drain(Flow flow) {
        if (draining) {
            return; // a write has failed at once
        }
        draining = true;
        try {
            while (!flow.waiting.isEmpty() && isOpen(flow)) {
                Write next = flow.waiting.remove();
                if (next.isExpiredAt(pipeline.nanoTime())) {
                    next.drop();
                } else {
                    start(flow, next);
                }
            }
        } finally {
            draining = false;
        }
    }

    /** Writes that were lost with a leader or link complete only by their timeout, and must not hold the window until then. */
    private void checkEpoch() {
        long current = pipeline.epoch();
        if (current != epoch) {
            epoch = current;
            flows.forEach(flow -> flow.inFlightNanos = 0);
        }
    }

    private void scheduleSweep() {
        if (!sweepScheduled && flows.stream().anyMatch(flow -> !flow.waiting.isEmpty())) {
            sweepScheduled = true;
            later.execute(this::sweep);
        }
    }

    private void sweep() {
        sweepScheduled = false;
        checkEpoch();
        long now = pipeline.nanoTime();
        for (Flow flow : flows) {
            List<Write> expired = new ArrayList<>();
            flow.waiting.removeIf(write -> write.isExpiredAt(now) && expired.add(write));
            expired.forEach(Write::drop);
            drain(flow);
        }
        scheduleSweep();
    }
}
