package io.metastore.bench.smoke;

import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.measure.ProcessUsage;
import io.metastore.bench.runner.JitWarmUp;
import io.metastore.bench.runner.Rounds;
import io.metastore.bench.runner.ServerUnderTest;
import io.metastore.bench.scenario.WorkloadScenario;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The smoke test's throughput check. It fails only if MetaStore stays below half of etcd's throughput three times in a
 * row, which indicates a defect, because the usual ratio is well above 1.
 */
final class RateCheck {
    private static final List<String> WORKLOADS = List.of(
            "single --operation=put --workers=50 --conns=4 --keys=1000 --value-bytes=256 --seconds=1",
            "single --operation=get --workers=50 --conns=4 --keys=1000 --value-bytes=256 --seconds=1",
            "single --operation=txn --workers=50 --conns=4 --value-bytes=256 --seconds=1",
            "W4 --watchers=100 --workers=20 --ops=20 --shared-prefix");

    private static final double MIN_RATIO = 0.5;
    private static final int ATTEMPTS = 3;
    private static final Duration WARM_UP_LIMIT = Duration.ofSeconds(4);

    private final Rounds<ServerUnderTest> rounds;
    private int round;

    RateCheck(ServerUnderTest etcd, ServerUnderTest ours) {
        this.rounds = Rounds.ofRunning(List.of(etcd, ours), Duration.ZERO);
    }

    /** Adds one test case for each workload. */
    void run(TestReport outcome, PrintWriter out) {
        for (String workload : WORKLOADS) {
            String failure;
            try {
                failure = failure(() -> ratio(workload, out));
            } catch (IllegalStateException e) {
                failure = String.valueOf(e.getMessage());
            }
            outcome.add("beside etcd: " + workload, failure);
        }
    }

    /** Returns null as soon as one ratio is high enough. */
    static @Nullable String failure(DoubleSupplier ratio) {
        List<Double> low = new ArrayList<>();
        while (low.size() < ATTEMPTS) {
            double found = ratio.getAsDouble();
            if (found >= MIN_RATIO) {
                return null;
            }
            low.add(found);
        }
        return "the throughput ratios to etcd, %s, are all below %s".formatted(low, MIN_RATIO);
    }

    private double ratio(String workload, PrintWriter out) {
        // On a busy machine, a JVM that is still compiling can be several times slower than etcd.
        rounds.run(round, server -> JitWarmUp.run(WARM_UP_LIMIT, () -> measure(workload, server)));
        double[] rates = new double[2];
        rounds.run(round++, server -> {
            rates[rounds.servers().indexOf(server)] = measure(workload, server).perSecond();
        });
        double ratio = rates[1] / rates[0];
        out.println(String.format(Locale.ROOT, "%s: %.2f of etcd's throughput", workload, ratio));
        out.flush();
        return ratio;
    }

    private static LoadResult measure(String workload, ServerUnderTest server) {
        return WorkloadScenario.of(workload)
                .run(server.endpoint(), server.pid(), "--strict")
                .orThrow()
                .summary(ProcessUsage.Memory.UNKNOWN);
    }
}
