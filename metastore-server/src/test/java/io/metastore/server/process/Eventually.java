package io.metastore.server.process;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** Polls a condition until it holds or a timeout expires. */
public final class Eventually {

    private static final long PAUSE_NANOS = Duration.ofMillis(5).toNanos();
    private static final long LONGEST_PAUSE_NANOS = Duration.ofMillis(50).toNanos();

    private Eventually() {}

    /** A condition that may throw while it is not yet met. */
    @FunctionalInterface
    public interface Condition {
        boolean met() throws Exception;
    }

    /** Returns true once the condition holds, or false on timeout. An exception counts as "not yet". */
    public static boolean holds(Duration timeout, Condition condition) {
        long deadline = System.nanoTime() + timeout.toNanos();
        // Back off: a poll may be an RPC, which takes CPU from the awaited work.
        for (long pause = PAUSE_NANOS; ; pause = Math.min(LONGEST_PAUSE_NANOS, pause + pause / 8)) {
            if (met(condition)) {
                return true;
            }
            if (System.nanoTime() - deadline > 0 || Thread.currentThread().isInterrupted()) {
                return false;
            }
            LockSupport.parkNanos(Math.min(pause, deadline - System.nanoTime()));
        }
    }

    public static void await(Duration timeout, Supplier<String> description, Condition condition) {
        if (!holds(timeout, condition)) {
            throw new AssertionError("not within %s: %s".formatted(timeout, description.get()));
        }
    }

    /** Retries the call until it returns a result. Throws its last exception on timeout. */
    public static <T> T answer(Duration timeout, Callable<T> attempt) throws Exception {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (true) {
            try {
                return attempt.call();
            } catch (Exception | AssertionError e) {
                if (System.nanoTime() - deadline > 0) {
                    throw e;
                }
            }
            LockSupport.parkNanos(PAUSE_NANOS);
        }
    }

    private static boolean met(Condition condition) {
        try {
            return condition.met();
        } catch (Exception e) {
            return false;
        }
    }
}
