package io.metastore.server.internal.replication;

import io.metastore.api.EtcdError;
import io.metastore.storage.internal.Refusal;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs rare calls that wait, such as membership changes, as blocking code. A call that waits for a failed future fails with
 * the same cause. When the member stops, its calls fail with {@code STOPPED}. Thread-safe.
 *
 * <p>A call that finds no free thread is refused. In a queue, it could wait forever behind calls that wait for it.
 */
public final class BlockingCalls {
    private static final int MAX_THREADS = 64;

    private final ExecutorService threads;

    /** A call with a result. It must wait interruptibly: with {@code get}, not {@code join}. */
    public interface Call<T> {
        @Nullable
        T call() throws InterruptedException, ExecutionException;
    }

    /** A {@link Call} without a result. */
    public interface Task {
        void run() throws InterruptedException, ExecutionException;
    }

    public BlockingCalls(ThreadFactory factory) {
        this.threads = new ThreadPoolExecutor(0, MAX_THREADS, 30, TimeUnit.SECONDS, new SynchronousQueue<>(), factory);
    }

    /** The pool, for its owner to shut down. */
    public ExecutorService threads() {
        return threads;
    }

    /** Starts the call. A refusal promises that a request had no effect, so the call must include all its effects. */
    public <T> CompletableFuture<T> call(Call<T> call) {
        try {
            return CompletableFuture.supplyAsync(() -> resultOf(call), threads);
        } catch (RejectedExecutionException rejected) {
            EtcdError error = threads.isShutdown() ? EtcdError.STOPPED : Refusal.MAINTENANCE_QUEUE.refuse();
            return CompletableFuture.failedFuture(error.exception());
        }
    }

    /** Like {@link #call}. */
    public CompletableFuture<Void> run(Task task) {
        return call(() -> {
            task.run();
            return null;
        });
    }

    private static <T> @Nullable T resultOf(Call<T> call) {
        try {
            return call.call();
        } catch (ExecutionException failure) {
            throw new CompletionException(failure.getCause());
        } catch (InterruptedException stopping) {
            throw EtcdError.STOPPED.exception();
        }
    }
}
