package io.metastore.embedded.internal.calls;

import io.metastore.internal.remote.CallTimer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionHandler;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Runs listeners, with at most one task for each watch, lease or lock. A few threads serve thousands of quick listeners, and
 * the pool adds threads while listeners are slow, up to a limit, so that they delay no others. Thread-safe.
 */
final class ListenerPool extends ThreadPoolExecutor {
    private static final int BASE_THREADS = 2;
    /** More threads do not help listeners that make progress, because they usually wait for each other. */
    private static final int MAX_BUSY_THREADS = 128;
    /** The limit while every running listener is blocked. */
    private static final int MAX_THREADS = 512;
    /** The timer starts the threads, and must stay free for renewals. */
    private static final int MAX_GROWTH = 16;

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(10);
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long BLOCKED_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final CallTimer timer;
    private final Map<Thread, Long> busySince = new ConcurrentHashMap<>();
    private final AtomicBoolean checking = new AtomicBoolean();

    ListenerPool(ThreadFactory threads, CallTimer timer, RejectedExecutionHandler afterShutdown) {
        super(BASE_THREADS, MAX_THREADS, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), threads, afterShutdown);
        this.timer = timer;
    }

    @Override
    public void execute(Runnable task) {
        super.execute(task);
        checkLater();
    }

    /** The timer has stopped, so the remaining tasks get their threads now. */
    @Override
    public void shutdown() {
        setCorePoolSize(Math.min(
                MAX_THREADS, BASE_THREADS + getPoolSize() + Math.min(getQueue().size(), MAX_GROWTH)));
        super.shutdown();
    }

    @Override
    protected void beforeExecute(Thread thread, Runnable task) {
        busySince.put(thread, System.nanoTime());
    }

    @Override
    protected void afterExecute(Runnable task, @Nullable Throwable failure) {
        busySince.remove(Thread.currentThread());
    }

    private void checkLater() {
        if (!getQueue().isEmpty() && checking.compareAndSet(false, true)) {
            timer.schedule(CHECK_INTERVAL, this::resize);
        }
    }

    private void resize() {
        checking.set(false);
        checkLater();
        long now = System.nanoTime();
        int slow = (int) busySince.values().stream()
                .filter(since -> now - since > SLOW_NANOS)
                .count();
        boolean allBlocked = busySince.values().stream().allMatch(since -> now - since > BLOCKED_NANOS);
        // Raising the core size starts threads for the queued tasks. They expire when they are idle.
        int wanted = BASE_THREADS + slow + Math.min(slow, MAX_GROWTH);
        setCorePoolSize(Math.min(wanted, allBlocked ? MAX_THREADS : MAX_BUSY_THREADS));
        setCorePoolSize(BASE_THREADS);
    }
}
