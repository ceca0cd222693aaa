package io.metastore.embedded.internal.calls;

import io.metastore.internal.remote.CallTimer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;

/**
 * Completes the futures of asynchronous calls. A fork-join pool adds a thread while a callback waits for another future, but not
 * while it blocks on anything else. If no callback starts for a while, the queued ones move to a pool that grows. Thread-safe.
 */
final class CallbackPool extends ForkJoinPool {
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(20);

    private final CallTimer timer;
    private final Executor overflow;
    private final AtomicBoolean checking = new AtomicBoolean();
    private final LongAdder started = new LongAdder();

    CallbackPool(String threadName, CallTimer timer, Executor overflow) {
        super(Math.max(4, Runtime.getRuntime().availableProcessors()), workers(threadName), null, true);
        this.timer = timer;
        this.overflow = overflow;
    }

    @Override
    public void execute(Runnable task) {
        super.execute(() -> {
            started.increment();
            task.run();
        });
        checkLater();
    }

    private void checkLater() {
        if (!checking.get() && checking.compareAndSet(false, true)) {
            long before = started.sum();
            timer.schedule(CHECK_INTERVAL, () -> check(before));
        }
    }

    private void check(long startedBefore) {
        checking.set(false);
        if (started.sum() == startedBefore) {
            List<ForkJoinTask<?>> stuck = new ArrayList<>();
            drainTasksTo(stuck);
            stuck.forEach(task -> overflow.execute(task::quietlyInvoke));
        }
        if (hasQueuedSubmissions() || getQueuedTaskCount() > 0) {
            checkLater();
        }
    }

    /** Unlike the default workers, these have the application's context class loader, and inherit no thread-locals. */
    private static ForkJoinWorkerThreadFactory workers(String name) {
        ClassLoader application = Thread.currentThread().getContextClassLoader();
        return pool -> {
            ForkJoinWorkerThread worker = new ForkJoinWorkerThread(null, pool, /* preserveThreadLocals= */ false) {};
            worker.setName(name);
            worker.setContextClassLoader(application);
            return worker;
        };
    }
}
