package io.metastore.server.process.faults;

import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Rounds on some clusters side by side, on each one after the other: while one waits for an election or the end of a fault, the
 * others go on. They share the machine and nothing else.
 */
final class FaultRun {

    private final Round round;
    private final AtomicLong nextSeed;
    private final Map<Long, FaultReport> reports = new ConcurrentSkipListMap<>();
    /** Something was found, or a round could not be brought to its end: no cluster begins another. */
    private volatile boolean over;

    /** One round on a new cluster. */
    @FunctionalInterface
    interface Round {

        /** Adds all that it does and finds to the report. */
        void run(long seed, FaultReport report);
    }

    /** The rounds have this seed and those after it. */
    FaultRun(long firstSeed, Round round) {
        this.nextSeed = new AtomicLong(firstSeed);
        this.round = round;
    }

    /** One round at least on each cluster; no further one begins when the time has passed, so many have begun, or something was found. */
    void run(int clusters, Duration time, long mostRounds) throws Exception {
        AtomicLong begun = new AtomicLong(clusters);
        long end = System.nanoTime() + time.toNanos();
        Callable<Void> oneAfterTheOther = () -> {
            do {
                runNext();
            } while (!over && System.nanoTime() - end < 0 && begun.incrementAndGet() <= mostRounds);
            return null;
        };
        ExecutorService threads = Executors.newFixedThreadPool(clusters);
        try {
            for (Future<Void> cluster : threads.invokeAll(Collections.nCopies(clusters, oneAfterTheOther))) {
                cluster.get();
            }
        } finally {
            threads.shutdownNow();
        }
    }

    /** Of all rounds together. */
    FaultReport report() {
        FaultReport all = new FaultReport();
        reports.forEach(all::add);
        return all;
    }

    private void runNext() {
        long seed = nextSeed.getAndIncrement();
        long began = System.nanoTime();
        FaultReport report = new FaultReport();
        try {
            round.run(seed, report);
        } catch (AssertionError | RuntimeException failure) {
            over = true;
            throw new AssertionError("the round of seed " + seed, failure);
        } finally {
            if (!report.violations().isEmpty()) {
                over = true;
            }
            reports.put(seed, report);
            System.out.printf(
                    "seed %d, %d s: %s%n",
                    seed, TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - began), report.summary());
        }
    }
}
