package io.metastore.server.internal.features.standby.source;

import com.google.common.util.concurrent.Uninterruptibles;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Cancels blocking work: once a scope has failed, all its waits throw the first failure. Interrupts cannot do this,
 * because they would close any file channel that the thread uses. Thread-safe.
 */
public final class Scope {
    public static final Duration POLL = Duration.ofMillis(50);
    private static final Duration CONDITION_POLL = Duration.ofMillis(5);

    private final Runnable guard;
    private final AtomicReference<@Nullable StandbyException> failure = new AtomicReference<>();

    /** @param guard throws {@link StandbyException} when the work must stop */
    public Scope(Runnable guard) {
        this.guard = guard;
    }

    /** A child that also fails after a time. Its failure does not affect this scope. */
    public Scope within(Duration timeout, String activity) {
        long start = System.nanoTime();
        return new Scope(() -> {
            check();
            if (System.nanoTime() - start > timeout.toNanos()) {
                throw new StandbyException("timed out after " + timeout.toMillis() + " ms while " + activity);
            }
        });
    }

    /** Returns the first failure. */
    public StandbyException fail(Throwable cause) {
        StandbyException next = StandbyException.of(cause);
        return Objects.requireNonNullElse(failure.compareAndExchange(null, next), next);
    }

    public void check() {
        StandbyException failed = failure.get();
        if (failed != null) {
            throw failed;
        }
        if (Thread.currentThread().isInterrupted()) {
            throw new StandbyException("the member is stopping");
        }
        guard.run();
    }

    public boolean isOpen() {
        try {
            check();
            return true;
        } catch (StandbyException failed) {
            return false;
        }
    }

    public <T> T await(Future<T> future) {
        while (true) {
            try {
                return future.get(POLL.toNanos(), TimeUnit.NANOSECONDS);
            } catch (TimeoutException pending) {
                check();
            } catch (InterruptedException stopping) {
                Thread.currentThread().interrupt();
                check();
            } catch (ExecutionException failed) {
                Throwable cause = Objects.requireNonNullElse(failed.getCause(), failed);
                throw cause instanceof RuntimeException unchecked ? unchecked : StandbyException.of(cause);
            }
        }
    }

    public void until(BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            sleep(CONDITION_POLL);
        }
    }

    public void sleep(Duration time) {
        long start = System.nanoTime();
        check();
        for (long left = time.toNanos(); left > 0; left = time.toNanos() - (System.nanoTime() - start)) {
            LockSupport.parkNanos(Math.min(left, POLL.toNanos()));
            check();
        }
    }

    /** Runs work under a lock, which another thread may hold for long. */
    public void locked(ReentrantLock lock, Runnable work) {
        while (!Uninterruptibles.tryLockUninterruptibly(lock, POLL.toNanos(), TimeUnit.NANOSECONDS)) {
            check();
        }
        try {
            work.run();
        } finally {
            lock.unlock();
        }
    }
}
