package io.metastore.server.process.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.process.Program;
import io.metastore.server.process.failpoints.Failpoint;
import io.metastore.server.process.failpoints.WovenServer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Wherever a member ends, clients see one history: the rounds of {@link FaultsIT}, and its options, with a kill or a power cut at
 * one {@link Failpoint} after the other. In the build at ten that the seed chooses; with {@code -Dfailpoints=all} at every one in
 * each round, with {@code -Dfailpoints=VOTE_WRITTEN,LOG_RESET} at those. One that is not reached fails the run.
 */
@Timeout(value = 10, unit = TimeUnit.HOURS)
@Tag("faults")
@Order(1) // the longest begins first
class FailpointsIT {

    private static final int IN_EVERY_BUILD = 10;

    /** A member that is away for a moment needs a snapshot. */
    private static final int SNAPSHOT_COUNT = 100;

    private static final FaultSeries SERIES = new FaultSeries("failpoints", SNAPSHOT_COUNT);

    @Test
    void clientsSeeOneHistoryWhereverAMemberEnds(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory)
            throws Exception {
        boolean disks = Means.DISKS.areThere(directory);
        Program server = WovenServer.install(directory.resolve("server"));

        FaultReport report = SERIES.run(server, directory, seed -> FaultStep.atFailpoints(seed, chosen(seed), disks));

        assertThat(report.violations()).as("%s", report).isEmpty();
    }

    private static List<Failpoint> chosen(long seed) {
        String names = System.getProperty("failpoints", "");
        if (!names.isEmpty() && !names.equals("all")) {
            return Stream.of(names.split(",", -1)).map(Failpoint::valueOf).toList();
        }
        List<Failpoint> all = new ArrayList<>(List.of(Failpoint.values()));
        Collections.shuffle(all, new Random(seed));
        return names.isEmpty() ? all.subList(0, IN_EVERY_BUILD) : all;
    }
}
