package io.metastore.bench.production;

import io.metastore.bench.cluster.Environment;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.measure.Markdown;
import io.metastore.bench.runner.PairedRunner;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code production}: alternates rounds of the {@link GoDriver} between etcd and MetaStore. */
@Command(
        name = "production",
        description = "Measures three members with mutual TLS through etcd's Go client, alternating with etcd."
                + " Prints raw figures to standard error and Markdown tables to standard output. Needs Go.",
        mixinStandardHelpOptions = true)
public final class ProductionCommand implements Callable<Integer> {
    private static final List<String> PHASES =
            List.of("idle", "load", "steady", "list", "connect", "peak", "restart", "failover");

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    @Option(names = "--etcd", description = "etcd executable (default: from PATH)")
    private @Nullable Path etcd;

    @Option(names = "--no-etcd", description = "measure MetaStore alone")
    private boolean noEtcd;

    @Option(names = "--metastore", description = "MetaStore launcher (default: this build's, or from PATH)")
    private @Nullable Path metastore;

    @Option(names = "--metastore-arg", description = "extra argument for MetaStore; repeatable")
    private List<String> metastoreArguments = new ArrayList<>();

    @Option(names = "--rounds", defaultValue = "3", description = "new clusters per server (${DEFAULT-VALUE})")
    private int rounds;

    @Option(names = "--phases", split = ",", description = "any of ${DEFAULT-VALUE}; steady and list imply load")
    private List<String> phases = new ArrayList<>(PHASES);

    @Option(names = "--short", description = "a functional check with a tenth of the data and durations")
    private boolean shortForm;

    @Option(names = "--port", defaultValue = "23800", description = "first of six loopback ports (${DEFAULT-VALUE})")
    private int port;

    @Option(
            names = "--work-dir",
            defaultValue = "metastore-bench-work",
            description = "directory for temporary server data (${DEFAULT-VALUE})")
    private Path workDir = Path.of("");

    @Option(names = "--driver", description = "a prebuilt Go driver, for a machine without Go")
    private @Nullable Path prebuiltDriver;

    @Override
    public Integer call() throws InterruptedException {
        try {
            checkOptions();
            return measure(programs(), driver());
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), String.valueOf(e.getMessage()), e);
        } catch (IOException e) {
            log("cannot prepare the benchmark: " + e);
            return 1;
        }
    }

    private void checkOptions() {
        if (rounds < 1) {
            throw new IllegalArgumentException("--rounds must be at least 1, not " + rounds);
        }
        if (port < 1 || port > 65_530) {
            throw new IllegalArgumentException("--port must be 1 to 65530, not " + port);
        }
        if (phases.isEmpty() || !PHASES.containsAll(phases)) {
            throw new IllegalArgumentException("--phases must be among " + PHASES + ", not " + phases);
        }
        if (noEtcd && etcd != null) {
            throw new IllegalArgumentException("--etcd and --no-etcd cannot be combined");
        }
    }

    private List<ServerProgram> programs() {
        ServerProgram ours =
                ServerProgram.of(ProductionTable.METASTORE, metastore, ServerProgram.BUILT, metastoreArguments);
        return noEtcd
                ? List.of(ours)
                : List.of(ServerProgram.of(ProductionTable.ETCD, etcd, List.of(), List.of()), ours);
    }

    private GoDriver driver() throws IOException, InterruptedException {
        if (prebuiltDriver != null) {
            return new GoDriver(prebuiltDriver.toAbsolutePath());
        }
        Path go = ServerProgram.find("go", List.of())
                .orElseThrow(() -> new IllegalArgumentException("no program go on PATH: install Go or set --driver"));
        log("building the Go driver");
        return GoDriver.build(go);
    }

    private int measure(List<ServerProgram> programs, GoDriver driver) throws IOException, InterruptedException {
        Files.createDirectories(workDir);
        List<String> notes = describe(programs);
        ProductionTable table = new ProductionTable();
        int exitCode = 0;
        for (int round = 0; round < rounds; round++) {
            for (ServerProgram program : PairedRunner.ordered(programs, round)) {
                String label = "round " + (round + 1) + " " + program.name();
                try {
                    driver.run(driverArguments(program), (figure, value) -> {
                        log(label + " " + figure + " " + value);
                        table.add(program.name(), figure, value);
                    });
                } catch (IOException e) {
                    String failure = label + " FAILED: " + e.getMessage();
                    log(failure);
                    notes.add(failure.lines().findFirst().orElseThrow());
                    exitCode = 1;
                }
            }
        }
        PrintWriter out = spec.commandLine().getOut();
        out.print(Markdown.list(notes) + table.toMarkdown());
        out.flush();
        return exitCode;
    }

    private List<String> describe(List<ServerProgram> programs) throws IOException {
        List<String> notes = new ArrayList<>();
        Environment.describeMachine(workDir).forEach((name, value) -> notes.add(name + ": " + value));
        for (ServerProgram program : programs) {
            String version = program.release().orElse(program.version());
            notes.add((program.name() + ": " + version + " " + String.join(" ", program.extraArguments())).strip());
        }
        notes.add("rounds: " + rounds + "; cells are median (minimum..maximum), and ratios compare the medians");
        if (shortForm) {
            notes.add("short form: a tenth of the stated data and durations");
        }
        return notes;
    }

    private List<String> driverArguments(ServerProgram program) {
        boolean readsData = phases.contains("steady") || phases.contains("list");
        List<String> selected = PHASES.stream()
                .filter(phase -> phases.contains(phase) || (readsData && phase.equals("load")))
                .toList();
        List<String> arguments = new ArrayList<>(List.of(
                "-dir=" + workDir.toAbsolutePath(),
                "-port=" + port,
                "-phases=" + String.join(",", selected),
                "-divisor=" + (shortForm ? 10 : 1),
                program.binary().toString()));
        arguments.addAll(program.extraArguments());
        return arguments;
    }

    private void log(String line) {
        PrintWriter err = spec.commandLine().getErr();
        err.println(line);
        err.flush();
    }
}
