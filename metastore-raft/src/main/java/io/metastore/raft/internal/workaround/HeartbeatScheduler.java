package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.core.Scheduler;
import com.alipay.sofa.jraft.util.ThreadPoolsFactory;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/**
 * Runs the replicators' timers on the transport's shared event loop, where restarting one wakes no other thread. Delays of up
 * to a heartbeat interval expire on a common grid, so one wake-up serves all followers.
 */
final class HeartbeatScheduler implements Scheduler {
    private final PatchedNode node;
    private final ScheduledExecutorService loop;
    private final long intervalNanos;

    HeartbeatScheduler(PatchedNode node, ScheduledExecutorService loop, long intervalMillis) {
        this.node = node;
        this.loop = loop;
        this.intervalNanos = TimeUnit.MILLISECONDS.toNanos(intervalMillis);
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        long nanos = unit.toNanos(delay);
        if (nanos > 0 && nanos <= intervalNanos) {
            nanos = intervalNanos - Math.floorMod(System.nanoTime(), intervalNanos);
        }
        return loop.schedule(() -> run(task), nanos, TimeUnit.NANOSECONDS);
    }

    /** The task takes its replicator's lock, for which the loop must not wait. */
    private void run(Runnable task) {
        if (node.isAnyReplicatorBusy()) {
            var _ = ThreadPoolsFactory.runInThread(node.getGroupId(), task);
        } else {
            task.run();
        }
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
