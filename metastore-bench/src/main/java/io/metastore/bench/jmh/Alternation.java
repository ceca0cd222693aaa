package io.metastore.bench.jmh;

import io.metastore.bench.figures.Figures;
import io.metastore.bench.figures.Spread;
import io.metastore.server.config.Version;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.BenchmarkList;
import org.openjdk.jmh.runner.BenchmarkListEntry;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.format.OutputFormat;
import org.openjdk.jmh.runner.format.OutputFormatFactory;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;
import org.openjdk.jmh.runner.options.VerboseMode;

/**
 * Runs the benchmarks of the {@link Tables} on an embedded member and on etcd in turn, for the report.
 *
 * <p>They run in this JVM, which then warms up only once. A fork for each round would need ten times as long.
 *
 * @param log receives JMH's own output
 */
public record Alternation(@Nullable Path etcd, Path workDir, PrintStream log, Consumer<String> progress) {
    /** Returns the commit of the embedded member. */
    public static String commit() {
        return Version.commit();
    }

    /** Each trial has a new member, which warms up for half as long as it is measured. */
    public void measure(Duration warmUp, Duration iteration, int rounds, Figures figures)
            throws RunnerException, InterruptedException {
        System.setProperty(Server.DIRECTORY, workDir.toString());
        OutputFormat output = OutputFormatFactory.createFormatInstance(log, VerboseMode.NORMAL);
        List<String> benchmarks =
                BenchmarkList.defaultList().find(output, List.of(Tables.BENCHMARKS), List.of()).stream()
                        .map(BenchmarkListEntry::getUsername)
                        .toList();
        if (warmUp.isPositive()) {
            for (String benchmark : benchmarks) {
                run("warm-up", benchmark, Figures.METASTORE, warmUp, output, new Figures());
            }
        }
        List<String> servers = etcd == null ? List.of(Figures.METASTORE) : List.of(Figures.METASTORE, Figures.ETCD);
        for (int round = 0; round < rounds; round++) {
            for (String benchmark : benchmarks) {
                for (String server : round % 2 == 0 ? servers : servers.reversed()) {
                    run("round " + (round + 1) + " of " + rounds, benchmark, server, iteration, output, figures);
                }
            }
        }
    }

    private void run(String stage, String benchmark, String server, Duration time, OutputFormat output, Figures figures)
            throws RunnerException, InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        OptionsBuilder options = new OptionsBuilder();
        options.include(benchmark + "$")
                .param("server", server.equals(Figures.ETCD) ? String.valueOf(etcd) : Server.EMBEDDED)
                .forks(0)
                .warmupIterations(1)
                .warmupTime(TimeValue.milliseconds(time.toMillis() / 2))
                .measurementIterations(1)
                .measurementTime(TimeValue.milliseconds(time.toMillis()))
                .addProfiler(Cost.class)
                .shouldFailOnError(true);
        for (RunResult run : new Runner(options.build(), output).run()) {
            Tables.record(run, server, figures);
            progress.accept("%s, %s, %s: %s operations/s"
                    .formatted(
                            benchmark.replaceFirst(".*\\.jmh\\.", ""),
                            stage,
                            server,
                            Spread.text(run.getPrimaryResult().getScore())));
        }
    }
}
