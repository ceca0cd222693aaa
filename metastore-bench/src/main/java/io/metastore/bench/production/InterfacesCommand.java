package io.metastore.bench.production;

import static io.metastore.bench.measure.Numbers.requireRange;

import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.measure.Samples;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code interfaces}: the throughput of the calls beside plain puts and gets, and a member's peak memory under them. */
@Command(
        name = "interfaces",
        description =
                "Measures the JSON API, probes, leases, locks, large values and bulk calls on one member without TLS,"
                        + " alternating with etcd. Prints Markdown tables of throughput and peak memory. Needs Go.",
        mixinStandardHelpOptions = true)
public final class InterfacesCommand extends RoundsCommand {
    /** These groups store a few megabytes at most, so the memory that they need is the server's own. */
    private static final List<String> SMALL_GROUPS = List.of("gateway", "probes", "coordination");

    public static final List<String> GROUPS = List.of("gateway", "probes", "coordination", "large-values", "bulk");

    @Option(names = "--groups", split = ",", description = "groups of rows, each on a new member (${DEFAULT-VALUE})")
    private List<String> groups = new ArrayList<>(GROUPS);

    @Option(
            names = "--millis",
            description = "duration of each row's warm-up, and of its measurement (${DEFAULT-VALUE})")
    private int millis = 3000;

    @Option(
            names = "--max-rss-mib",
            description =
                    "fail if MetaStore's peak RSS exceeds this in gateway, probes or coordination (default: no limit)")
    private int maxRssMib = Integer.MAX_VALUE;

    @Override
    void checkOptions() {
        requirePorts(2);
        requireRange("--millis", millis, 1, 60_000);
        requireRange("--max-rss-mib", maxRssMib, 1, Integer.MAX_VALUE);
        if (groups.isEmpty() || !GROUPS.containsAll(groups)) {
            throw new IllegalArgumentException("--groups must be among " + GROUPS + ", not " + groups);
        }
    }

    @Override
    List<String> conditions() {
        return List.of("each row: " + millis + " ms of warm-up, then " + millis + " ms measured");
    }

    @Override
    List<String> roundArguments(ServerProgram program) {
        return driverArguments(program, "--groups=" + String.join(",", groups));
    }

    @Override
    List<String> violations(Samples samples) {
        List<String> violations = new ArrayList<>();
        for (String group : SMALL_GROUPS) {
            double peak = samples.spread(ProductionTable.METASTORE, group + "-peak-rss-mib")
                    .median();
            if (peak > maxRssMib) {
                violations.add(
                        "FAILED: " + group + ": a peak RSS of " + Numbers.text(peak) + " MiB exceeds " + maxRssMib);
            }
        }
        return violations;
    }
}
