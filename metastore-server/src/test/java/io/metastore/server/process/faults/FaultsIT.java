package io.metastore.server.process.faults;

import static org.assertj.core.api.Assertions.assertThat;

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
 * Whatever happens to three members, their clients see one history. In the build one short round; with
 * {@code -Dfaults.minutes=30} as many rounds as fit, or as {@code -Dfaults.rounds} says, each on a new cluster; with {@code -Dfaults.clusters=2} on two at a time;
 * with {@code -Dfaults.seed=N} the schedule of that seed; with {@code -Dfaults.kinds=KILL_ALL,DISK_FULL} only faults of these
 * kinds; with {@code -Dfaults.members=5} to five members. {@code -Dfaults.clients=5} and {@code -Dfaults.watches=3} are for each
 * member; {@code -Dfaults.java} has options for their JVMs. With {@code -Dfaults.report=file} the summary is also written there,
 * in Markdown. {@code -Dfaults.learners=1} adds a learner to each cluster.
 */
@Timeout(value = 10, unit = TimeUnit.HOURS)
@Tag("faults")
@Order(3)
class FaultsIT {

    private static final int SHORT_ROUND_STEPS = 12;
    private static final int SNAPSHOT_COUNT = 500;

    private static final FaultSeries SERIES = new FaultSeries("faults", SNAPSHOT_COUNT);

    @Test
    void clientsSeeOneHistoryWhateverHappens(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory)
            throws Exception {
        Set<FaultKind> kinds = Means.possible(directory);
        kinds.removeIf(kind -> !kind.fits(FaultRound.MEMBERS, FaultRound.LEARNERS));
        String names = System.getProperty("faults.kinds");
        if (names != null) {
            kinds.retainAll(
                    Stream.of(names.split(",", -1)).map(FaultKind::valueOf).toList());
        } else if (FaultSeries.TIME.isZero()) {
            kinds.removeIf(FaultKind::isSlow);
        }
        assertThat(kinds)
                .as("kinds that %d members can meet here", FaultRound.MEMBERS)
                .isNotEmpty();
        int steps = Integer.getInteger("faults.steps", FaultSeries.TIME.isZero() ? SHORT_ROUND_STEPS : kinds.size());

        FaultReport report = SERIES.run(
                Binaries.metastore(), FaultRound.MEMBERS, directory, seed -> FaultStep.schedule(seed, steps, kinds));

        assertThat(report.violations()).as("%s", report).isEmpty();
    }
}
