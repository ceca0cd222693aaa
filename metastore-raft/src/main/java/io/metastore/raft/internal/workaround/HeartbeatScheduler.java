package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.core.Scheduler;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/**
 * Runs the replicators' timers on the transport's event loop, where restarting one wakes no other thread. Delays of up
 * to a heartbeat interval expire on a common grid, so one wake-up serves all followers.
 */
final class HeartbeatScheduler implements Scheduler {
    private final ScheduledExecutorService loop;
    private final long intervalNanos;

    HeartbeatScheduler(ScheduledExecutorService loop, long intervalMillis) {
        this.loop = loop;
        this.intervalNanos = TimeUnit.MILLISECONDS.toNanos(intervalMillis);
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        long nanos = unit.toNanos(delay);
        if (nanos > 0 && nanos <= intervalNanos) {
            nanos = intervalNanos - Math.floorMod(System.nanoTime(), intervalNanos);
        }
        return loop.schedule(task, nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, long first, long period, TimeUnit unit) {
        return loop.scheduleAtFixedRate(task, first, period, unit);
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, long first, long delay, TimeUnit unit) {
        return loop.scheduleWithFixedDelay(task, first, delay, unit);
    }

    @Override
    public void shutdown() {
        // The transport owns the loop.
    }
}
