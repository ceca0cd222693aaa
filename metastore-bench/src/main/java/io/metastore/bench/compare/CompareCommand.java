package io.metastore.bench.compare;

import io.metastore.bench.cluster.Environment;
import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.runner.BenchCommand;
import io.metastore.bench.scenario.Scenarios;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code compare}: measures MetaStore and a baseline alternately and prints Markdown tables. */
@Command(
        name = "compare",
        description = "Measures MetaStore and etcd, or another MetaStore build, alternately. Prints the ratios"
                + " as Markdown, worst first.",
        mixinStandardHelpOptions = true)
public final class CompareCommand extends BenchCommand {
    @Mixin
    private final CompareOptions options = new CompareOptions();

    @Override
    protected int run(PrintWriter out) throws IOException {
        options.check();
        List<RowGroup> groups = groups();
        List<String> defaults = options.listRows ? List.of("*") : List.of(Scenarios.APPLICATION, Scenarios.SWEEP);
        Set<String> chosen = RowGroup.select(groups, options.rows.isEmpty() ? defaults : options.rows);
        if (options.listRows) {
            chosen.forEach(out::println);
            return 0;
        }
        List<ServerProgram> programs = List.of(
                options.baseline == null
                        ? ServerProgram.of("etcd", options.etcd, List.of(), options.etcdArguments)
                        : ServerProgram.of("baseline", options.baseline, List.of(), options.etcdArguments),
                options.servers.metastore());
        long startNanos = System.nanoTime();
        try (ServerLauncher launcher = options.launcher(programs)) {
            Map<String, Object> environment = describe(launcher);
            Report report = new Report(environment, programs.get(0).name(), chosen.size());
            report.writeJson(options.json); // Fails before the measurement if the file cannot be written.
            for (RowGroup group : groups) {
                if (group.ids().stream().anyMatch(chosen::contains)) {
                    runGroup(launcher, group, chosen, report);
                    environment.put(
                            "duration",
                            String.format(Locale.ROOT, "%.1f minutes", (System.nanoTime() - startNanos) / 60e9));
                    report.writeJson(options.json);
                }
            }
            out.print(report.toMarkdown());
            return report.failed() ? 1 : 0;
        }
    }

    private List<RowGroup> groups() {
        List<RowGroup> groups = new ArrayList<>();
        Scenarios.all(options.dataScale).forEach(suite -> groups.add(new ScenarioRows(suite).group()));
        groups.addAll(List.of(
                RowGroup.of("startup", StartRows::new, StartRows::startup),
                RowGroup.of("memory-1m", MemoryRows::new, MemoryRows::afterLoad),
                RowGroup.of("stream-1g", MemoryRows::new, MemoryRows::duringStream),
                RowGroup.of("scale-10m", ScaleRows::new, ScaleRows::run),
                RowGroup.of("three-failover", FailoverRows::new, FailoverRows::run),
                RowGroup.of("three-leases-due", ClusterEventRows::new, ClusterEventRows::expiry),
                RowGroup.of("three-install-1g", ClusterEventRows::new, ClusterEventRows::install),
                RowGroup.of("footprint/idle", FootprintRows::new, FootprintRows::idle),
                RowGroup.of("footprint/puts", FootprintRows::new, FootprintRows::puts),
                RowGroup.of("footprint/after-load", FootprintRows::new, FootprintRows::afterLoad),
                RowGroup.of("footprint/lists", FootprintRows::new, FootprintRows::lists),
                RowGroup.of("footprint/disk", FootprintRows::new, FootprintRows::disk),
                StartRows.FIRST_PUTS,
                RowGroup.of("disk-churn", ChurnRows::new, ChurnRows::run),
                RowGroup.of("snapshot-1g", MaintenanceRows::new, MaintenanceRows::snapshot),
                RowGroup.of("defrag-5g", MaintenanceRows::new, MaintenanceRows::defragment)));
        return groups;
    }

    private void runGroup(ServerLauncher launcher, RowGroup group, Set<String> chosen, Report report) {

        try {
            group.measurement().run(launcher, options, chosen, report);
        } catch (IllegalStateException e) {
            report.fail(group.ids().stream().filter(chosen::contains).collect(Collectors.joining(", ")), e);
        }
        launcher.stopAll();
    }

    private Map<String, Object> describe(ServerLauncher launcher) throws IOException {
        Map<String, Object> facts = Environment.describe(launcher);
        facts.put(
                "client",
                "Java " + Runtime.version() + ", closed loop; own client on " + options.connections
                        + " connections, jetcd on 1");
        facts.put(
                "windows",
                options.alternations + " alternations; window " + seconds(options.windowSeconds) + ", lead "
                        + seconds(options.leadSeconds) + ", warm-up " + seconds(options.warmupSeconds)
                        + "; the other server " + (options.noFreeze ? "idle" : "suspended"));
        facts.put("starts", options.starts);
        facts.put("data scale", options.dataScale);
        return facts;
    }

    private static String seconds(@Nullable Double option) {
        return option == null ? "default" : option + " s";
    }
}
