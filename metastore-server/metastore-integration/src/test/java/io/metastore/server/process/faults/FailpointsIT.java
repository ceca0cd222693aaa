package io.metastore.server.process.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.ProcFs;
import io.metastore.server.process.Binaries;
import io.metastore.server.process.Program;
import io.metastore.server.process.failpoints.Failpoint;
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
 * Clients see a consistent history wherever a member crashes. Runs the rounds of {@link FaultsIT}, with its options,
 * and with a kill or power cut at each {@link Failpoint} in turn. A build uses a single member and ten failpoints
 * chosen by the seed. {@code -Dfailpoints=all} uses every failpoint in each round, and
 * {@code -Dfailpoints=VOTE_WRITTEN,LOG_RESET} the named ones, both on three members. An unreached failpoint fails the
 * run.
 *
 * <p>There are no failpoints in auth, lease checkpoints or restore, and none injects an error.
 */
@Timeout(value = 10, unit = TimeUnit.HOURS)
@Tag("faults")
@Order(2)
class FailpointsIT {

    private static final int FAILPOINTS_PER_BUILD = 10;

    private static final String NAMES = System.getProperty("failpoints", "");

    /** A normal build uses one member, because three take twice as long. */
    private static final int MEMBERS = Integer.getInteger("faults.members", NAMES.isEmpty() ? 1 : 3);

    /** Low enough that a member needs a snapshot after a brief outage. */
    private static final int SNAPSHOT_COUNT = 100;

    private static final FaultSeries SERIES = new FaultSeries("failpoints", SNAPSHOT_COUNT, false);

    @Test
    void historyIsConsistentAfterACrashAtAnyFailpoint(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory)
            throws Exception {
        ProcFs.assumeMounted();
        boolean disks = Capability.DISKS.isAvailable(directory);
        Program server = Binaries.metastore().withAssertions().withJavaOption(Failpoint.javaOption(directory));

        FaultReport report =
                SERIES.run(server, MEMBERS, directory, seed -> FaultStep.atFailpoints(seed, chosen(seed), disks));

        assertThat(report.violations()).as("%s", report).isEmpty();
    }

    private static List<Failpoint> chosen(long seed) {
        if (!NAMES.isEmpty() && !NAMES.equals("all")) {
            return Stream.of(NAMES.split(",", -1)).map(Failpoint::valueOf).toList();
        }
        List<Failpoint> all = new ArrayList<>(List.of(Failpoint.values()));
        all.removeIf(failpoint -> MEMBERS == 1 && !failpoint.isReachableWithoutPeers());
        Collections.shuffle(all, new Random(seed));
        return NAMES.isEmpty() ? all.subList(0, FAILPOINTS_PER_BUILD) : all;
    }
}
