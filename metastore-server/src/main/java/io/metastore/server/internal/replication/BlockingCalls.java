package io.metastore.server.internal.replication;

import io.metastore.api.EtcdError;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Runs rare calls that wait, such as membership changes, as blocking code. A call that waits for a failed future fails with
 * the same cause. When the member stops, its calls fail with {@code STOPPED}. Thread-safe.
 */
public final class BlockingCalls {
    private final Executor threads;

    /** A call with a result. It must wait interruptibly: with {@code get}, not {@code join}. */
    public interface Call<T> {
        @Nullable
        T call() throws InterruptedException, ExecutionException;
    }

    /** A {@link Call} without a result. */
    public interface Task {
        void run() throws InterruptedException, ExecutionException;
    }

    /** @param threads starts a thread per call, and interrupts it when the member stops */
    public BlockingCalls(Executor threads) {
        this.threads = threads;
    }

    /** Starts the call. Nothing here limits the number of calls, so admit a request first. */
    public <T> CompletableFuture<T> call(Call<T> call) {
        try {
            return CompletableFuture.supplyAsync(() -> resultOf(call), threads);
        } catch (RejectedExecutionException stopped) {
            return CompletableFuture.failedFuture(EtcdError.STOPPED.exception());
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
