package io.metastore.server.internal.features.backup.store;

import java.time.Duration;

/** The time at which one thread's storage calls last made progress. Other threads read it to tell slow from hung. */
public final class Activity {
    private static final ScopedValue<Activity> CURRENT = ScopedValue.newInstance();

    private volatile long nanos = System.nanoTime();

    /** Records that the calling thread has transferred bytes or completed a request. */
    public static void report() {
        if (CURRENT.isBound()) {
            CURRENT.get().reset();
        }
    }

    /** Returns a task whose storage calls report to this instance. */
    public Runnable track(Runnable task) {
        return () -> ScopedValue.where(CURRENT, this).run(task);
    }

    public void reset() {
        nanos = System.nanoTime();
    }

    public boolean isIdleFor(Duration time) {
        return System.nanoTime() - nanos >= time.toNanos();
    }
}
