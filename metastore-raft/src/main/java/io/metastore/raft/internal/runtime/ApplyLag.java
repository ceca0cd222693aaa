package io.metastore.raft.internal.runtime;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Measures for how long this member has known of a committed entry that it has not applied. A linearizable read waits
 * about that long. It compares no clocks, so the distance to the leader does not count. Thread-safe.
 */
public final class ApplyLag {
    private static final long MIN_SPACING_NANOS = 20_000_000;

    /** Samples are spaced by this fraction of the lag, so that their number grows only with its logarithm. */
    private static final int SPACING_DIVISOR = 32;

    private record Sample(long commitIndex, long nanos) {}

    private final Deque<Sample> samples = new ArrayDeque<>();
    private volatile long applied;
    private volatile long nextSampleNanos;

    public ApplyLag(long applied, long now) {
        this.applied = applied;
        this.nextSampleNanos = now;
    }

    /** Apply thread. */
    public void applied(long index) {
        if (index > applied) {
            applied = index;
        }
    }

    /** Reports the leader's commit index, which may be beyond the local log. */
    public void committed(long index, long now) {
        if (now - nextSampleNanos >= 0) {
            sample(index, now);
        }
    }

    private synchronized void sample(long index, long now) {
        nextSampleNanos = now + Math.max(MIN_SPACING_NANOS, nanos(now) / SPACING_DIVISOR);
        if (index > (samples.isEmpty() ? applied : samples.getLast().commitIndex())) {
            samples.add(new Sample(index, now));
        }
    }

    public synchronized long nanos(long now) {
        while (!samples.isEmpty() && samples.getFirst().commitIndex() <= applied) {
            samples.removeFirst();
        }
        return samples.isEmpty() ? 0 : Math.max(0, now - samples.getFirst().nanos());
    }

    synchronized int sampleCount() {
        return samples.size();
    }
}
