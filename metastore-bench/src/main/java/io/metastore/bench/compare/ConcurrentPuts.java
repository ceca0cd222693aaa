package io.metastore.bench.compare;

import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.Window;
import io.metastore.bench.load.Loads;
import io.metastore.bench.scenario.Timing;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/**
 * The results of a put load on an otherwise idle server, and during a long-running call.
 *
 * @param meanwhile may contain errors, because a blocked server rejects puts
 */
record ConcurrentPuts(LoadResult before, LoadResult meanwhile, LoadResult call) {
    private static final int IN_FLIGHT = 32;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    static LoadResult warmUp(Loads loads, CompareOptions options) {
        return loads.put(new Window(IN_FLIGHT, Duration.ZERO, options.warmup(Timing.LONG)))
                .orThrow();
    }

    static ConcurrentPuts measure(Loads loads, CompareOptions options, Supplier<LoadResult> call) {
        LoadResult before = loads.put(new Window(IN_FLIGHT, options.lead(Timing.LONG), options.window(Timing.LONG)))
                .orThrow();
        CompletableFuture<LoadResult> callResult = CompletableFuture.supplyAsync(call, ConcurrentPuts::onThread);
        LoadResult meanwhile = loads.putWhile(() -> !callResult.isDone(), POLL_INTERVAL, IN_FLIGHT);
        try {
            return new ConcurrentPuts(before, meanwhile, callResult.join().orThrow());
        } catch (CompletionException e) {
            throw new IllegalStateException(String.valueOf(e.getMessage()), e);
        }
    }

    private static void onThread(Runnable task) {
        Thread thread = new Thread(task, "long-call");
        thread.setDaemon(true);
        thread.start();
    }

    double p99MillisBefore() {
        return before.latency().p99Micros() / 1e3;
    }

    double p99MillisMeanwhile() {
        return meanwhile.latency().p99Micros() / 1e3;
    }

    double p99Ratio() {
        return p99MillisMeanwhile() / p99MillisBefore();
    }
}
