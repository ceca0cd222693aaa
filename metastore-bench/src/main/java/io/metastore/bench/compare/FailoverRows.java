package io.metastore.bench.compare;

import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProcess;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.Pause;
import io.metastore.bench.driver.Window;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.measure.Spread;
import io.metastore.bench.scenario.Goal;
import io.metastore.bench.scenario.Timing;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures the write outage after the leader of three members is killed. New puts go to both followers continuously,
 * because a put that is already in flight may wait for its full timeout.
 */
record FailoverRows(ServerLauncher launcher, CompareOptions options, Report report) {
    private static final int IN_FLIGHT = 32;
    private static final int BETWEEN_PROBES_MILLIS = 50;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final KeySpace KEYS = new KeySpace("bench/key/", 10_000);
    private static final int VALUE_BYTES = 256;
    private static final Window ONE = new Window(1, Duration.ZERO, Duration.ofMillis(1));

    void run(String id) {
        Spread etcd = Spread.of(gaps(launcher.programs().get(0)));
        launcher.stopAll();
        Spread ours = Spread.of(gaps(launcher.programs().get(1)));
        report.add(new MeasureRow(id, "leader killed to next acknowledged put, s", etcd, ours, Goal.atMost(2)));
        report.add(new MeasureRow(
                id, "the longest of these, s", Spread.of(etcd.max()), Spread.of(ours.max()), Goal.atMost(5)));
    }

    private List<Double> gaps(ServerProgram program) {
        List<ServerProcess> members = new ArrayList<>(launcher.startCluster(program, 3));
        List<Double> seconds = new ArrayList<>();
        for (int i = 0; i < options.alternations; i++) {

            ServerProcess leader = launcher.leaderOf(members);
            Duration time = i == 0 ? options.warmup(Timing.LONG) : options.window(Timing.LONG);
            launcher.loads(members, List.of(leader), KEYS, VALUE_BYTES)
                    .put(new Window(IN_FLIGHT, Duration.ZERO, time))
                    .orThrow();
            members.remove(leader);
            seconds.add(gap(leader, members));
            ServerLauncher.progress(
                    String.format(Locale.ROOT, "%s had no leader for %.2f s", program.name(), seconds.get(i)));
            members.add(launcher.restart(leader));
        }
        return seconds;
    }

    private double gap(ServerProcess leader, List<ServerProcess> others) {
        AtomicLong acknowledged = new AtomicLong(Long.MAX_VALUE);
        ExecutorService probes = Executors.newCachedThreadPool();
        try {
            launcher.kill(leader);
            long killed = System.nanoTime();
            while (acknowledged.get() == Long.MAX_VALUE) {
                if (System.nanoTime() - killed > TIMEOUT.toNanos()) {
                    throw new IllegalStateException("no put within " + TIMEOUT.toSeconds() + " s without the leader");
                }
                for (ServerProcess member : others) {
                    probes.execute(() -> probe(member, acknowledged));
                }
                Pause.millis(BETWEEN_PROBES_MILLIS);
            }
            return (acknowledged.get() - killed) / 1e9;
        } finally {
            awaitTermination(probes);
        }
    }

    private void probe(ServerProcess member, AtomicLong acknowledged) {
        LoadResult put = launcher.loads(member, 1, KEYS, VALUE_BYTES).put(ONE);
        if (put.errors() == 0 && put.operations() > 0) {
            acknowledged.accumulateAndGet(System.nanoTime(), Math::min);
        }
    }

    /** Waits for the puts in flight, which would disturb the next round. */
    private static void awaitTermination(ExecutorService probes) {
        probes.shutdown();
        try {
            if (!probes.awaitTermination(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                throw new IllegalStateException("probe puts did not complete");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }
}
