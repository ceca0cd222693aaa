package io.metastore.server.internal.services.grpc.auth;

import static io.metastore.server.internal.services.grpc.auth.AuthFixture.failure;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthUserAddRequest;
import io.metastore.api.rpc.AuthUserDeleteRequest;
import io.metastore.api.rpc.AuthUserListRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseLeasesRequest;
import io.metastore.api.rpc.LeaseStatus;
import io.metastore.api.rpc.LeaseTimeToLiveRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.base.auth.Passwords;
import io.metastore.server.internal.services.grpc.EmbeddedMember;
import io.metastore.server.process.Requests;
import io.metastore.server.process.TestClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests what old JWTs, empty passwords and other tenants can still reach. */
@Timeout(60)
@Tag("long")
class WithdrawnCredentialsTest {
    private static final String OLD = EtcdError.AUTH_OLD_REVISION.text();

    @TempDir
    Path directory;

    private EmbeddedMember member;
    private AuthFixture users;

    @BeforeEach
    void setUp() throws Exception {
        Files.writeString(directory.resolve("secret"), "shared");
        start();
        users.setUp().enable();
    }

    private void start() throws Exception {
        String jwt = "jwt,sign-method=HS256,priv-key=" + directory.resolve("secret");
        member = EmbeddedMember.start(
                directory.resolve("data"), StorageEngine.ROCKSDB, Map.of(Flag.BCRYPT_COST, "4", Flag.AUTH_TOKEN, jwt));
        users = new AuthFixture(member.channel());
    }

    @AfterEach
    void stop() {
        member.close();
    }

    @Test
    void jwtOutlivesOtherChangesButNotItsPasswordEvenAfterARestart() throws Exception {
        String old = users.token("root", AuthFixture.ROOT_PASSWORD);
        users.addRole("other");
        users.changePassword("alice", "other");
        assertThat(listUsers(users.as(old))).isEqualTo("OK");

        users.changePassword("root", "new");

        assertThat(listUsers(users.as(old))).endsWith(OLD);
        assertThat(failure(() -> TestClient.of(users.as(old)).grant(0, 600))).endsWith(OLD);
        String current = users.token("root", "new");
        member.close();
        start();
        assertThat(listUsers(users.as(old))).endsWith(OLD);
        assertThat(listUsers(users.as(current))).isEqualTo("OK");
    }

    @Test
    void jwtOfADeletedUserDoesNotPassToANewUserOfThatName() {
        Channel former = users.alice();
        var unused = users.auth()
                .userDelete(AuthUserDeleteRequest.newBuilder().setName("alice").build());
        assertThat(failure(() -> TestClient.of(former).grant(0, 600))).endsWith(OLD);

        users.addUser("alice", AuthFixture.ALICE_PASSWORD);
        users.grantRole("alice", "root");

        assertThat(listUsers(former)).endsWith(OLD);
        assertThat(listUsers(users.alice())).isEqualTo("OK");
    }

    @Test
    void userAddedWithAHashLogsInWithItsPasswordOnly() {
        addWithHash("bob", "secret");

        assertThat(users.token("bob", "secret")).isNotEmpty();
        assertThat(failure(() -> users.token("bob", ""))).endsWith(EtcdError.AUTH_FAILED.text());
    }

    /** Data from etcd can hold the hash of the empty password. */
    @Test
    void emptyPasswordOpensNothing() {
        addWithHash("bob", "");
        users.addUser("carol", "");

        for (String name : List.of("bob", "carol")) {
            for (String password : List.of("", "\0", "\0".repeat(72) + "x")) {
                assertThat(failure(() -> users.token(name, password))).endsWith(EtcdError.AUTH_FAILED.text());
            }
        }
    }

    @Test
    void onlyRootListsLeasesWithoutKeys() {
        Channel alice = users.alice();
        long keyless = TestClient.of(users.root()).grant(0, 600);
        long own = TestClient.of(alice).grant(0, 600);
        KVGrpc.newBlockingStub(alice).put(Requests.put("a", "", own));

        assertThat(leases(alice)).containsExactly(own);
        assertThat(leases(users.root())).containsExactlyInAnyOrder(keyless, own);
        assertThat(LeaseGrpc.newBlockingStub(alice)
                        .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder()
                                .setID(keyless)
                                .build())
                        .getGrantedTTL())
                .isEqualTo(600);
    }

    @Test
    void keyThatIsAttachedDuringACallIsNotListedToATenant() {
        var alice = LeaseGrpc.newBlockingStub(users.alice());
        var root = KVGrpc.newBlockingStub(users.root());
        long lease = TestClient.of(users.root()).grant(0, 600);
        PutRequest detach = Requests.put("private");
        CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> {
            for (int i = 0; i < 200; i++) {
                var unused =
                        root.put(i % 2 == 0 ? detach.toBuilder().setLease(lease).build() : detach);
            }
        });
        var request = Requests.timeToLive(lease, true);

        while (!writer.isDone()) {
            assertThat(failure(() -> assertThat(alice.leaseTimeToLive(request).getKeysList())
                            .isEmpty()))
                    .matches("OK|PERMISSION_DENIED.*");
        }

        writer.join();
        assertThat(alice.leaseTimeToLive(request).getGrantedTTL()).isEqualTo(600);
    }

    private void addWithHash(String name, String password) {
        String hash = new Passwords(4, Runnable::run).hash(password).join();
        var unused = users.auth()
                .userAdd(AuthUserAddRequest.newBuilder()
                        .setName(name)
                        .setHashedPassword(hash)
                        .build());
    }

    private static String listUsers(Channel caller) {
        return failure(() -> AuthGrpc.newBlockingStub(caller).userList(AuthUserListRequest.getDefaultInstance()));
    }

    private static List<Long> leases(Channel caller) {
        return LeaseGrpc.newBlockingStub(caller)
                .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
                .getLeasesList()
                .stream()
                .map(LeaseStatus::getID)
                .toList();
    }
}
