package io.metastore.bench.driver;

import org.jspecify.annotations.Nullable;

/** Generates the operations of one worker. Runs in the client's serial context. */
@FunctionalInterface
public interface Script {
    /**
     * Returns the first call of the next operation, or null if the worker is done.
     *
     * @param number counts the worker's operations in this run, from 0
     * @param startNanos the time at which the operation was due
     */
    @Nullable
    Call operation(long number, long startNanos);
}
