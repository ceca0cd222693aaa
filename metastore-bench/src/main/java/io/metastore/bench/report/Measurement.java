package io.metastore.bench.report;

import io.metastore.bench.figures.Figures;
import io.metastore.bench.figures.Machine;
import io.metastore.bench.figures.Spread;
import io.metastore.bench.jmh.Alternation;
import io.metastore.bench.server.Cluster;
import io.metastore.bench.server.Clusters;
import io.metastore.bench.server.Program;
import io.metastore.bench.workload.Comparison;
import io.metastore.bench.workload.Plan;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.openjdk.jmh.runner.RunnerException;

/** Takes all figures of a report. */
final class Measurement {
    private static final int FSYNC_PROBES = 200;

    private final Profile profile;
    private final List<Program> programs;
    private final Path workDir;
    private final Consumer<String> progress;
    private final Figures figures = new Figures();
    private final long startNanos = System.nanoTime();

    Measurement(Profile profile, List<Program> programs, Path workDir, Consumer<String> progress) {
        this.profile = profile;
        this.programs = programs;
        this.workDir = workDir;
        this.progress = progress;
    }

    Figures run(PrintStream jmhLog) throws IOException, InterruptedException, RunnerException {
        describe();
        load(1, profile.oneMember(), profile.scaling(), profile.warmUpSeconds(), step("1/4 load tests"));
        // Three JVMs share the cores, and this plan has no others to help with its warm-up.
        load(3, List.of(profile.threeMembers()), List.of(), 4 * profile.warmUpSeconds(), step("2/4 three members"));
        try (Clusters clusters = Clusters.start(programs, 1, workDir)) {
            new Comparison(clusters.all(), true, figures, step("3/4 repetitions"))
                    .measure(List.of(profile.repeated()), profile.repetitions());
        }
        Path etcd = programs.size() > 1 ? programs.getLast().executable() : null;
        new Alternation(etcd, workDir, jmhLog, step("4/4 JMH"))
                .measure(profile.jmhWarmUp(), profile.iteration(), profile.rounds(), figures);
        figures.conditions().put("minutes", Spread.text(elapsed().toSeconds() / 60.0));
        return figures;
    }

    private Duration elapsed() {
        return Duration.ofNanos(System.nanoTime() - startNanos);
    }

    private Consumer<String> step(String name) {
        return line -> progress.accept("[" + elapsed().toSeconds() + " s, step " + name + "] " + line);
    }

    /** The later plans need no warm-up of their own, and must not affect the memory that the others measure. */
    private void load(int members, List<Plan> plans, List<Plan> later, double warmUpSeconds, Consumer<String> step)
            throws IOException, InterruptedException {
        try (Clusters clusters = Clusters.start(programs, members, workDir)) {
            for (Cluster cluster : clusters.all()) {
                figures.add(
                        cluster.name(),
                        "start-" + members,
                        Map.of("rss-mib", cluster.usage().residentMib()));
            }
            Comparison comparison = new Comparison(clusters.all(), true, figures, step);
            // A fixed rate or count would warm up little.
            comparison.warmUp(
                    plans.stream()
                            .map(plan -> plan.with(plan.pace().atRate(0).forSeconds(warmUpSeconds)))
                            .toList(),
                    warmUpSeconds);
            comparison.measure(plans, profile.rounds());
            comparison.measure(later, profile.rounds());
        }
    }

    private void describe() throws IOException {
        Map<String, String> facts = figures.conditions();
        Machine.describe(facts);
        facts.put("jmh-commit", Alternation.commit());
        facts.put("profile", profile.name());
        facts.put("rounds", Integer.toString(profile.rounds()));
        facts.put("jmh-seconds", Double.toString(profile.iteration().toMillis() / 1000.0));
        facts.put("fsync-ms", Spread.text(fsyncMillis()));
        facts.put("flags", String.join(" ", programs.getFirst().arguments()));
        facts.put("start-up-cache", Boolean.toString(hasStartUpCache(programs.getFirst())));
        for (Program program : programs) {
            facts.put(program.name(), program.version());
        }
    }

    /** Returns the median time to append 4 KiB to a file and fsync it. */
    private double fsyncMillis() throws IOException {
        List<Double> millis = new ArrayList<>();
        try (FileChannel file =
                FileChannel.open(workDir.resolve("fsync"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            while (millis.size() < FSYNC_PROBES) {
                long start = System.nanoTime();
                file.write(ByteBuffer.allocate(4096));
                file.force(false);
                millis.add((System.nanoTime() - start) / 1e6);
            }
        }
        return Spread.of(millis).median();
    }

    private static boolean hasStartUpCache(Program metastore) throws IOException {
        Path lib = metastore.executable().toRealPath().resolveSibling("../lib");
        if (!Files.isDirectory(lib)) {
            return false;
        }
        try (Stream<Path> files = Files.list(lib)) {
            return files.anyMatch(file -> file.getFileName().toString().startsWith("trained-"));
        }
    }
}
