package io.metastore.bench.compare;

import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.Window;
import io.metastore.bench.load.Loads;
import io.metastore.bench.measure.Sample;
import io.metastore.bench.scenario.Goal;
import io.metastore.bench.scenario.Timing;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Measures a put load on an otherwise idle server, and during a long-running call. */
final class ConcurrentPuts {
    static final String P99_RATIO = "p99 meanwhile against before";
    private static final String FAILED = "puts failed meanwhile";
    static final Map<String, Goal> GOALS = Map.of(P99_RATIO, Goal.atMost(2), FAILED, Goal.atMost(0));

    private static final int IN_FLIGHT = 32;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    private ConcurrentPuts() {}

    static LoadResult warmUp(Loads loads, CompareOptions options) {
        return loads.put(options.warmUpWindow(IN_FLIGHT)).orThrow();
    }

    /** The call runs on another thread, and may add its own figures to the sample. */
    static void measure(Loads loads, CompareOptions options, Sample sample, Runnable call) {
        LoadResult before = loads.put(new Window(IN_FLIGHT, options.lead(Timing.LONG), options.window(Timing.LONG)))
                .orThrow();
        CompletableFuture<Void> callResult = CompletableFuture.runAsync(call, ConcurrentPuts::onThread);
        // Errors are counted, because a blocked server rejects puts.
        LoadResult meanwhile = loads.putWhile(() -> !callResult.isDone(), POLL_INTERVAL, IN_FLIGHT);
        try {
            callResult.join();
        } catch (CompletionException e) {
            throw new IllegalStateException(String.valueOf(e.getMessage()), e);
        }
        sample.put("puts/s before", before.perSecond());
        sample.put("puts/s meanwhile", meanwhile.perSecond());
        putP99(sample, before, meanwhile);
        sample.put("longest put before, ms", before.latency().maxMicros() / 1e3);
        sample.put("longest put meanwhile, ms", meanwhile.latency().maxMicros() / 1e3);
        sample.put(
                "longest time without a successful put, ms",
                meanwhile.more().get(LoadResult.LONGEST_STALL) instanceof Number millis ? millis.doubleValue() : 0);
        sample.put(FAILED, (double) meanwhile.errors());
    }

    static void putP99(Sample sample, LoadResult before, LoadResult meanwhile) {
        sample.put("p99 of puts before, ms", before.latency().p99Micros() / 1e3);
        sample.put("p99 of puts meanwhile, ms", meanwhile.latency().p99Micros() / 1e3);
        sample.put(P99_RATIO, meanwhile.latency().p99Micros() / before.latency().p99Micros());
    }

    private static void onThread(Runnable task) {
        Thread thread = new Thread(task, "long-call");
        thread.setDaemon(true);
        thread.start();
    }
}
