package io.metastore.internal.concurrent;

import com.google.common.collect.Maps;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/** Operations that {@link CompletableFuture} lacks. */
public final class Completions {
    private Completions() {}

    /** Starts a call for each target without waiting. The results have the order of the targets. */
    public static <T, R> CompletableFuture<Map<T, R>> callAll(
            Collection<T> targets, Function<T, CompletableFuture<R>> call) {
        Map<T, CompletableFuture<R>> calls = new LinkedHashMap<>();
        targets.forEach(target -> calls.put(target, call.apply(target)));
        return CompletableFuture.allOf(calls.values().toArray(CompletableFuture[]::new))
                .thenApply(done -> Maps.transformValues(calls, CompletableFuture::join));
    }

    /**
     * Like {@link CompletableFuture#orTimeout}, whose thread belongs to the common pool and also runs the application's
     * callbacks. Times out at once if the timer has stopped.
     */
    public static <T> CompletableFuture<T> orTimeout(
            CompletableFuture<T> future, Duration timeout, ScheduledExecutorService timer) {
        Runnable expire = () -> future.completeExceptionally(new TimeoutException());
        try {
            Future<?> expiry = timer.schedule(expire, timeout.toNanos(), TimeUnit.NANOSECONDS);
            var _ = future.whenComplete((_, _) -> expiry.cancel(false));
        } catch (RejectedExecutionException stopped) {
            expire.run();
        }
        return future;
    }

    /** Removes the wrapper in which a dependent stage receives a failure. */
    public static Throwable causeOf(Throwable failure) {
        Throwable cause = failure.getCause();
        return failure instanceof CompletionException && cause != null ? cause : failure;
    }
}
