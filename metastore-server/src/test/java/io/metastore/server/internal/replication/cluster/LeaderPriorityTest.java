package io.metastore.server.internal.replication.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmRequest.AlarmAction;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.MoveLeaderRequest;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.replication.cluster.LocalCluster.LocalMember;
import io.metastore.server.process.Eventually;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests leader priorities on three members. */
@Timeout(180)
@Tag("long")
class LeaderPriorityTest {
    private static final Duration BOUND = Duration.ofSeconds(60);
    private static final String HOLD = "metastore_leader_priority_hold_seconds";
    private static final String TRANSFERS = "metastore_leader_priority_transfers_total";

    private LocalCluster cluster;
    private List<LocalMember> initial;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        cluster = new LocalCluster(directory, 3, Map.of(Flag.HEARTBEAT_INTERVAL, "30", Flag.ELECTION_TIMEOUT, "300"));
        initial = List.copyOf(cluster.members());
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private LocalMember restart(LocalMember member, int priority) {
        cluster.stop(member);
        return cluster.join(member.name(), Map.of(Flag.LEADER_PRIORITY, Integer.toString(priority)));
    }

    private static void awaitLeader(LocalMember member) {
        Eventually.await(BOUND, () -> member.name() + " leads", member::leads);
    }

    private static MaintenanceGrpc.MaintenanceBlockingStub maintenance(LocalMember member) {
        return MaintenanceGrpc.newBlockingStub(member.channel()).withDeadlineAfter(10, TimeUnit.SECONDS);
    }

    private static double metric(LocalMember member, String name) {
        return member.get("/metrics")
                .lines()
                .filter(line -> line.startsWith(name + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(name.length() + 1)))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void restartedMemberTakesOverAndAnOperatorOverridesIt() {
        LocalMember preferred = restart(initial.get(0), 7);
        LocalMember other = initial.get(1);

        awaitLeader(preferred);
        assertThat(metric(preferred, "metastore_leader_priority")).isEqualTo(7);

        AtomicLong heldTerm = new AtomicLong();
        Eventually.await(BOUND, () -> "the operator's choice holds", () -> {
            if (metric(other, HOLD) == 0) {
                var unused = maintenance(cluster.awaitLeader())
                        .moveLeader(MoveLeaderRequest.newBuilder()
                                .setTargetID(other.id())
                                .build());
            }
            heldTerm.set(other.status().getRaftTerm());
            return metric(other, HOLD) > 0;
        });
        // Without the hold, it would hand over after ten of these twenty election timeouts.
        double transfers = metric(other, TRANSFERS);
        Eventually.await(
                BOUND, () -> "the hold counts down, or an election ends it", () -> metric(other, HOLD) < 580 * 0.3);
        // After an election that this member won again, a transfer is correct, and ends in a later term.
        if (metric(other, TRANSFERS) > transfers) {
            awaitLeader(preferred);
            assertThat(preferred.status().getRaftTerm()).isGreaterThan(heldTerm.get() + 1);
        }
    }

    @Test
    void memberWithAnAlarmIsPassedOverUntilItIsDisarmed() {
        AlarmRequest.Builder alarm = AlarmRequest.newBuilder()
                .setAlarm(AlarmType.NOSPACE)
                .setMemberID(initial.get(0).id());
        var unused = maintenance(initial.get(2))
                .alarm(alarm.setAction(AlarmAction.ACTIVATE).build());
        LocalMember middle = restart(initial.get(1), 1);
        cluster.stop(initial.get(0));
        awaitLeader(middle);
        LocalMember highest = cluster.join(initial.get(0).name(), Map.of(Flag.LEADER_PRIORITY, "2"));

        // Twice the waiting period.
        assertThat(Eventually.holds(Duration.ofSeconds(6), () -> metric(middle, TRANSFERS) > 0))
                .as("a transfer to the member with the alarm")
                .isFalse();

        unused = maintenance(middle)
                .alarm(alarm.setAction(AlarmAction.DEACTIVATE).build());
        awaitLeader(highest);
    }
}
