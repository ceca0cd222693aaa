package io.metastore.server.internal.services.grpc.watch;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.api.WatchCancelReason;
import io.metastore.api.rpc.AuthUserDeleteRequest;
import io.metastore.api.rpc.Permission;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.services.grpc.EmbeddedMember;
import io.metastore.server.internal.services.grpc.auth.AuthFixture;
import io.metastore.server.process.Eventually;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests watch permissions, which are checked at creation and whenever users or roles change. */
@Timeout(60)
@Tag("long")
class AuthWatchTest {
    private EmbeddedMember member;
    private AuthFixture users;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        member = EmbeddedMember.start(directory, StorageEngine.MEMORY, Map.of(Flag.BCRYPT_COST, "4"));
        users = new AuthFixture(member.channel()).setUp();
    }

    @AfterEach
    void stop() {
        member.close();
    }

    @Test
    void rangeOutsideThePermissionsIsRefused() throws Exception {
        users.enable();
        WatchCall alice = WatchCall.open(users.alice());

        expectRefused(create(alice, "a", "c"), WatchCancelReason.PERMISSION_DENIED);
        expectRefused(create(alice, "a", "\0"), WatchCancelReason.PERMISSION_DENIED);
        assertThat(create(alice, "a", "b").getCanceled()).isFalse();
        assertThat(create(alice, "r", "s").getCanceled()).isFalse();
        alice.cancel();
    }

    @Test
    void missingOrInvalidTokenIsRejectedWithTheReason() throws Exception {
        users.enable();
        WatchCall anonymous = WatchCall.open(users.anonymous());
        expectRefused(create(anonymous, "a", "b"), WatchCancelReason.USER_EMPTY);
        WatchCall garbage = WatchCall.open(users.as("garbage"));
        expectRefused(create(garbage, "a", "b"), WatchCancelReason.INVALID_AUTH_TOKEN);
        anonymous.cancel();
        garbage.cancel();
    }

    @Test
    void revokedPermissionCancelsOnlyAffectedWatches() throws Exception {
        users.enable();
        WatchCall alice = WatchCall.open(users.alice());
        long lost = create(alice, "r", "s").getWatchId();
        long kept = create(alice, "a", "b").getWatchId();

        users.revoke("r", "r", "s");

        expectWithdrawn(alice.next(), lost, WatchCancelReason.PERMISSION_DENIED);
        long revision = AuthFixture.put(users.root(), "a1");
        WatchResponse event = alice.next();
        assertThat(event.getWatchId()).isEqualTo(kept);
        assertThat(event.getHeader().getRevision()).isEqualTo(revision);
        alice.cancel();
    }

    @Test
    void noEventsAreDeliveredAfterThePermissionIsRevoked() throws Exception {
        users.enable();
        WatchCall alice = WatchCall.open(users.alice());
        long watch = create(alice, "r", "s").getWatchId();
        users.revoke("r", "r", "s");
        AuthFixture.put(users.root(), "r-secret");
        users.grant("r", Permission.Type.READ, "r", "s");

        expectWithdrawn(alice.next(), watch, WatchCancelReason.PERMISSION_DENIED);
        assertThat(create(alice, "r", "s").getEventsCount()).isZero();
        assertThat(alice.unread()).isZero();
        alice.cancel();
    }

    @Test
    void deletingAUserCancelsItsWatch() throws Exception {
        users.enable();
        WatchCall alice = WatchCall.open(users.alice());
        long watch = create(alice, "a", "b").getWatchId();

        var deleted = users.auth()
                .userDelete(AuthUserDeleteRequest.newBuilder().setName("alice").build());

        assertThat(deleted.hasHeader()).isTrue();
        expectWithdrawn(alice.next(), watch, WatchCancelReason.PERMISSION_DENIED);
        alice.cancel();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void newPasswordEndsOnlyThatUsersStreamsAndTheClientResumes(boolean jwt, @TempDir Path directory) throws Exception {
        member.close();
        Path secret = Files.writeString(directory.resolve("secret"), "shared");
        String tokens = jwt ? "jwt,sign-method=HS256,priv-key=" + secret : "simple";
        member = EmbeddedMember.start(
                directory.resolve("data"),
                StorageEngine.MEMORY,
                Map.of(Flag.BCRYPT_COST, "4", Flag.AUTH_TOKEN, tokens));
        users = new AuthFixture(member.channel()).setUp().enable();
        WatchCall alice = WatchCall.open(users.alice());
        WatchCall root = WatchCall.open(users.root());
        create(alice, "a", "b");
        create(root, "a", "b");

        users.changePassword("alice", "other");
        long revision = AuthFixture.put(users.as(users.token("root", AuthFixture.ROOT_PASSWORD)), "a1");

        assertThat(alice.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(alice.end().getDescription()).isEqualTo(EtcdError.INVALID_AUTH_TOKEN.text());
        assertThat(alice.unread()).isZero();
        assertThat(root.next().getEventsCount()).isEqualTo(1);
        WatchCall resumed = WatchCall.open(users.as(users.token("alice", "other")));
        resumed.create(
                WatchCreateRequest.newBuilder().setKey(copyFromUtf8("a1")).setStartRevision(revision));
        assertThat(resumed.next().getCreated()).isTrue();
        assertThat(resumed.next().getEventsCount()).isEqualTo(1);
        root.cancel();
        resumed.cancel();
    }

    @Test
    void cancelingOneOfTwoEqualWatchesLeavesTheOtherGuarded() throws Exception {
        users.grant("r", Permission.Type.READ, "\0", "\0");
        users.enable();
        WatchCall alice = WatchCall.open(users.alice());
        long first = create(alice, "\0", "\0").getWatchId();
        long second = create(alice, "\0", "\0").getWatchId();
        alice.cancelWatch(first);
        assertThat(alice.next().getCanceled()).isTrue();

        users.revoke("r", "\0", "\0");

        expectWithdrawn(alice.next(), second, WatchCancelReason.PERMISSION_DENIED);
        alice.cancel();
    }

    @Test
    void rangeThatWasDeniedCanBeWatchedAgainAfterANewGrant() throws Exception {
        users.enable();
        WatchCall alice = WatchCall.open(users.alice());
        long first = create(alice, "r", "s").getWatchId();
        long other = create(alice, "a", "b").getWatchId();
        users.revoke("r", "r", "s");
        expectWithdrawn(alice.next(), first, WatchCancelReason.PERMISSION_DENIED);
        users.grant("r", Permission.Type.READ, "r", "s");
        long second = create(alice, "r", "s").getWatchId();

        users.revoke("r", "a", "b");
        AuthFixture.put(users.root(), "r1");

        expectWithdrawn(alice.next(), other, WatchCancelReason.PERMISSION_DENIED);
        WatchResponse event = alice.next();
        assertThat(event.getWatchId()).isEqualTo(second);
        assertThat(event.getEventsCount()).isEqualTo(1);
        alice.cancel();
    }

    @Test
    void openStreamKeepsItsUserAfterTheTokenIdlesOut(@TempDir Path directory) throws Exception {
        member.close();
        member = EmbeddedMember.start(
                directory, StorageEngine.MEMORY, Map.of(Flag.BCRYPT_COST, "4", Flag.AUTH_TOKEN_TTL, "2"));
        users = new AuthFixture(member.channel()).setUp();
        users.enable();
        Channel alice = users.alice();
        WatchCall open = WatchCall.open(alice);
        assertThat(create(open, "a", "b").getCanceled()).isFalse();
        long expiryNanos = System.nanoTime() + Duration.ofMillis(2_200).toNanos();
        Eventually.await(
                Duration.ofSeconds(10), () -> "the token's TTL elapses", () -> System.nanoTime() - expiryNanos > 0);

        assertThat(create(open, "r", "s").getCanceled()).isFalse();
        expectRefused(create(open, "y", "z"), WatchCancelReason.PERMISSION_DENIED);
        WatchCall late = WatchCall.open(alice);
        expectRefused(create(late, "a", "b"), WatchCancelReason.INVALID_AUTH_TOKEN);
        open.cancel();
        late.cancel();
    }

    @Test
    void openStreamDoesNotPassToANewUserOfTheSameName() throws Exception {
        users.enable();
        WatchCall alice = WatchCall.open(users.alice());
        long watch = create(alice, "a", "b").getWatchId();

        var unused = users.auth()
                .userDelete(AuthUserDeleteRequest.newBuilder().setName("alice").build());
        expectWithdrawn(alice.next(), watch, WatchCancelReason.PERMISSION_DENIED);
        users.addUser("alice", AuthFixture.ALICE_PASSWORD);
        assertThat(users.token("alice", AuthFixture.ALICE_PASSWORD)).isNotEmpty();

        expectRefused(create(alice, "a", "b"), WatchCancelReason.INVALID_AUTH_TOKEN);
        alice.cancel();
    }

    @Test
    void openStreamLosesItsUserWhenAuthIsDisabled() throws Exception {
        users.enable();
        WatchCall alice = WatchCall.open(users.alice());
        assertThat(create(alice, "a", "b").getCanceled()).isFalse();

        users.disable();
        users.enable();

        expectRefused(create(alice, "a", "b"), WatchCancelReason.INVALID_AUTH_TOKEN);
        alice.cancel();
    }

    /** The Go client is silent about a watch that the server cancels, but it reopens a broken stream with a token. */
    @Test
    void enablingAuthClosesExistingStreamsSoClientsLogIn() throws Exception {
        WatchCall anonymous = WatchCall.open(users.anonymous());
        create(anonymous, "a", "b");

        users.enable();

        assertThat(anonymous.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(anonymous.unread()).isZero();
    }

    @Test
    void negativeStartRevisionIsCheckedBeforePermission() throws Exception {
        users.enable();
        WatchCall alice = WatchCall.open(users.alice());
        alice.create(WatchCreateRequest.newBuilder().setKey(copyFromUtf8("z")).setStartRevision(-1));

        expectRefused(alice.next(), WatchCancelReason.NEGATIVE_START);
        alice.cancel();
    }

    private static WatchResponse create(WatchCall call, String key, String end) throws InterruptedException {
        call.create(WatchCreateRequest.newBuilder().setKey(copyFromUtf8(key)).setRangeEnd(copyFromUtf8(end)));
        WatchResponse created = call.next();
        assertThat(created.getCreated()).isTrue();
        return created;
    }

    private static void expectRefused(WatchResponse response, WatchCancelReason reason) {
        assertThat(response.getCreated()).isTrue();
        expectWithdrawn(response.toBuilder().setCreated(false).build(), -1, reason);
    }

    private static void expectWithdrawn(WatchResponse response, long watchId, WatchCancelReason reason) {
        assertThat(response.getCreated()).isFalse();
        assertThat(response.getCanceled()).isTrue();
        assertThat(response.getWatchId()).isEqualTo(watchId);
        assertThat(response.getCancelReason()).isEqualTo(reason.text());
        assertThat(response.getCompactRevision()).isZero();
        assertThat(response.getEventsCount()).isZero();
        assertThat(response.getHeader().getRevision()).isPositive();
    }
}
