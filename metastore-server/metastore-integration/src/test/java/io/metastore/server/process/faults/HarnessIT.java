package io.metastore.server.process.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.server.process.Binaries;
import io.metastore.server.process.ProcessCluster;
import io.metastore.server.process.Program;
import io.metastore.server.process.history.Violation.Rule;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Validates the load, faults and checks of {@link FaultsIT} on cases with a known result. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class HarnessIT {

    private static final long SEED = 7;
    /** The old etcd's bug is a race, so it may take several rounds to appear. */
    private static final int MAX_ROUNDS = 4;

    private static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(15);
    /** Harmless faults that let the clients run for a few seconds. */
    private static final List<FaultKind> HARMLESS = List.of(FaultKind.SLOW_LEADER, FaultKind.SLOW_LEADER);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @Test
    void threeMemberEtcdClusterHasNoViolations() {
        FaultReport report = round(Binaries.etcd(), ErrorPolicy.DURING_FAULTS, 0);

        assertThat(report.operations()).isPositive();
        assertThat(report.violations()).as("%s", report).isEmpty();
    }

    /** The old etcd's progress notifications overtake events (etcd issue 15220). */
    @Test
    void detectsViolationsInAnOldEtcdCluster() {
        Program old = Binaries.oldEtcd();

        assertThat(IntStream.range(0, MAX_ROUNDS)
                        .anyMatch(number -> round(old, ErrorPolicy.ANY, number).violations().stream()
                                .anyMatch(found -> found.rule() == Rule.WATCH_PROGRESS_IS_A_BOOKMARK)))
                .as("a progress notification overtakes events")
                .isTrue();
    }

    @Test
    void aPartitionThatCutsNothingFailsTheRun() {
        FaultStep step =
                FaultStep.inOrder(SEED, List.of(FaultKind.LEADER_ALONE)).get(0);
        try (PeerNetwork network = new PeerNetwork();
                MemberMachines machines = MemberMachines.create(directory, 3, List.of(step));
                ProcessCluster cluster = new ProcessCluster(Binaries.etcd(), directory, 3)) {
            cluster.members().forEach(network::proxyOf); // unused: no member advertises its proxy
            try (ClusterLoad load = new ClusterLoad(cluster.start(), SEED, false, new Pace(false));
                    ErrorAudit errors = new ErrorAudit(ErrorPolicy.ANY, cluster.members(), load, directory)) {
                Nemesis nemesis = new Nemesis(
                        new FaultContext(cluster, load, errors), network, machines, Binaries.etcd(), directory);

                assertThatThrownBy(() -> nemesis.run(step)).hasMessageContaining("blocks traffic");
            }
        }
    }

    private FaultReport round(Program program, ErrorPolicy errors, int number) {
        FaultReport report = new FaultReport();
        FaultRound.Plan plan = new FaultRound.Plan(
                FaultRound.MEMBERS, SEED, FaultStep.inOrder(SEED, HARMLESS), true, false, RECOVERY_TIMEOUT);
        new FaultRound(program, directory.resolve("round-" + number), plan, report)
                .allowingErrors(errors)
                .run();
        System.out.println(program.name() + ": " + report);
        return report;
    }
}
