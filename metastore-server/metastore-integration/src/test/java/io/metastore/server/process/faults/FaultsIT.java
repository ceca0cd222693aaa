package io.metastore.server.process.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.ProcFs;
import io.metastore.server.process.Binaries;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Clients of a three-member cluster see one history under any fault. A normal build runs one short round.
 *
 * <p>{@code -Dfaults.minutes=30} runs as many rounds as fit, up to {@code -Dfaults.rounds}, each on a new cluster.
 * {@code -Dfaults.clusters=2} runs two clusters at a time. {@code -Dfaults.seed=N} sets the schedule's seed, and {@code
 * -Dfaults.kinds=KILL_ALL,DISK_FULL} restricts the faults.
 *
 * <p>{@code -Dfaults.members=5} sets the cluster size, and {@code -Dfaults.learners=1} adds a learner. {@code
 * -Dfaults.clients=5} and {@code -Dfaults.watches=3} apply per member. {@code -Dfaults.java} sets the members' JVM
 * options. {@code -Dfaults.report=file} also writes the summary to a Markdown file. The voters have different leader
 * priorities, unless {@code -Dfaults.equalPriorities} is set.
 *
 * <p>A seed repeats the schedule, but not elections or client timing. A run of a single round applies its full load
 * only as each fault begins, unless {@code -Dfaults.eased=false} is set. After a violation, the data and logs remain in
 * the directory that the run prints. Members run with assertions enabled, and a failed one aborts the JVM so that no
 * code can swallow it.
 *
 * <p>Another program that creates a mount namespace can keep a loop disk from being remounted.
 */
@Timeout(value = 10, unit = TimeUnit.HOURS)
@Tag("faults")
@Order(3)
class FaultsIT {

    private static final int SHORT_ROUND_STEPS = 12;
    private static final int SNAPSHOT_COUNT = 500;

    private static final FaultSeries SERIES =
            new FaultSeries("faults", SNAPSHOT_COUNT, !Boolean.getBoolean("faults.equalPriorities"));

    @Test
    void historyIsConsistentUnderAllFaults(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
        ProcFs.assumeMounted();
        Set<FaultKind> kinds = Capability.possible(directory);
        kinds.removeIf(kind -> !kind.fits(FaultRound.MEMBERS, FaultRound.LEARNERS));
        String names = System.getProperty("faults.kinds");
        if (names != null) {
            kinds.retainAll(
                    Stream.of(names.split(",", -1)).map(FaultKind::valueOf).toList());
        } else if (FaultSeries.TIME.isZero()) {
            kinds.removeIf(FaultKind::isSlow);
        }
        assertThat(kinds)
                .as("fault kinds available for %d members on this machine", FaultRound.MEMBERS)
                .isNotEmpty();
        int steps = Integer.getInteger("faults.steps", FaultSeries.TIME.isZero() ? SHORT_ROUND_STEPS : kinds.size());

        FaultReport report = SERIES.run(
                Binaries.metastore().withAssertions(),
                FaultRound.MEMBERS,
                directory,
                seed -> FaultStep.schedule(seed, steps, kinds));

        assertThat(report.violations()).as("%s", report).isEmpty();
    }
}
