package io.metastore.bench.driver;

import io.metastore.bench.measure.Numbers;
import java.time.Duration;

/**
 * The concurrency and length of a run.
 *
 * @param operationsPerWorker 0 to run until the time is up
 * @param time the duration, or the timeout if the number of operations is fixed
 * @param perSecond the total rate of an open loop, or 0 for a closed loop
 */
public record Plan(int workers, long operationsPerWorker, Duration time, double perSecond) {
    private static final long MAX_OPERATIONS = 1_000_000_000;

    public Plan {
        Numbers.requireRange("workers", workers, 1, 1_000_000);
        if (operationsPerWorker < 0 || operationsPerWorker > MAX_OPERATIONS / workers) {
            throw new IllegalArgumentException("operations: %s for each of %s workers, at most %s in all"
                    .formatted(operationsPerWorker, workers, MAX_OPERATIONS));
        }
        if (time.isZero() || time.isNegative()) {
            throw new IllegalArgumentException("duration out of range, in seconds: " + time.toMillis() / 1e3);
        }
        Numbers.requireRange("the rate", perSecond, 0, 10_000_000);
    }

    /** Returns a plan for scripts that finish by themselves. Reaching the timeout is a failure. */
    public static Plan untilDone(int workers, Duration timeout) {
        return new Plan(workers, MAX_OPERATIONS / Math.max(1, workers), timeout, 0);
    }

    public boolean endsByTime() {
        return operationsPerWorker == 0;
    }

    public boolean openLoop() {
        return perSecond > 0;
    }

    /** Returns the total number of operations, or 0 if only time limits it. */
    public long operations() {
        if (endsByTime()) {
            return openLoop() ? Math.max(1, (long) (perSecond * time.toNanos() / 1e9)) : 0;
        }
        return operationsPerWorker * workers;
    }
}
