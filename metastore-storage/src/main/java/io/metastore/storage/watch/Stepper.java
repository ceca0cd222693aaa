package io.metastore.storage.watch;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/** Runs long work in short steps, so that the other tasks of a single-threaded executor get their turn. Thread-safe. */
final class Stepper {
    private final Executor executor;
    private final BooleanSupplier step;
    private final AtomicBoolean scheduled = new AtomicBoolean();

    /** @param step returns whether to run again without another {@link #schedule} */
    Stepper(Executor executor, BooleanSupplier step) {
        this.executor = executor;
        this.step = step;
    }

    void schedule() {
        if (scheduled.compareAndSet(false, true)) {
            try {
                executor.execute(this::run);
            } catch (RejectedExecutionException stopped) {
                // The member is closing.
            }
        }
    }

    private void run() {
        scheduled.set(false);
        if (step.getAsBoolean()) {
            schedule();
        }
    }
}
