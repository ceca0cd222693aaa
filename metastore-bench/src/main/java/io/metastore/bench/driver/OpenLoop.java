package io.metastore.bench.driver;

import java.util.ArrayDeque;

/**
 * Starts operations at a fixed rate. If all workers are busy, an operation starts late and its latency counts from the
 * time at which it was due, which avoids coordinated omission.
 */
final class OpenLoop implements Pace {
    /** The shortest timer interval. At high rates, a timer for each operation would cost more than the operation. */
    private static final long MIN_TICK_NANOS = 100_000;

    private final WorkerPool pool;
    private final double nanosPerOperation;
    private final long operations;
    private final ArrayDeque<Worker> idle = new ArrayDeque<>();
    private long startNanos;
    /** The number of operations started. */
    private long started;

    private boolean stopped;

    OpenLoop(WorkerPool pool, double operationsPerSecond, long operations) {
        this.pool = pool;
        this.nanosPerOperation = 1e9 / operationsPerSecond;
        this.operations = operations;
    }

    @Override
    public void start(long nowNanos) {
        startNanos = nowNanos;
        pool.schedule(this::tick, 0);
    }

    @Override
    public void free(Worker worker, long nowNanos) {
        if (started == operations) {
            pool.workerDone();
        } else if (due(started) - nowNanos <= 0) {
            worker.begin(due(started++));
        } else {
            idle.add(worker);
        }
    }

    private void tick() {
        if (stopped) {
            return;
        }
        long now = System.nanoTime();
        while (!idle.isEmpty() && started < operations && due(started) - now <= 0) {
            idle.remove().begin(due(started++));
        }
        pool.flush();
        if (started == operations) {
            stop();
            return;
        }
        pool.schedule(this::tick, Math.max(MIN_TICK_NANOS, due(started) - now));
    }

    private long due(long number) {
        return startNanos + (long) (number * nanosPerOperation);
    }

    @Override
    public long overdue() {
        long sinceStart = System.nanoTime() - startNanos;
        return Math.min(operations, (long) (sinceStart / nanosPerOperation)) - started;
    }

    @Override
    public void stop() {
        stopped = true;
        idle.forEach(worker -> pool.workerDone());
        idle.clear();
    }
}
