package io.metastore.server.internal.replication.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.util.concurrent.Futures;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthRoleAddRequest;
import io.metastore.api.rpc.DowngradeRequest;
import io.metastore.api.rpc.DowngradeRequest.DowngradeAction;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.replication.cluster.LocalCluster.LocalMember;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import io.metastore.storage.cluster.FeatureLevel;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Levels and capacities on running members. */
@Tag("long")
@Timeout(120)
class MemberProfilesTest {
    private static final Map<Flag, String> LARGE = Map.of(
            Flag.MEMORY_BUDGET,
            "268435456",
            Flag.STORAGE_ENGINE,
            "rocksdb",
            Flag.MAX_REQUEST_BYTES,
            "4194304",
            Flag.STRICT_RECONFIG_CHECK,
            "false");
    private static final Map<Flag, String> SMALL = Map.of(Flag.MEMORY_BUDGET, "67108864");
    private static final int TOO_MANY_LEASES = 11_000;

    @TempDir
    Path directory;

    @Test
    void smallMemberIsRefusedWithTheBudgetThatItNeeds() throws Exception {
        try (LocalCluster cluster = new LocalCluster(directory, 1, LARGE)) {
            LocalMember first = cluster.awaitLeader();
            grantTooManyLeases(first);
            add(cluster, "m2", false);

            String refusal =
                    catchThrowable(() -> cluster.join("m2", SMALL)).getCause().getMessage();
            assertThat(refusal).contains("too small for the cluster's 11000 leases", "raise --memory-budget to");
            first.put("the quorum does not include the refused member");

            cluster.join("m2", Map.of(Flag.MEMORY_BUDGET, refusal.substring(refusal.lastIndexOf(' ') + 1)))
                    .put("joined");
            cluster.stop(first);
            assertThatThrownBy(() -> cluster.join("m1", SMALL)).hasStackTraceContaining("too small");
            cluster.join("m1").put("restarted");
        }
    }

    @Test
    void loweredBudgetIsRefusedOnlyIfTheMemberHasMissedALargeRequest() throws Exception {
        Map<Flag, String> flags = Map.of(
                Flag.MEMORY_BUDGET, "536870912", Flag.STORAGE_ENGINE, "rocksdb", Flag.MAX_REQUEST_BYTES, "33554432");
        try (LocalCluster cluster = new LocalCluster(directory, 3, flags)) {
            LocalMember follower = cluster.awaitFollower();
            cluster.stop(follower);
            PutRequest large = Requests.put("large", new byte[7 << 20]);
            Eventually.answer(
                    LocalCluster.BOUND,
                    () -> KVGrpc.newBlockingStub(cluster.awaitLeader().channel())
                            .put(large));

            String refusal = catchThrowable(() -> cluster.join(follower.name(), SMALL))
                    .getCause()
                    .getMessage();
            assertThat(refusal).contains("too small for the cluster's requests of 8 MiB", "raise --memory-budget to");

            cluster.stop(cluster.join(
                    follower.name(), Map.of(Flag.MEMORY_BUDGET, refusal.substring(refusal.lastIndexOf(' ') + 1))));
            cluster.join(follower.name(), SMALL).put("has missed nothing large");
        }
    }

    @Test
    void smallLearnerStopsInsteadOfLimitingLeases() throws Exception {
        try (LocalCluster cluster = new LocalCluster(directory, 1, LARGE)) {
            add(cluster, "m2", true);
            LocalMember learner = cluster.join("m2", SMALL);

            grantTooManyLeases(cluster.awaitLeader());

            Eventually.await(LocalCluster.BOUND, () -> "the learner stops", () -> !cluster.failures.isEmpty());
            assertThat(cluster.failures).allMatch(failure -> failure.matches("m2: .*raise --memory-budget to.*"));
            cluster.stop(learner);
            cluster.failures.clear();
        }
    }

    @Test
    void smallVoterLimitsRequestsAndRolesOnItsPeers() throws Exception {
        try (LocalCluster cluster = new LocalCluster(directory, 1, LARGE)) {
            LocalMember large = cluster.awaitLeader();
            add(cluster, "m2", false);
            cluster.join("m2", SMALL);
            large.put("applied after the profile");
            AuthRoleAddRequest role =
                    AuthRoleAddRequest.newBuilder().setName("r".repeat(1 << 20)).build();

            assertThatThrownBy(() -> large.put("k".repeat(3 << 20)))
                    .hasMessageContaining("too large for the smallest member");
            assertThatThrownBy(() -> AuthGrpc.newBlockingStub(large.channel()).roleAdd(role))
                    .hasMessageContaining("no memory for more users");
        }
    }

    @Test
    void memberThatJoinsBesideADeadPeerHasTheClustersLevel() throws Exception {
        try (LocalCluster cluster = new LocalCluster(directory, 3, Map.of(Flag.STRICT_RECONFIG_CHECK, "false"))) {
            cluster.stop(cluster.awaitFollower());
            add(cluster, "m4", false);

            assertThat(cluster.join("m4").get("/metrics")).contains(levelMetric(FeatureLevel.supported()));
        }
    }

    @Test
    void holdNeedsASupportedLevelAndSurvivesARestartUntilItIsCanceled() throws Exception {
        try (LocalCluster cluster = new LocalCluster(directory, 2, LARGE)) {
            LocalMember leader = cluster.awaitLeader();
            LocalMember follower = cluster.awaitFollower();
            for (String target : List.of("level-5", "level-99")) {
                assertThatThrownBy(() -> downgrade(leader, DowngradeAction.ENABLE, target))
                        .hasMessageContaining("unsupported feature level");
            }
            downgrade(leader, DowngradeAction.VALIDATE, "level-6");
            assertThat(leader.get("/metrics")).contains(holdMetric(0));

            downgrade(leader, DowngradeAction.ENABLE, "level-6");
            cluster.stop(follower);
            LocalMember restarted = cluster.join(follower.name());
            assertThat(restarted.get("/metrics")).contains(holdMetric(6));

            downgrade(restarted, DowngradeAction.CANCEL, "");
            assertThat(restarted.get("/metrics")).contains(holdMetric(0));
        }
    }

    private static String holdMetric(int level) {
        return "\nmetastore_cluster_feature_level_hold " + level + "\n";
    }

    private static String levelMetric(int level) {
        return "\nmetastore_cluster_feature_level " + level + "\n";
    }

    private static void downgrade(LocalMember member, DowngradeAction action, String target) {
        MaintenanceGrpc.newBlockingStub(member.channel())
                .downgrade(DowngradeRequest.newBuilder()
                        .setAction(action)
                        .setVersion(target)
                        .build());
    }

    private static void add(LocalCluster cluster, String name, boolean learner) throws Exception {
        cluster.awaitLeader().cluster().memberAdd(Requests.addMember(cluster.newPeerUrl(name), learner));
    }

    private static void grantTooManyLeases(LocalMember member) throws Exception {
        var leases = LeaseGrpc.newFutureStub(member.channel());
        LeaseGrantRequest grant = Requests.grant(0, 3600);
        for (int granted = 0; granted < TOO_MANY_LEASES; granted += 500) {
            Futures.allAsList(Stream.generate(() -> leases.leaseGrant(grant))
                            .limit(500)
                            .toList())
                    .get();
        }
    }
}
