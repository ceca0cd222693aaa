package io.metastore.embedded.testing;

import static io.metastore.embedded.Checks.assertRejected;
import static io.metastore.embedded.Checks.await;
import static io.metastore.embedded.Checks.post;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.RemoteBuilder;
import io.metastore.embedded.StartupException;
import io.metastore.embedded.client.ClusterMember;
import io.metastore.embedded.client.ConnectionState;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Lease;
import io.metastore.embedded.client.Lock;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.OutcomeUnknownException;
import io.metastore.embedded.client.RemoteClient;
import io.metastore.embedded.client.Watch;
import io.metastore.embedded.client.WatchEvent;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@MetaStoreTest(members = 3, auth = true, onDisk = true)
@Tag("long")
class TestClusterTest {
    @Test
    void partitionedLeaderLosesItsLockAndCatchesUpAfterHealing(TestCluster cluster) throws Exception {
        TestMember old = cluster.leader();
        MetaStoreClient isolated = old.client();
        BlockingQueue<WatchEvent> events = new LinkedBlockingQueue<>();
        isolated.watch("k", events::add);
        Lock lock = isolated.withLockTtl(Duration.ofSeconds(3)).lock("lock");

        cluster.partition(old);

        assertThatThrownBy(() -> isolated.withTimeout(Duration.ofMillis(100)).put("other", "v"))
                .isInstanceOf(OutcomeUnknownException.class);
        assertThat(cluster.leader()).isNotEqualTo(old);
        long revision = cluster.client().put("k", "v");
        lock.whenLost().get();
        old.restart();
        assertRejected(Reason.UNAVAILABLE, () -> isolated.get("k"));
        assertThat(events).isEmpty();

        cluster.heal();
        assertThat(events.take().revision()).isEqualTo(revision);
    }

    @Test
    void dataSurvivesKillingAllMembers(TestCluster cluster) {
        cluster.client().put("k", "v");
        cluster.members().forEach(TestMember::kill);
        assertThatThrownBy(cluster::leader).hasMessageContaining("no quorum");
        assertRejected(Reason.UNAVAILABLE, () -> cluster.client().get("k"));

        cluster.members().forEach(TestMember::restart);

        assertThat(cluster.members())
                .allSatisfy(member -> assertThat(member.client().get("k")).isPresent());
    }

    @Test
    void wipeUndoesFaultsAndKeepsAuthentication(TestCluster cluster) {
        Lease lease = cluster.client().grantLease(Duration.ofHours(1));
        cluster.client().put("k", "v");
        Watch watch = cluster.client().watch("k", event -> {});
        List<TestMember> followers = cluster.followers();
        followers.get(0).stop();
        cluster.partition(followers.get(0));

        cluster.wipe();

        assertThat(cluster.followers()).hasSize(2);
        assertThat(followers.get(0).client().scan("")).isEmpty();
        assertRejected(Reason.CLOSED, watch.whenClosed()::get);
        assertRejected(
                Reason.UNAUTHENTICATED,
                () -> cluster.client().withCredentials("root", "wrong").get("k"));
        assertThatThrownBy(() -> cluster.expireLease(lease.id())).hasMessageContaining("no lease");
    }

    @Test
    @MetaStoreTest(flags = "--quota-backend-bytes=1000000")
    void wipeClearsAlarmsAndFreesTheQuota(TestCluster cluster, URI endpoint) throws Exception {
        cluster.client().put("a", new byte[600_000]);
        assertThatThrownBy(() -> cluster.client().put("b", new byte[600_000]))
                .hasFieldOrPropertyWithValue("reason", Reason.NO_SPACE);
        post(endpoint, "maintenance/alarm", "{'action':'ACTIVATE','memberID':'1','alarm':'CORRUPT'}");

        cluster.wipe();

        cluster.client().put("b", new byte[600_000]);
        assertThat(cluster.client().scan("")).extracting(KeyValue::key).containsExactly("b");
    }

