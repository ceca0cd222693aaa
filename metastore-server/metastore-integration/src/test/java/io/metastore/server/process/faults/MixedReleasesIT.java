package io.metastore.server.process.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.ProcFs;
import io.metastore.server.process.Binaries;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Program;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Changes the leader of a cluster in which one member runs the release that {@code -Dupgrade.from} names. No write may
 * be applied twice.
 */
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@EnabledIfSystemProperty(named = "upgrade.from", matches = ".+", disabledReason = "run by .ci/rolling-upgrade")
class MixedReleasesIT {

    /** The transfers make each member the recipient of late forwards once. */
    private static final List<FaultKind> FAULTS = List.of(
            FaultKind.LATE_FORWARDS,
            FaultKind.TRANSFER_LEADERSHIP,
            FaultKind.LATE_FORWARDS,
            FaultKind.TRANSFER_LEADERSHIP,
            FaultKind.LATE_FORWARDS,
            FaultKind.PAUSE_LEADER);

    @Test
    void noWriteIsAppliedTwice(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) {
        ProcFs.assumeMounted();
        long seed = Long.getLong("seed", new Random().nextLong());
        System.out.printf("seed %d, in %s%n", seed, directory);
        Program current = Binaries.metastore().withAssertions().withEnvironment("METASTORE_HEAP", "160m");
        Program earlier =
                new Program(current.name(), List.of(System.getProperty("upgrade.from")), current.environment());
        List<FaultStep> schedule = FaultStep.inOrder(seed, FAULTS).stream()
                .map(FaultStep::atNextMember)
                .toList();
        FaultRound.Plan plan = new FaultRound.Plan(3, seed, schedule, false, true, FaultContext.WORK_TIMEOUT);
        FaultReport report = new FaultReport();

        new FaultRound(earlier, directory, plan, report)
                .run(member -> {}, cluster -> upgrade(cluster.members().subList(1, 3), current));

        System.out.println(report);
        assertThat(report.violations()).as("%s", report).isEmpty();
    }

    private static void upgrade(List<ProcessMember> members, Program current) {
        members.forEach(ProcessMember::kill);
        members.forEach(member -> member.runBy(current).launch());
        members.forEach(ProcessMember::awaitReady);
    }
}
