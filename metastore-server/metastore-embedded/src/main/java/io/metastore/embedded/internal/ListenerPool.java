package io.metastore.embedded.internal;

import io.metastore.internal.remote.CallTimer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Runs the listeners of watches, with at most one task for each watch. A few threads serve thousands of quick listeners, and
 * the pool adds threads while listeners are slow, so that they delay no others. Thread-safe.
 */
final class ListenerPool extends ThreadPoolExecutor {
    private static final int BASE_THREADS = 2;
    /** The timer starts the threads, and must stay free for renewals. */
    private static final int MAX_GROWTH = 16;

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(10);
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long SOFT_LIMIT_BYTES = Runtime.getRuntime().maxMemory() / 16;
    private static final long HARD_LIMIT_BYTES = Runtime.getRuntime().maxMemory() / 4;

    private final CallTimer timer;
    private final Map<Thread, Long> busySince = new ConcurrentHashMap<>();
    private final AtomicBoolean checking = new AtomicBoolean();
    private final AtomicLong queuedBytes = new AtomicLong();

    ListenerPool(ThreadFactory threads, CallTimer timer) {
        super(
                BASE_THREADS,
                Integer.MAX_VALUE,
                10,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                threads,
                new DiscardPolicy());
        this.timer = timer;
    }

    /** Accounts for the events that wait for listeners. */
    void addQueuedBytes(long bytes) {
        queuedBytes.addAndGet(bytes);
    }

    /** Whether slow listeners must stop queueing events. */
    boolean isScarce() {
        return queuedBytes.get() >= SOFT_LIMIT_BYTES;
    }

    boolean isFull() {
        return queuedBytes.get() >= HARD_LIMIT_BYTES;
    }

    @Override
    public void execute(Runnable task) {
        super.execute(task);
        checkLater();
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
        // Raising the core size starts threads for the queued tasks. They expire when they are idle.
        setCorePoolSize(BASE_THREADS + slow + Math.min(slow, MAX_GROWTH));
        setCorePoolSize(BASE_THREADS);
    }
}
