package io.metastore.embedded.recipes;

import io.metastore.embedded.client.AsyncMetaStoreClient;
import io.metastore.embedded.internal.Clients;
import io.metastore.embedded.internal.calls.ClientRuntime;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs the tasks of a recipe that must not block its own thread, on the callback pool of its client. CompletableFuture's default
 * executor would start a thread for each task on a machine with one or two cores. Thread-safe.
 */
final class RecipeThreads implements Executor {
    /** Null if the application implements the client, as with a decorator. The common pool then runs the tasks. */
    private final @Nullable ClientRuntime runtime;

    RecipeThreads(AsyncMetaStoreClient client) {
        this.runtime = Clients.runtimeOf(client);
    }

    /** Uses the calling thread once the client is closed. */
    @Override
    public void execute(Runnable task) {
        if (runtime == null) {
            ForkJoinPool.commonPool().execute(task);
        } else {
            runtime.runCallback(task);
        }
    }

    /** May discard the task once the client is closed. */
    void executeAfter(Duration delay, Runnable task) {
        if (runtime == null) {
            CompletableFuture.delayedExecutor(delay.toNanos(), TimeUnit.NANOSECONDS, this)
                    .execute(task);
        } else {
            runtime.schedule(delay, () -> execute(task));
        }
    }
}
