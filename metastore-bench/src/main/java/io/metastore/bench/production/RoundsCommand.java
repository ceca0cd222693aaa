package io.metastore.bench.production;

import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.measure.Markdown;
import io.metastore.bench.measure.Samples;
import io.metastore.bench.runner.Rounds;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Alternates rounds of the {@link GoDriver} between etcd and MetaStore, and prints the command's tables. */
abstract class RoundsCommand extends DriverCommand {
    @Option(
            names = "--baseline",
            description = "launcher of another MetaStore build to measure too, with the same arguments")
    private @Nullable Path baseline;

    @Option(names = "--no-etcd", description = "do not measure etcd")
    private boolean noEtcd;

    @Option(names = "--rounds", description = "runs per server, each on new members (${DEFAULT-VALUE})")
    private int rounds = 3;

    @Option(names = "--json", description = "file for the figures of every round, which the plot command reads")
    private @Nullable Path json;

    /** Throws an IllegalArgumentException if an option of the subclass is invalid. */
    abstract void checkOptions();

    /** Describes the load, for the list above the tables. */
    abstract List<String> conditions();

    abstract List<String> roundArguments(ServerProgram program);

    /** Returns a message for each figure that fails the command. */
    List<String> violations(Samples samples) {
        return List.of();
    }

    @Override
    final int measure(PrintWriter out) throws IOException {
        checkRoundOptions();
        checkOptions();
        List<ServerProgram> programs = new ArrayList<>(noEtcd ? List.of(metastore()) : List.of(etcd(), metastore()));
        if (baseline != null) {
            programs.add(ServerProgram.of(
                    ProductionTable.BASELINE, baseline, List.of(), metastore().extraArguments()));
        }
        GoDriver driver = driver();
        List<String> notes = prepare(programs);
        notes.add("rounds: " + rounds + "; cells are median (minimum..maximum), and ratios compare the medians");
        notes.addAll(conditions());
        List<String> failures = new ArrayList<>();
        Samples samples = Rounds.ofPrograms(programs).measure(rounds, (program, sample) -> {
            String label = "round " + (sample.round() + 1) + " " + program.name();
            try {
                driver.run(roundArguments(program), (figure, value) -> {
                    log(label + " " + figure + " " + value);
                    sample.put(figure, value);
                });
            } catch (IOException e) {
                String failure = label + " FAILED: " + e.getMessage();
                log(failure);
                failures.add(failure.lines().findFirst().orElseThrow());
            }
        });
        failures.addAll(violations(samples));
        String tables = new ProductionTable(samples).toMarkdown(spec.name() + ".ftl");
        out.print(Markdown.list(notes) + Markdown.list(failures) + tables);
        if (json != null) {
            new ProductionRecord(notes, failures, samples).write(json);
        }
        return failures.isEmpty() ? 0 : 1;
    }

    private void checkRoundOptions() {
        if (json != null && (Files.isDirectory(json) || !Files.isDirectory(json.resolveSibling(".")))) {
            throw new IllegalArgumentException("--json must name a file in an existing directory, not " + json);
        }
        if (rounds < 1) {
            throw new IllegalArgumentException("--rounds must be at least 1, not " + rounds);
        }
        if (noEtcd && hasEtcdOption()) {
            throw new IllegalArgumentException("--etcd and --no-etcd cannot be combined");
        }
    }
}
