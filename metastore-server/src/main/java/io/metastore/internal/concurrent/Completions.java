package io.metastore.internal.concurrent;

import com.google.common.collect.Maps;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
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

    /** Removes the wrapper in which a dependent stage receives a failure. */
    public static Throwable causeOf(Throwable failure) {
        Throwable cause = failure.getCause();
        return failure instanceof CompletionException && cause != null ? cause : failure;
    }
}
