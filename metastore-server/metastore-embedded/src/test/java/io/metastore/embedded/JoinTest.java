package io.metastore.embedded;

import static io.metastore.embedded.Checks.assertRejected;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.client.ClusterMember;
import io.metastore.embedded.client.MemberStatus;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.testing.Ports;
import io.metastore.server.process.TcpProxy;
import java.net.URI;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Execution(ExecutionMode.CONCURRENT)
@Tag("long")
class JoinTest {
    private static final String SECRET = "s3".repeat(16);

    /** Without it, these members would join or wait instead of refusing to start. */
    private static final String NEW = "--initial-cluster-state=new";

    private final URI urlA = Ports.freeUrl();
    private final URI urlB = Ports.freeUrl();

    @TempDir
    Path directory;

    private MetaStore.Builder first() {
        return MetaStore.inMemory(directory.resolve("a")).peerSecret(SECRET).cluster("a", Map.of("a", urlA));
    }

    private MetaStore.Builder second(MetaStoreClient cluster) {
        return MetaStore.onDisk(directory.resolve("b")).peerSecret(SECRET).join("b", urlB, cluster);
    }

    @Test
    void memberWithoutPortsGrowsRestartsAndLeaves() throws Exception {
        try (MetaStore alone = MetaStore.inMemory(directory.resolve("a")).start()) {
            alone.client().put("k", "v");
        }
        try (MetaStore a = first().start()) {
            assertThat(a.client().admin().members().get(0).peerUrls()).containsExactly(urlA);
            try (MetaStore b = second(a.client()).start()) {
                assertThat(b.client().admin().members()).hasSize(2).noneMatch(ClusterMember::learner);
            }
        }
        assertFails(MetaStore.inMemory(directory.resolve("a")), "start it with cluster() or join()");
        // The first member has no quorum until the second is back.
        try (MetaStore a = first().startAsync();
                MetaStore b = second(a.client()).start()) {
            a.whenReady().get().leave();

            assertThat(a.whenTerminated()).isCompleted();
            assertThat(b.client().admin().members())
                    .extracting(ClusterMember::name)
                    .containsExactly("b");
            assertThat(b.client().compareAndSwap("k", "v", "w")).isTrue();
            assertRejected(Reason.INVALID_REQUEST, b::leave);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void completesAnInterruptedJoin(boolean startedAsLearner) {
        try (MetaStore a = first().start()) {
            long id = a.client().admin().addLearner(urlB).id();
            if (startedAsLearner) {
                MetaStore.onDisk(directory.resolve("b"))
                        .peerSecret(SECRET)
                        .cluster("b", Map.of("a", urlA, "b", urlB))
                        .flags("--initial-cluster-state=existing")
                        .start()
                        .close();
            }
            try (MetaStore b = second(a.client()).start()) {
                assertThat(b.client().admin().status())
                        .extracting(MemberStatus::memberId, MemberStatus::learner)
                        .containsExactly(id, false);
            }
        }
    }

    @Test
    void failedJoinLeavesTheClusterUnchanged() throws Exception {
        MetaStore.onDisk(directory.resolve("b")).start().close();
        try (MetaStore a = first().start()) {
            MetaStoreClient client = a.client();
            assertFails(second(client), "belongs to another cluster");
            assertFails(MetaStore.inMemory().peerSecret(SECRET).join("a", urlB, client), "already has the name a");
            assertFails(MetaStore.inMemory().peerSecret(SECRET).join("b", urlA, client), "already has the peer URL");
            assertFails(
                    MetaStore.inMemory()
                            .peerSecret(SECRET)
                            .join("b", urlB, client)
                            .listen(urlA),
                    String.valueOf(urlA.getPort()));
            assertThat(client.admin().members()).hasSize(1);

            try (MetaStore b = MetaStore.inMemory()
                    .peerSecret(SECRET)
                    .join("b", urlB, client)
                    .start()) {
                assertThat(b.client().admin().members()).hasSize(2);
            }
        }
    }

    @Test
    void newMembersDoNotFormASecondCluster() {
        try (MetaStore a = first().start()) {
            Map<String, URI> longer = Map.of("a", a.peerEndpoints().get(0), "b", urlB, "c", Ports.freeUrl());
            assertFails(
                    MetaStore.inMemory().peerSecret(SECRET).cluster("b", longer).flags(NEW),
                    urlA + "] belong to another cluster");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void removedFounderWithoutDataFoundsNoSecondClusterAndCanJoin(boolean beganWithoutPorts) throws Exception {
        if (beganWithoutPorts) {
            MetaStore.inMemory(directory.resolve("a")).start().close();
        }
        try (MetaStore a = first().start();
                MetaStore b = second(a.client()).start()) {
            a.client().put("k", "v");
            a.leave();

            assertFails(
                    MetaStore.inMemory(directory.resolve("empty"))
                            .peerSecret(SECRET)
                            .cluster("a", Map.of("a", urlA))
                            .flags(NEW),
                    "has belonged to the cluster");

            try (MetaStore again = MetaStore.inMemory(directory.resolve("empty"))
                    .peerSecret(SECRET)
                    .join("a", urlA, b.client())
                    .start()) {
                assertThat(again.client().get("k")).isPresent();
            }
        }
    }

    @Test
    void removedFounderWithoutDataJoinsWithItsUsualCode() {
        try (MetaStore a = first().start();
                MetaStore b = second(a.client()).start()) {
            b.client().put("k", "v");
            a.leave();

            try (MetaStore again = MetaStore.inMemory()
                    .peerSecret(SECRET)
                    .cluster("a", Map.of("a", urlA))
                    .start()) {
                assertThat(again.client().get("k")).isPresent();
            }
        }
    }

    @Test
    void joinedMemberReplacesItself() {
        URI urlC = Ports.freeUrl();
        try (MetaStore a = first().start();
                MetaStore b = second(a.client()).start()) {
            b.client().put("k", "v");
            MetaStore.inMemory()
                    .peerSecret(SECRET)
                    .join("c", urlC, a.client())
                    .start()
                    .close();

            try (MetaStore c = MetaStore.inMemory()
                    .peerSecret(SECRET)
                    .join("c", urlC, a.client())
                    .start()) {
                assertThat(c.client().get("k")).isPresent();
                assertThat(c.client().admin().members()).hasSize(3);
            }
        }
    }

    @Test
    void slowPeerOfAnotherClusterIsNotMistakenForAStoppedOne() throws Exception {
        try (MetaStore a = first().start();
                TcpProxy slow = new TcpProxy(a.peerEndpoints().get(0))) {
            slow.muteNext();
            Map<String, URI> longer = Map.of("a", URI.create("http://" + slow.endpoint()), "b", urlB);
            assertFails(
                    MetaStore.inMemory().peerSecret(SECRET).cluster("b", longer).flags(NEW),
                    "belong to another cluster");
        }
    }

    private static void assertFails(MetaStore.Builder builder, String message) {
        assertThatThrownBy(builder::start).isInstanceOf(StartupException.class).hasMessageContaining(message);
    }

    @Test
    void closingAnUnreachableMemberUndoesItsJoin() {
        try (MetaStore a = first().start()) {
            MetaStore.inMemory()
                    .peerSecret(SECRET)
                    .join("b", urlB, a.client())
                    .flags("--listen-peer-urls=" + Ports.freeUrl())
                    .startAsync()
                    .close();
            assertThat(a.client().admin().members()).hasSize(1);
        }
    }

    @Test
    void memberWithALostDirectoryStartsAsAVoterAndReportsItsRemoval() throws Exception {
        Map<String, URI> peers = Map.of("a", urlA, "b", urlB, "c", Ports.freeUrl());
        Function<String, MetaStore.Builder> member = name -> MetaStore.inMemory()
                .peerSecret(SECRET)
                .cluster(name, peers)
                .flags("--initial-cluster-state=auto", "--strict-reconfig-check=false");
        try (MetaStore a = member.apply("a").startAsync();
                MetaStore b = member.apply("b").startAsync()) {
            member.apply("c").start().close();
            b.whenReady().get();
            a.whenReady().get().client().put("k", "v");

            try (MetaStore c = member.apply("c").start()) {
                assertThat(c.client().compareAndSwap("k", "v", "w")).isTrue();

                a.client().admin().remove(c.client().admin().status().memberId());
                assertThatThrownBy(c.whenTerminated()::get).hasCauseInstanceOf(MemberRemovedException.class);
            }
        }
    }
}
