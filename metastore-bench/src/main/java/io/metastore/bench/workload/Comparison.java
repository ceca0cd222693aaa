package io.metastore.bench.workload;

import io.metastore.bench.figures.Figures;
import io.metastore.bench.figures.Spread;
import io.metastore.bench.server.Cluster;
import io.metastore.bench.server.Usage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Runs plans on clusters in turn, and records their figures.
 *
 * @param compacts whether to compact a user's cluster after each run; this tool's own are always compacted
 */
public record Comparison(List<Cluster> clusters, boolean compacts, Figures figures, Consumer<String> progress) {
    /** Starts the name of a figure that holds a thread's share of the CPU time. */
    public static final String THREAD = "cpu-percent-of-";

    private static final double BURST_SECONDS = 2;
    private static final Duration IDLE_WINDOW = Duration.ofMillis(200);
    private static final int MAX_IDLE_WINDOWS = 50;
    private static final double IDLE_CORES = 0.3;

    /** Runs each plan in bursts, for at most the given time. etcd has no JIT compiler, so it gets one burst. */
    public void warmUp(List<Plan> plans, double seconds) throws InterruptedException {
        for (double done = 0; done < seconds; done += BURST_SECONDS) {
            for (Plan plan : plans) {
                Plan burst = plan.with(plan.pace().atMost(Math.min(BURST_SECONDS, seconds - done)));
                for (Cluster cluster : clusters) {
                    if (done == 0 || !cluster.name().equals(Figures.ETCD)) {
                        var _ = run("warm-up", burst, cluster);
                    }
                }
            }
        }
    }

    /** The order of the clusters reverses every round. */
    public void measure(List<Plan> plans, int rounds) throws InterruptedException {
        for (int round = 0; round < rounds; round++) {
            for (Plan plan : plans) {
                for (Cluster cluster : round % 2 == 0 ? clusters : clusters.reversed()) {
                    Map<String, Double> run = run("round " + (round + 1) + " of " + rounds, plan, cluster);
                    figures.add(cluster.name(), plan.name(), run);
                }
            }
        }
    }

    private Map<String, Double> run(String stage, Plan plan, Cluster cluster) throws InterruptedException {
        String label = plan.name() + ", " + stage + ", " + cluster.name() + ": ";
        Map<String, Double> run = new Run(plan, cluster, failure -> {
                    figures.failures().add(label + failure);
                    progress.accept(label + failure);
                })
                .execute(compacts || cluster.isOurs());
        progress.accept("%s%s operations/s, server CPU per operation in us: %s"
                .formatted(
                        label,
                        Spread.text(run.getOrDefault("per-s", Double.NaN)),
                        Spread.text(run.getOrDefault("cpu-us-per-op", Double.NaN))));
        if (cluster.isOurs()) {
            awaitIdle(cluster);
        }
        return run;
    }

    /** A server's compilations and compactions must not take the cores from the next run. */
    private static void awaitIdle(Cluster cluster) throws InterruptedException {
        Usage last = cluster.usage();
        for (int i = 0; i < MAX_IDLE_WINDOWS; i++) {
            Thread.sleep(IDLE_WINDOW);
            Usage now = cluster.usage();
            if (!(now.since(last).cores() > IDLE_CORES)) {
                return;
            }
            last = now;
        }
    }
}