    @Test
    @MetaStoreTest
    void wipeToleratesLeasesThatDisappearMeanwhile(TestCluster cluster, URI endpoint) throws Exception {
        List<Lease> leases = Stream.generate(() -> cluster.client().grantLease(Duration.ofHours(1)))
                .limit(200)
                .toList();
        CompletableFuture<Void> revoking =
                CompletableFuture.runAsync(() -> leases.subList(0, 150).forEach(Lease::close));
        leases.get(0).whenLost().get();

        cluster.wipe();

        revoking.get();
        assertThat(post(endpoint, "lease/leases", "{}")).doesNotContain("leases");
    }

    @Test
    void rejectsInvalidSettings() {
        assertThatThrownBy(() -> TestCluster.start(0)).hasMessageContaining("at least one member");
        assertThatThrownBy(() -> TestCluster.builder().flags("--name=x")).hasMessageContaining("sets --name itself");
        assertThatThrownBy(TestCluster.builder().members(3).flags("--auth-token=unknown")::start)
                .isInstanceOf(StartupException.class);
    }

    @Test
    @MetaStoreTest
    void wipeRemovesUsersAndDisablesAuthentication(TestCluster cluster, URI endpoint) throws Exception {
        post(endpoint, "auth/user/add", "{'name':'root','password':'open-sesame'}");
        post(endpoint, "auth/user/grant", "{'user':'root','role':'root'}");
        post(endpoint, "auth/enable", "{}");

        cluster.wipe();

        assertThat(post(endpoint, "auth/user/list", "{}")).doesNotContain("root");
    }

    @Test
    @MetaStoreTest(auth = true, tls = true, onDisk = true, flags = "--strict-reconfig-check=false")
    void growsAndShrinks(TestCluster cluster) {
        TestMember first = cluster.leader();
        cluster.client().put("k", "v");

        TestMember second = cluster.addMember();
        TestMember third = cluster.addMember();
        third.kill();
        cluster.removeMember(third);
        cluster.removeMember(first);
        second.restart();

        assertThat(cluster.members()).containsExactly(second);
        assertThat(cluster.client().admin().members())
                .extracting(ClusterMember::name)
                .containsExactly(second.name());
        assertThat(cluster.client().compareAndSwap("k", "v", "w")).isTrue();
        assertThatThrownBy(first::restart).hasMessageContaining("not a member");
    }

    @Test
    @MetaStoreTest(members = 3, flags = "--strict-reconfig-check=false")
    void memberThatLostItsDataIsReplaced(TestCluster cluster) {
        cluster.client().put("k", "v");
        TestMember lost = cluster.followers().get(0);
        long id = lost.client().admin().status().memberId();

        lost.loseData();
        assertThat(lost.dataDir()).doesNotExist();
        assertThatThrownBy(cluster.leader()::loseData).hasMessageContaining("never have a quorum");
        lost.restart();
        assertThat(lost.client().get("k")).isPresent();
        assertThat(lost.client().admin().members()).hasSize(3).noneMatch(member -> member.id() == id);

        lost.loseData();
        cluster.wipe();
        assertThat(cluster.followers()).hasSize(2);
    }

    @Test
    @MetaStoreTest(mutualTls = true, auth = true)
    void certificateIdentifiesAnAddedUser(TestCluster cluster) throws Exception {
        cluster.addUser("app", "password", "app/");
        assertThatThrownBy(() -> cluster.addUser("app", "other")).hasMessageContaining("exists");
        assertThatThrownBy(() -> cluster.changePassword("nobody", "other")).hasMessageContaining("added user");
        ClientCertificate app = cluster.clientCertificate("app");
        RemoteBuilder builder = MetaStore.remote(cluster.clientEndpoints()).trustedCa(cluster.certificate());

        try (RemoteClient without = builder.connect();
                RemoteClient with =
                        builder.clientCertificate(app.certificate(), app.key()).connect()) {
            with.put("app/k", "v");
            assertRejected(Reason.PERMISSION_DENIED, () -> with.put("app0", "v"));
            await(() -> without.connectionState() == ConnectionState.DISCONNECTED);
        }
    }
}
