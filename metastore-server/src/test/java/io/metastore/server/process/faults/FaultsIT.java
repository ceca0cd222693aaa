package io.metastore.server.process.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.process.Binaries;
import io.metastore.server.process.Program;
import io.metastore.server.process.history.Violation;
import io.metastore.server.process.history.Violation.Rule;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Whatever happens to three members, their clients see one history. In the build one short round; with
 * {@code -Dfaults.minutes=30} as many rounds as fit, or as {@code -Dfaults.rounds} says, each on a new cluster; with {@code -Dfaults.clusters=2} on two at a time;
 * with {@code -Dfaults.seed=N} the schedule of that seed; with {@code -Dfaults.kinds=KILL_ALL,DISK_FULL} only faults of these
 * kinds; with {@code -Dfaults.members=5} to five members. {@code -Dfaults.clients=5} and {@code -Dfaults.watches=3} are for each
 * member; {@code -Dfaults.java} has options for their JVMs. With {@code -Dfaults.report=file} the summary is also written there,
 * in Markdown.
 */
@Timeout(value = 10, unit = TimeUnit.HOURS)
class FaultsIT {

    private static final int SHORT_ROUND_STEPS = 8;
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /** What a machine that stands still can break. */
    private static final Set<Rule> OF_TIME = Set.of(Rule.MAJORITY_SERVES, Rule.SERVES_AFTER_HEALING);

    /** A build may try a failed test again. That the next schedule finds nothing does not undo what this one found. */
    private static final List<Violation> FOUND_BEFORE = new ArrayList<>();

    @Test
    void clientsSeeOneHistoryWhateverHappens(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory)
            throws Exception {
        assertThat(FOUND_BEFORE).as("found by the attempt before").isEmpty();
        Duration time = Duration.ofMinutes(Long.getLong("faults.minutes", 0));
        int clusters = Integer.getInteger("faults.clusters", 1);
        long firstSeed = Long.getLong("faults.seed", System.nanoTime() & 0xffff_ffffL);
        Program program = Binaries.metastore()
                .withFlags("--snapshot-count=500")
                .withEnvironment("METASTORE_HEAP", "160m")
                .withEnvironment("METASTORE_JAVA_OPTS", System.getProperty("faults.java", ""));
        Set<FaultKind> kinds = Means.possible(directory);
        Optional.ofNullable(System.getProperty("faults.kinds"))
                .ifPresent(names -> kinds.retainAll(
                        Stream.of(names.split(",", -1)).map(FaultKind::valueOf).toList()));
        int steps = Integer.getInteger("faults.steps", time.isZero() ? SHORT_ROUND_STEPS : kinds.size());
        FaultRun run = new FaultRun(firstSeed, (seed, report) -> {
            Path own = directory.resolve("seed-" + seed);
            System.out.printf("faults, seed %d, in %s%n", seed, own);
            List<FaultStep> schedule = FaultStep.schedule(seed, steps, kinds);
            new FaultRound(program, own, new FaultRound.Plan(seed, schedule, true, PATIENCE), report).run();
            if (report.violations().isEmpty()) {
                MemberMachines.delete(own); // a long run would fill the disk
            }
        });
        long began = System.nanoTime();
        try {
            run.run(clusters, time, Long.getLong("faults.rounds", Long.MAX_VALUE));
        } finally {
            run.report().violations().stream()
                    .filter(found -> !OF_TIME.contains(found.rule()))
                    .forEach(FOUND_BEFORE::add);
            System.out.println("faults, from seed " + firstSeed + ": " + run.report());
        }
        FaultReport report = run.report();
        String how = "On %s, on %d processors, %d minutes, seeds %d to %d, `%s`:"
                .formatted(
                        LocalDate.now(),
                        Runtime.getRuntime().availableProcessors(),
                        Duration.ofNanos(System.nanoTime() - began).toMinutes(),
                        firstSeed,
                        firstSeed + report.rounds() - 1,
                        options());
        Optional.ofNullable(System.getProperty("faults.report"))
                .ifPresent(file -> report.writeMarkdown(Path.of(file), how));

        assertThat(report.violations()).as("%s", report).isEmpty();
    }

    /** What this run was told, to be told again. */
    private static String options() {
        return System.getProperties().stringPropertyNames().stream()
                .filter(name -> name.startsWith("faults.") && !name.equals("faults.report"))
                .sorted()
                .map(name -> "-D%s=%s".formatted(name, System.getProperty(name)))
                .collect(Collectors.joining(" "));
    }
}
