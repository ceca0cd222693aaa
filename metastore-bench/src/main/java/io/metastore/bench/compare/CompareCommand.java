package io.metastore.bench.compare;

import io.metastore.bench.cluster.Environment;
import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProgram;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code compare}: real etcd and MetaStore on this machine, in turn, as a table. */
@Command(
        name = "compare",
        description = "Starts real etcd and MetaStore, loads them in turn and prints both, with the ratio.",
        mixinStandardHelpOptions = true)
public final class CompareCommand implements Callable<Integer> {
    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    @Mixin
    private final CompareOptions options = new CompareOptions();

    private final List<RowGroup> groups = List.of(
            new StartupRows(),
            new ScenarioRows(Pairing.ETCD_AND_OURS, 1, 100_000, 256, Scenario.overHundredThousandKeys()),
            new ScenarioRows(Pairing.ETCD_AND_OURS, 1, 1_000_000, 256, List.of(Scenario.count())),
            new MemoryRows(),
            new StreamRows(),
            new ScaleRows(),
            new ScenarioRows(Pairing.ETCD_AND_OURS, 3, 100_000, 256, Scenario.ofThreeMembers()),
            new FailoverRows(),
            new LeaseExpiryRows(),
            new InstallRows(),
            new SnapshotRows(),
            new DefragRows(),
            new ScenarioRows(Pairing.OURS_AND_AUTH, 1, 100_000, 256, Scenario.putAndGet("auth", Goal.atLeast(0.9))),
            new ScenarioRows(Pairing.ETCD_AND_AUTH, 1, 100_000, 256, Scenario.putAndGet("auth-etcd", null)),
            new ScenarioRows(Pairing.OURS_AND_AUDIT, 1, 100_000, 256, Scenario.putAndGet("audit", Goal.atLeast(0.97))),
            new ScenarioRows(
                    Pairing.OURS_AND_METRICS, 1, 100_000, 256, Scenario.putAndGet("metrics", Goal.atLeast(0.97))),
            new ScenarioRows(Pairing.OURS_AND_OURS, 1, 100_000, 256, Scenario.putAndGet("control", null)),
            new ScenarioRows(Pairing.OVER_TLS, 1, 100_000, 256, Scenario.putAndGet("tls", Goal.atLeast(2))));

    @Override
    public Integer call() throws IOException {
        PrintWriter out = spec.commandLine().getOut();
        if (options.listRows) {
            groups.forEach(group -> group.ids().forEach(out::println));
            out.flush();
            return 0;
        }
        List<ServerProgram> programs;
        Set<String> chosen;
        try {
            options.check();
            chosen = chosen();
            programs = List.of(
                    ServerProgram.of("etcd", options.etcd, List.of(), options.etcdArguments),
                    ServerProgram.of("metastore", options.metastore, ServerProgram.BUILT, options.metastoreArguments));
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), String.valueOf(e.getMessage()), e);
        }
        try (ServerLauncher launcher = new ServerLauncher(options.launcher(), programs)) {
            Report report = new Report(describe(launcher));
            for (RowGroup group : groups) {
                runGroup(launcher, group, chosen, report);
                report.writeJson(options.json);
            }
            out.print(report.toMarkdown());
            out.flush();
            return report.failed() ? 1 : 0;
        }
    }

    private void runGroup(ServerLauncher launcher, RowGroup group, Set<String> chosen, Report report) {
        if (group.ids().stream().noneMatch(chosen::contains)) {
            return;
        }
        try {
            group.run(launcher, options, chosen, report);
        } catch (IllegalStateException e) {
            report.fail(String.join(", ", group.ids()), e);
        }
        launcher.stopAll();
    }

    private Map<String, Object> describe(ServerLauncher launcher) throws IOException {
        Map<String, Object> facts = Environment.describe(launcher);
        facts.put(
                "client",
                String.format(
                        Locale.ROOT,
                        "Java %s, one event loop, %d connections, closed loop, random keys and values",
                        Runtime.version(),
                        options.connections));
        facts.put(
                "windows",
                String.format(
                        Locale.ROOT,
                        "%d alternations of %.1f s after %.1f s of lead, %.1f s of warm-up; the other server %s",
                        options.alternations,
                        options.windowSeconds,
                        options.leadSeconds,
                        options.warmupSeconds,
                        options.noFreeze ? "idle" : "stopped"));
        facts.put("starts", options.starts);
        return facts;
    }

    private Set<String> chosen() {
        Set<String> ids = new LinkedHashSet<>();
        groups.forEach(group -> ids.addAll(group.ids()));
        if (options.rows.isEmpty()) {
            return ids;
        }
        Set<String> chosen = new LinkedHashSet<>();
        for (String wanted : options.rows) {
            List<String> matching = ids.stream()
                    .filter(id -> id.equals(wanted) || (!ids.contains(wanted) && id.startsWith(wanted)))
                    .toList();
            if (matching.isEmpty()) {
                throw new IllegalArgumentException("no row " + wanted + ", there are " + ids);
            }
            chosen.addAll(matching);
        }
        return chosen;
    }
}
