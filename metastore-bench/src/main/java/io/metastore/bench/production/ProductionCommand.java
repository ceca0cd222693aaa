package io.metastore.bench.production;

import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.measure.Markdown;
import io.metastore.bench.runner.PairedRunner;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code production}: alternates rounds of the {@link GoDriver} between etcd and MetaStore. */
@Command(
        name = "production",
        description = "Measures three members with mutual TLS through etcd's Go client, alternating with etcd."
                + " Prints raw figures to standard error and Markdown tables to standard output. Needs Go.",
        mixinStandardHelpOptions = true)
public final class ProductionCommand extends DriverCommand {
    private static final List<String> PHASES =
            List.of("idle", "load", "steady", "list", "connect", "peak", "restart", "failover");

    @Option(names = "--no-etcd", description = "measure MetaStore alone")
    private boolean noEtcd;

    @Option(names = "--rounds", defaultValue = "3", description = "new clusters per server (${DEFAULT-VALUE})")
    private int rounds;

    @Option(names = "--phases", split = ",", description = "any of ${DEFAULT-VALUE}; steady and list imply load")
    private List<String> phases = new ArrayList<>(PHASES);

    @Option(names = "--short", description = "a functional check with a tenth of the data and durations")
    private boolean shortForm;

    @Override
    int portCount() {
        return 6;
    }

    private void checkOptions() {
        if (rounds < 1) {
            throw new IllegalArgumentException("--rounds must be at least 1, not " + rounds);
        }
        if (phases.isEmpty() || !PHASES.containsAll(phases)) {
            throw new IllegalArgumentException("--phases must be among " + PHASES + ", not " + phases);
        }
        if (noEtcd && hasEtcdOption()) {
            throw new IllegalArgumentException("--etcd and --no-etcd cannot be combined");
        }
    }

    @Override
    int measure() throws IOException, InterruptedException {
        checkOptions();
        List<ServerProgram> programs = noEtcd ? List.of(metastore()) : List.of(etcd(), metastore());
        GoDriver driver = driver();
        List<String> notes = describe(programs);
        ProductionTable table = new ProductionTable();
        int exitCode = 0;
        for (int round = 0; round < rounds; round++) {
            for (ServerProgram program : PairedRunner.ordered(programs, round)) {
                String label = "round " + (round + 1) + " " + program.name();
                try {
                    driver.run(roundArguments(program), (figure, value) -> {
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
        print(Markdown.list(notes) + table.toMarkdown());
        return exitCode;
    }

    private List<String> describe(List<ServerProgram> programs) throws IOException {
        List<String> notes = prepare(programs);
        notes.add("rounds: " + rounds + "; cells are median (minimum..maximum), and ratios compare the medians");
        if (shortForm) {
            notes.add("short form: a tenth of the stated data and durations");
        }
        return notes;
    }

    private List<String> roundArguments(ServerProgram program) {
        boolean readsData = phases.contains("steady") || phases.contains("list");
        List<String> selected = PHASES.stream()
                .filter(phase -> phases.contains(phase) || (readsData && phase.equals("load")))
                .toList();
        return driverArguments(program, "-phases=" + String.join(",", selected), "-divisor=" + (shortForm ? 10 : 1));
    }
}
