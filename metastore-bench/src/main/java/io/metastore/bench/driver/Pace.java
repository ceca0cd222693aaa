package io.metastore.bench.driver;

/** Decides when an idle worker starts its next operation. Runs in the client's serial context. */
interface Pace {
    /** Called once, before any worker is free. */
    default void start(long nowNanos) {}

    /** Starts the worker's next operation now or later, or marks the worker as done. */
    void free(Worker worker, long nowNanos);

    /** Returns the number of operations that are due but have not started. */
    default long overdue() {
        return 0;
    }

    /** Starts no more operations and marks the idle workers as done. */
    default void stop() {}
}
