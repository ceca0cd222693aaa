package io.metastore.bench.workload;

import io.metastore.bench.client.Client;
import io.metastore.bench.client.Connection;
import io.metastore.bench.figures.Figures;
import io.metastore.bench.figures.Machine;
import io.metastore.bench.server.Cluster;
import io.metastore.bench.server.Clusters;
import io.metastore.bench.server.Program;
import io.metastore.bench.server.ServerOptions;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code workload}: the load test, for users and for CI. */
@Command(
        name = "workload",
        sortOptions = false,
        description = "Loads a running etcd or MetaStore, or new servers in turn. Writes only below a new prefix, and"
                + " deletes it afterwards. Fails on any failed call, wrong response or lost event.")
public final class WorkloadCommand implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    @Parameters(
            arity = "1..*",
            paramLabel = "WORKLOAD",
            description = "W1: put and get; W2: puts; W3: mixed; W4: watches; W5: transactions; W6: compaction")
    private List<Workload> workloads = List.of();

    @Mixin
    private final ConnectionOptions endpoints = new ConnectionOptions();

    @Mixin
    private final ServerOptions servers = new ServerOptions();

    @Option(names = "--members", description = "members of each new cluster (${DEFAULT-VALUE})")
    private int members = 1;

    @Option(names = "--client", description = "grpc or jetcd (${DEFAULT-VALUE})")
    private Client.Kind client = Client.Kind.GRPC;

    @Option(names = "--workers", description = "operations in flight (default: the workload's)")
    private @Nullable Integer workers;

    @Option(names = "--ops", description = "operations per worker (default: the workload's)")
    private @Nullable Long operations;

    @Option(names = "--seconds", description = "duration of a round, instead")
    private @Nullable Double seconds;

    @Option(names = "--rate", description = "operations per second of all workers (default: no limit)")
    private double rate;

    @Option(names = "--value-bytes", description = "pad the values to this size")
    private int valueBytes = Plan.Data.DEFAULT.valueBytes();

    @Option(names = "--watchers", description = "watchers of W4 (${DEFAULT-VALUE})")
    private int watchers = Plan.Data.DEFAULT.watchers();

    @Option(names = "--shared-prefix", description = "each watcher of W4 receives every event")
    private boolean sharedPrefix;

    @Option(names = "--key-prefix", description = "the parent of each run's new prefix (${DEFAULT-VALUE})")
    private String parent = Plan.Data.DEFAULT.parent();

    @Option(names = "--compact", description = "discard the whole history of --endpoint after each run; W6 needs it")
    private boolean compacts;

    @Option(names = "--warmup-seconds", description = "unmeasured load of each workload (4, or 0 with --endpoint)")
    private @Nullable Double warmUpSeconds;

    @Option(names = "--rounds", description = "measured runs of each workload and server (${DEFAULT-VALUE})")
    private int rounds = 1;

    @Option(names = "--json", paramLabel = "FILE", description = "also write the figures of every round")
    private @Nullable Path json;

    @Override
    public Integer call() throws IOException, InterruptedException {
        Connection connection = endpoints.connection();
        checkOptions(connection != null);
        if (json != null) {
            // An unwritable file must fail the command before it measures.
            Files.newOutputStream(
                            json,
                            StandardOpenOption.CREATE,
                            Files.exists(json) ? StandardOpenOption.APPEND : StandardOpenOption.DELETE_ON_CLOSE)
                    .close();
        }
        if (connection == null) {
            try (Clusters clusters = Clusters.start(servers.programs(), members, servers.workDir)) {
                return measure(clusters.all(), Objects.requireNonNullElse(warmUpSeconds, 4.0));
            }
        }
        try (Cluster cluster = Cluster.running(connection)) {
            return measure(List.of(cluster), Objects.requireNonNullElse(warmUpSeconds, 0.0));
        }
    }

    /** Reports the completed runs even if a later one cannot start. Returns the exit code. */
    private int measure(List<Cluster> clusters, double warmUp) throws IOException, InterruptedException {
        CommandLine console = Objects.requireNonNull(spec).commandLine();
        Figures figures = new Figures();
        Comparison comparison = new Comparison(clusters, compacts, figures, console.getErr()::println);
        List<Plan> plans = workloads.stream().map(this::plan).toList();
        describe(clusters, plans, warmUp, figures.conditions());
        try {
            comparison.warmUp(plans, warmUp);
            comparison.measure(plans, rounds);
        } catch (InterruptedException | RuntimeException e) {
            figures.failures().add("the command did not complete");
            throw e;
        } finally {
            if (!figures.rounds().isEmpty()) {
                report(figures, console.getOut());
            }
        }
        return figures.failures().isEmpty() ? 0 : 1;
    }

    private void describe(List<Cluster> clusters, List<Plan> plans, double warmUp, Map<String, String> facts)
            throws IOException, InterruptedException {
        Machine.describe(facts);
        if (clusters.getFirst().isOurs()) {
            for (Program program : servers.programs()) {
                facts.put(program.name(), program.version());
            }
            facts.put("members", Integer.toString(members));
            facts.put("flags", String.join(" ", servers.programs().getFirst().arguments()));
        } else {
            facts.put(clusters.getFirst().name(), clusters.getFirst().version());
            facts.put("endpoints", clusters.getFirst().connection().members().toString());
        }
        facts.put("rounds", Integer.toString(rounds));
        facts.put("warmup-seconds", Double.toString(warmUp));
        plans.forEach(plan -> facts.put(plan.name(), plan.client() + " " + plan.pace() + " " + plan.data()));
    }

    private void report(Figures figures, PrintWriter out) throws IOException {
        workloads.stream().distinct().forEach(workload -> out.println(figures.table(workload.name())));
        figures.failures().forEach(failure -> out.println("FAILED: " + failure));
        out.flush();
        if (json != null) {
            figures.write(json);
        }
    }

    private Plan plan(Workload workload) {
        Plan.Pace usual = workload.plan().pace();
        boolean hasLimit = operations != null || seconds != null;
        Plan.Pace pace = new Plan.Pace(
                Objects.requireNonNullElse(workers, usual.workers()),
                Objects.requireNonNullElse(operations, hasLimit ? 0 : usual.operations()),
                Objects.requireNonNullElse(seconds, hasLimit ? 0 : usual.seconds()),
                rate);
        return new Plan(
                workload.name(),
                workload,
                client,
                pace,
                new Plan.Data(parent.endsWith("/") ? parent : parent + "/", valueBytes, watchers, sharedPrefix));
    }

    private void checkOptions(boolean hasEndpoint) {
        if (hasEndpoint && servers.namesAServer()) {
            throw new IllegalArgumentException("--endpoint excludes --metastore, --metastore-arg and --etcd");
        }
        if (hasEndpoint && workloads.contains(Workload.W6) && !compacts) {
            throw new IllegalArgumentException("W6 discards the history of all keys, so it needs --compact");
        }
        if (hasEndpoint && members != 1) {
            throw new IllegalArgumentException("--endpoint excludes --members; name each member in it instead");
        }
        requireRange("--members", members, 1, 7);
        requireRange("--workers", workers, 1, 100_000);
        requireRange("--ops", operations, 1, Integer.MAX_VALUE);
        requireRange("--seconds", seconds, 0.001, 86_400);
        requireRange("--rate", rate, 0, 10_000_000);
        requireRange("--value-bytes", valueBytes, 0, 10 << 20);
        requireRange("--watchers", watchers, 1, 100_000);
        requireRange("--warmup-seconds", warmUpSeconds, 0, 86_400);
        requireRange("--rounds", rounds, 1, 1_000);
        if (workloads.contains(Workload.W6) && workers != null && workers > 1) {
            throw new IllegalArgumentException("W6 takes one worker, because concurrent compactions fail each other");
        }
    }

    private static void requireRange(String option, @Nullable Number value, Number min, Number max) {
        if (value != null && !(value.doubleValue() >= min.doubleValue() && value.doubleValue() <= max.doubleValue())) {
            throw new IllegalArgumentException(option + " must be " + min + " to " + max + ", not " + value);
        }
    }
}
