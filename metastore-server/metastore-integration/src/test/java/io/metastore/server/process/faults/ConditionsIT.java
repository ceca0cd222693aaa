package io.metastore.server.process.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.ProcFs;
import io.metastore.server.internal.net.tls.TestCa;
import io.metastore.server.process.Binaries;
import io.metastore.server.process.Condition;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Three members with mutual TLS pass leader changes and an operator's routine under a {@link Condition}, within their
 * memory budget. By default a sample runs: the slow disk and many cores.
 * {@code -Dcondition=NAME} runs all steps, and {@code -Dconditions=all} does so under every condition. {@code
 * -Dconditions.etcd=true} runs etcd instead, as a control.
 */
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@Tag("faults")
@Order(1)
class ConditionsIT {
    private static final long SEED =
            Long.getLong("faults.seed", Long.getLong("seed", System.nanoTime() & 0xffff_ffffL));
    private static final boolean ALL = "all".equals(System.getProperty("conditions"));
    private static final boolean SAMPLE = !ALL && Condition.selected() == Condition.NONE;
    private static final List<FaultKind> ROUTINE = List.of(
            FaultKind.KILL_LEADER,
            FaultKind.TRANSFER_LEADERSHIP,
            FaultKind.ROLLING_RESTART,
            FaultKind.REPLACE_MEMBER,
            FaultKind.INSTALL_SNAPSHOT);
    private static final List<FaultKind> LEADER_CHANGES = List.of(
            FaultKind.HICCUP,
            FaultKind.LEADER_ELECTED_AGAIN,
            FaultKind.LATE_FORWARDS,
            FaultKind.CALLERS_LEAVE,
            FaultKind.PAUSE_LEADER,
            FaultKind.LEADER_ALONE);

    static List<Condition> conditions() {
        return SAMPLE ? List.of(Condition.FSYNC_400MS, Condition.CORES_128_256MIB) : Condition.requested();
    }

    private static List<FaultStep> schedule(Condition condition) {
        if (!SAMPLE) {
            List<FaultKind> all =
                    Stream.concat(ROUTINE.stream(), LEADER_CHANGES.stream()).toList();
            return FaultStep.schedule(SEED, all.size(), all);
        }
        return FaultStep.inOrder(
                SEED,
                condition == Condition.FSYNC_400MS
                        ? List.of(FaultKind.KILL_LEADER, FaultKind.OLDER_DIRECTORY)
                        : LEADER_CHANGES);
    }

    @ParameterizedTest
    @MethodSource("conditions")
    @Execution(ExecutionMode.CONCURRENT)
    void routineKeepsOneHistoryWithinTheBudget(
            Condition condition, @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) {
        ProcFs.assumeMounted();
        System.out.printf("%s, seed %d, in %s%n", condition, SEED, directory);
        long budget = condition.memoryBytes().orElse(256L << 20);
        Program server = Boolean.getBoolean("conditions.etcd")
                ? Binaries.etcd().withFlags("--snapshot-catchup-entries=10")
                : Binaries.metastore().withAssertions().withFlags("--memory-budget=" + budget);
        TestCa ca = new TestCa(directory, "cluster");
        TestCa.Issued issued = ca.issue("member");
        FaultRound.Plan plan = new FaultRound.Plan(3, SEED, schedule(condition), true, true, FaultContext.WORK_TIMEOUT);
        FaultReport report = new FaultReport();
        AtomicLong peakBytes = new AtomicLong();
        ScheduledExecutorService sampler = Executors.newSingleThreadScheduledExecutor();
        try {
            new FaultRound(server.withFlags("--snapshot-count=100"), directory, plan, report).run(member -> {
                member.under(condition).withMutualTls(ca.certificate(), issued.certificate(), issued.key());
                sampler.scheduleWithFixedDelay(
                        () -> peakBytes.accumulateAndGet(anonymousBytes(member), Math::max),
                        0,
                        100,
                        TimeUnit.MILLISECONDS);
            });
        } finally {
            sampler.shutdownNow();
        }
        System.out.printf("%s: peak anonymous memory %d MiB, %s%n", condition, peakBytes.get() >> 20, report);

        assertThat(report.violations()).as("%s", report).isEmpty();
        assertThat(peakBytes.get()).as("peak anonymous memory").isBetween(1L, budget);
    }

    private static long anonymousBytes(ProcessMember member) {
        if (!member.isAlive()) {
            return 0;
        }
        try {
            return Files.readAllLines(Path.of("/proc/" + member.pid(), "status")).stream()
                    .filter(line -> line.startsWith("RssAnon:"))
                    .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) << 10)
                    .sum();
        } catch (IOException exited) {
            return 0;
        }
    }
}
