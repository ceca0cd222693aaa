package io.metastore.server.internal.replication.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.StatusRuntimeException;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.MemberPromoteRequest;
import io.metastore.server.ProcFs;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.base.metrics.EtcdMetrics;
import io.metastore.server.internal.base.metrics.MixinSeries;
import io.metastore.server.internal.base.metrics.Scrape;
import io.metastore.server.internal.base.metrics.Scrape.Family;
import io.metastore.server.internal.replication.cluster.LocalCluster.LocalMember;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Compares the peer metrics with those of a real etcd. */
@Timeout(90)
@Tag("long")
class ClusterMetricsTest {
    @TempDir
    Path directory;

    private LocalCluster cluster;

    @BeforeEach
    void start() throws Exception {
        cluster = new LocalCluster(
                directory,
                3,
                Map.of(Flag.STRICT_RECONFIG_CHECK, "false", Flag.METRICS, "extensive", Flag.SNAPSHOT_COUNT, "5"));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private static Scrape scrape(LocalMember member) throws Exception {
        return Scrape.of(member.server().clientEndpoints().get(0));
    }

    @Test
    void peerMetricsMatchEtcd() throws Exception {
        LocalMember leader = cluster.awaitLeader();
        for (int i = 0; i < 20; i++) {
            leader.put("key-" + i);
        }
        LocalMember joined = join(leader);
        LocalMember leaving = cluster.awaitFollower();
        String left = Long.toHexString(leaving.id());
        cluster.stop(leaving);

        Map<String, Family> expected = EtcdMetrics.families();
        expected.keySet().removeIf(name -> !EtcdMetrics.isAboutPeers(name));
        for (String name : EtcdMetrics.families().keySet()) {
            if (EtcdMetrics.isAbsent(name)) {
                expected.remove(name);
            }
        }
        assertEventually(() -> {
            Map<String, Family> here = new TreeMap<>(scrape(joined).families());
            here.putAll(scrape(cluster.awaitLeader()).families());
            here.keySet().removeIf(name -> !EtcdMetrics.isAboutPeers(name));
            assertThat(here).containsExactlyInAnyOrderEntriesOf(expected);
        });
        Scrape last = scrape(cluster.awaitLeader());
        String local = Long.toHexString(cluster.awaitLeader().id());
        assertThat(last.value("etcd_network_active_peers{Local=\"%s\",Remote=\"%s\"}".formatted(local, left)))
                .isZero();
        assertThat(last.value("etcd_network_known_peers{Local=\"%s\",Remote=\"%s\"}".formatted(local, local)))
                .isEqualTo(1);
        assertEventually(() -> assertThat(scrape(cluster.awaitLeader())
                        .value("etcd_network_peer_sent_failures_total{To=\"%s\"}".formatted(left)))
                .isPositive());
    }

    @Test
    void leaderCountsLearnerPromotions() throws Exception {
        LocalMember leader = cluster.awaitLeader();
        var members = ClusterGrpc.newBlockingStub(leader.channel()).withDeadlineAfter(60, TimeUnit.SECONDS);
        var unusedAdded = members.memberAdd(Requests.addMember(cluster.newPeerUrl("m4"), true));
        MemberPromoteRequest promote =
                MemberPromoteRequest.newBuilder().setID(cluster.join("m4").id()).build();

        var unusedPromoted = Eventually.answer(LocalCluster.BOUND, () -> members.memberPromote(promote));

        assertEventually(() -> assertThat(scrape(leader).value("etcd_server_learner_promote_successes"))
                .isEqualTo(1));
    }

    /** One of etcd's alerts uses this metric. */
    @Test
    void aWriteWithoutAMajorityCountsAsAFailedProposal() throws Exception {
        String failed = "etcd_server_proposals_failed_total";
        LocalMember leader = cluster.awaitLeader();
        for (LocalMember member : List.copyOf(cluster.members())) {
            if (!member.equals(leader)) {
                cluster.stop(member);
            }
        }
        double before = scrape(leader).value(failed);

        assertThatThrownBy(() -> leader.put("key")).isInstanceOf(StatusRuntimeException.class);

        assertEventually(() -> assertThat(scrape(leader).value(failed)).isGreaterThan(before));
    }

    private interface Assertion {
        void run() throws Exception;
    }

    private static void assertEventually(Assertion assertion) throws Exception {
        var unused = Eventually.answer(LocalCluster.BOUND, () -> {
            assertion.run();
            return true;
        });
    }

    /** Adds a member that must catch up from a snapshot, because the earlier log is truncated. */
    private LocalMember join(LocalMember leader) throws Exception {
        String url = cluster.newPeerUrl("m4");
        ClusterGrpc.newBlockingStub(leader.channel())
                .withDeadlineAfter(20, TimeUnit.SECONDS)
                .memberAdd(Requests.addMember(url, false));
        return cluster.join("m4");
    }

    @Test
    void dashboardAndAlertsFindTheirSeriesAtEachMember() throws Exception {
        cluster.awaitLeader().put("key");

        for (LocalMember member : cluster.members()) {
            assertEventually(() -> {
                Scrape scrape = scrape(member);
                assertThat(MixinSeries.ALL)
                        .filteredOn(series -> !ProcFs.mayLackMetric(series.name()))
                        .allMatch(series -> scrape.has(series.name(), series.labels()));
            });
        }
    }
}
