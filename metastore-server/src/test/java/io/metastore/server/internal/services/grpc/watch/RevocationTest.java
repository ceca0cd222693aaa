package io.metastore.server.internal.services.grpc.watch;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.grpc.Status;
import io.metastore.api.WatchCancelReason;
import io.metastore.api.rpc.AuthRoleAddRequest;
import io.metastore.api.rpc.AuthRoleDeleteRequest;
import io.metastore.api.rpc.AuthRoleGrantPermissionRequest;
import io.metastore.api.rpc.AuthRoleRevokePermissionRequest;
import io.metastore.api.rpc.AuthUserAddRequest;
import io.metastore.api.rpc.AuthUserChangePasswordRequest;
import io.metastore.api.rpc.AuthUserDeleteRequest;
import io.metastore.api.rpc.AuthUserRevokeRoleRequest;
import io.metastore.api.rpc.Permission;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.server.process.Requests;
import io.metastore.storage.auth.AuthChange;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

/** A watch receives nothing from after the log entry that took its permission, whenever its event loop runs. */
@Timeout(60)
class RevocationTest {
    private static final String JAVA = "test";
    private static final String GO = "grpc-go/1.80.0";
    private static final String DENIED = WatchCancelReason.PERMISSION_DENIED.text();

    private SteppedMember member;

    /** The ways in which alice loses the key a. */
    enum Loss {
        USER_DELETED,
        ROLE_REVOKED,
        ROLE_DELETED,
        PERMISSION_REVOKED,
        PERMISSION_MADE_WRITE_ONLY;

        void apply(SteppedMember member) {
            member.apply(
                    switch (this) {
                        case USER_DELETED ->
                            new AuthChange.DeleteUser(AuthUserDeleteRequest.newBuilder()
                                    .setName("alice")
                                    .build());
                        case ROLE_REVOKED ->
                            new AuthChange.RevokeRole(AuthUserRevokeRoleRequest.newBuilder()
                                    .setName("alice")
                                    .setRole("r")
                                    .build());
                        case ROLE_DELETED ->
                            new AuthChange.DeleteRole(AuthRoleDeleteRequest.newBuilder()
                                    .setRole("r")
                                    .build());
                        case PERMISSION_REVOKED -> revoke("a");
                        case PERMISSION_MADE_WRITE_ONLY -> grant("a", Permission.Type.WRITE);
                    });
        }
    }

    @BeforeEach
    void start() throws IOException {
        member = secured();
    }

    @AfterEach
    void stop() {
        member.close();
    }

    @ParameterizedTest
    @EnumSource
    void taskQueuedBeforeTheRevocationDeliversNoLaterEvent(Loss loss) throws Exception {
        WatchCall alice = watching(JAVA, key("a"));
        member.put("other", "queues the event loop's task");
        member.commit();
        loss.apply(member);
        member.commit();
        member.put("a", "secret");
        member.commit();

        expectOnlyCancellation(alice);
    }

    @ParameterizedTest
    @EnumSource
    void accessRestoredInTheSameBatchDoesNotSaveTheWatch(Loss loss) throws Exception {
        WatchCall alice = watching(JAVA, key("a"));
        loss.apply(member);
        member.put("a", "secret");
        admitAlice(member, "hash");
        member.commit();

        expectOnlyCancellation(alice);
    }

    @Test
    void changeOfALargeRoleCopiesNoPermissionsForEachStream() throws Exception {
        int permissions = 1_000;
        int streams = 200;
        for (int i = 0; i < permissions; i++) {
            member.apply(grant("key" + i, Permission.Type.READ));
        }
        member.commit();
        var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
        long[] allocated = new long[2];
        for (int round = 0; round < 2; round++) {
            // The first round has one stream, and shows what the change costs by itself.
            for (int i = 0; i < (round == 0 ? 1 : streams); i++) {
                WatchCall alice = watching(JAVA, key("a"));
                if (round > 0) {
                    alice.cancelWatch(0); // the member has room for three watches
                }
                member.settle();
            }
            long before = threads.getCurrentThreadAllocatedBytes();
            member.apply(grant("new" + round, Permission.Type.READ));
            member.apply(grant("newer" + round, Permission.Type.READ));
            allocated[round] = threads.getCurrentThreadAllocatedBytes() - before;
            member.commit();
            member.settle();
        }

        assertThat((allocated[1] - allocated[0]) / streams)
                .as("bytes for each stream")
                .isLessThan(8L * permissions);
    }

    @Test
    void catchUpDeliversNoLaterLargeRevision() throws Exception {
        WatchCall alice = watching(JAVA, key("a"));
        member.put("other", "queues the event loop's task");
        member.commit();
        Runnable earlierTask = member.eventLoop.remove();
        Loss.PERMISSION_REVOKED.apply(member);
        member.putLargeRevision("a", "b");
        member.commit();
        List<Runnable> notifications = List.copyOf(member.eventLoop);
        member.eventLoop.clear();
        earlierTask.run();
        member.settle();
        member.eventLoop.addAll(notifications);

        expectOnlyCancellation(alice);
    }

    /** The history arrives before the event loop is notified of the change. */
    @Test
    void catchUpDeliversNoLaterEvent() throws Exception {
        member.put("other", "history");
        member.commit();
        WatchCall alice = member.open("alice", JAVA);
        alice.create(key("a").setStartRevision(2));
        runEventLoop();
        assertThat(alice.next().getCreated()).isTrue();
        Loss.PERMISSION_REVOKED.apply(member);
        member.put("a", "secret");
        member.commit();
        List<Runnable> notifications = List.copyOf(member.eventLoop);
        member.eventLoop.clear();
        member.settle();
        member.eventLoop.addAll(notifications);

        expectOnlyCancellation(alice);
    }

    @Test
    void permittedWatchMissesNothingWhileItsUserChanges() throws Exception {
        WatchCall alice = watching(JAVA, key("b"));
        member.put("b", "1");
        member.commit();
        member.apply(revoke("a"));
        member.put("b", "2");
        member.commit();
        member.apply(grant("a", Permission.Type.READ));
        member.put("b", "3");
        member.commit();
        member.settle();

        assertThat(values(alice)).containsExactly("1", "2", "3");
    }

    @Test
    void watchCreatedAfterANewGrantIsNotCanceledForTheOldRevocation() throws Exception {
        WatchCall alice = watching(JAVA, key("b"));
        alice.create(key("a"));
        member.apply(revoke("a"));
        member.apply(grant("a", Permission.Type.READ));
        member.put("a", "1");
        member.commit();
        member.settle();
        assertThat(alice.next().getCanceled()).isFalse();

        member.put("a", "2");
        member.commit();
        member.settle();
        assertThat(values(alice)).containsExactly("2");
    }

    @Test
    void anonymousWatchGetsNothingFromWhileAuthWasEnabled() throws Exception {
        member.apply(new AuthChange.Disable());
        member.commit();
        WatchCall anonymous = member.open("", JAVA);
        create(anonymous, key("a"));
        member.put("other", "queues the event loop's task");
        member.commit();
        member.apply(new AuthChange.Enable());
        member.put("a", "secret");
        member.apply(new AuthChange.Disable());
        member.commit();
        member.settle();

        assertThat(anonymous.unread()).isZero();
        assertThat(anonymous.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    }

    @Test
    void snapshotDeliversNothingBeforeItsUsersAreLoaded(@TempDir Path directory) throws Exception {
        Path snapshot = snapshotAfter(directory, Loss.USER_DELETED::apply);
        member.put("other", "history");
        member.commit();
        WatchCall alice = member.open("alice", JAVA);
        alice.create(key("a").setStartRevision(2));
        runEventLoop();
        assertThat(alice.next().getCreated()).isTrue();
        // The members are loaded after the keys and before the users.
        member.state.members().onChange(() -> {
            if (member.state.store().currentRevision() > 2) {
                member.settle();
            }
        });

        member.state.loadFrom(snapshot);

        expectOnlyCancellation(alice);
    }

    @Test
    void userAddedAgainWithinASnapshotIsAnotherUser(@TempDir Path directory) throws Exception {
        WatchCall alice = watching(JAVA, key("a"));

        member.state.loadFrom(snapshotAfter(directory, leader -> {
            Loss.USER_DELETED.apply(leader);
            admitAlice(leader, "another hash");
        }));

        expectOnlyLogin(alice);
    }

    @Test
    void snapshotThatMayHideALogoutEndsTheStreamBeforeAnyLaterEvent(@TempDir Path directory) throws Exception {
        WatchCall alice = watching(JAVA, key("a"));

        member.state.loadFrom(snapshotAfter(directory, leader -> {}));

        expectOnlyLogin(alice);
    }

    @Test
    void newPasswordEndsTheStreamBeforeAnyLaterEvent() throws Exception {
        WatchCall alice = watching(JAVA, key("a"));
        member.put("other", "queues the event loop's task");
        member.commit();

        member.apply(new AuthChange.ChangePassword(AuthUserChangePasswordRequest.newBuilder()
                .setName("alice")
                .setHashedPassword(base64("new"))
                .build()));
        member.put("a", "secret");
        member.commit();

        expectOnlyLogin(alice);
    }

    private void expectOnlyLogin(WatchCall call) throws Exception {
        member.settle();
        assertThat(call.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(call.unread()).isZero();
    }

    @Test
    void goClientIsCanceledAsCompactedAtItsLastRevision() throws Exception {
        WatchCall alice = watching(GO, key("a"));
        member.put("a", "1");
        member.commit();
        member.settle();
        long delivered = alice.next().getHeader().getRevision();
        Loss.PERMISSION_REVOKED.apply(member);
        member.put("a", "secret");
        member.commit();
        member.settle();

        WatchResponse canceled = expectCompacted(alice.next(), DENIED);
        assertThat(canceled.getCompactRevision()).isEqualTo(delivered + 1);
        assertThat(canceled.getHeader().getRevision()).isZero();
        expectRefused(alice, key("a"), DENIED);
    }

    @Test
    void proxyLearnsOfTheCancellationAndOfLaterRefusals() throws Exception {
        WatchCall proxy = watching(GO, proxied("a"));
        expectRefused(proxy, proxied("z"), DENIED); // as in etcd
        Loss.USER_DELETED.apply(member);
        member.commit();
        member.settle();

        assertThat(expectCompacted(proxy.next(), DENIED).getHeader().getRevision())
                .isEqualTo(GoClientReplies.UNREACHABLE_REVISION);
        expectCreatedAndCompacted(proxy, proxied("a"), WatchCancelReason.INVALID_AUTH_TOKEN.text());
    }

    @Test
    void onlyTheProxyResumesAnAnonymousWatchAsCompacted() throws Exception {
        String anonymous = WatchCancelReason.USER_EMPTY.text();
        expectCreatedAndCompacted(member.open("", GO), proxied("a").setStartRevision(1), anonymous);
        expectRefused(member.open("", GO), proxied("a"), anonymous);
        expectRefused(member.open("", GO), key("a").setStartRevision(1), anonymous);
        expectRefused(member.open("", JAVA), proxied("a").setStartRevision(1), anonymous);
    }

    @Test
    void proxyLearnsOfTheWatchLimit() throws Exception {
        WatchCall proxy = watching(GO, proxied("a"));
        create(proxy, proxied("a"));
        create(proxy, proxied("a"));

        expectCreatedAndCompacted(proxy, proxied("a"), "too many watches on this member: the limit is 3");
    }

    @ParameterizedTest
    @EnumSource
    void withoutRechecksAWatchOutlivesItsPermissionButNoNewOneStarts(Loss loss) throws Exception {
        restartWithoutRechecks();
        WatchCall proxy = watching(GO, proxied("a"));
        loss.apply(member);
        member.put("a", "1");
        member.commit();
        member.settle();

        assertThat(values(proxy)).containsExactly("1");
        expectRefused(
                proxy, proxied("a"), loss == Loss.USER_DELETED ? WatchCancelReason.INVALID_AUTH_TOKEN.text() : DENIED);
    }

    @Test
    void withoutRechecksAnAnonymousWatchOutlivesEnablingAuth() throws Exception {
        restartWithoutRechecks();
        member.apply(new AuthChange.Disable());
        member.commit();
        WatchCall proxy = member.open("", GO);
        create(proxy, proxied("a"));
        member.apply(new AuthChange.Enable());
        member.put("a", "1");
        member.commit();
        member.settle();

        assertThat(values(proxy)).containsExactly("1");
        expectRefused(proxy, proxied("a").setStartRevision(1), WatchCancelReason.USER_EMPTY.text());
    }

    @Test
    void withoutRechecksTheProxyStillLearnsOfTheWatchLimit() throws Exception {
        restartWithoutRechecks();

        proxyLearnsOfTheWatchLimit();
    }

    @Test
    void proxyThatKeepsWatchingAgainCausesOneWarningThatNamesTheFlag() throws Exception {
        Logger logger = (Logger) LoggerFactory.getLogger(ProxyLoopWarning.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try {
            WatchCall proxy = watching(GO, proxied("a"));
            for (int i = 0; i < ProxyLoopWarning.MIN_REFUSALS; i++) {
                expectRefused(proxy, proxied("z"), DENIED); // as in etcd, so the flag would not help
            }
            Loss.PERMISSION_REVOKED.apply(member);
            member.commit();
            member.settle();
            expectCompacted(proxy.next(), DENIED);

            for (int i = 0; i < 2 * ProxyLoopWarning.MIN_REFUSALS; i++) {
                assertThat(log.list).hasSize(i < ProxyLoopWarning.MIN_REFUSALS ? 0 : 1);
                expectCreatedAndCompacted(proxy, proxied("a"), DENIED);
            }
            assertThat(log.list.get(0).getFormattedMessage()).contains("--recheck-watch-permissions=false");
        } finally {
            logger.detachAppender(log);
        }
    }

    private void restartWithoutRechecks() throws IOException {
        member.close();
        member = secured(new SteppedMember(false));
    }

    private static SteppedMember secured() throws IOException {
        return secured(new SteppedMember());
    }

    private static SteppedMember secured(SteppedMember member) {
        member.apply(addUser("root", "hash"));
        member.apply(grantRole("root", "root"));
        admitAlice(member, "hash");
        member.apply(new AuthChange.Enable());
        member.commit();
        return member;
    }

    /** Adds whatever alice lacks to read the keys a and b. */
    private static void admitAlice(SteppedMember member, String passwordHash) {
        if (member.state.auth().stateNow().user("alice").isEmpty()) {
            member.apply(addUser("alice", passwordHash));
        }
        if (member.state.auth().stateNow().role("r").isEmpty()) {
            member.apply(new AuthChange.AddRole(
                    AuthRoleAddRequest.newBuilder().setName("r").build()));
        }
        member.apply(grant("a", Permission.Type.READ));
        member.apply(grant("b", Permission.Type.READ));
        member.apply(grantRole("alice", "r"));
    }

    /** The snapshot of another member, on which a put of the key a follows the changes. */
    private static Path snapshotAfter(Path directory, Consumer<SteppedMember> changes) throws IOException {
        try (SteppedMember leader = secured()) {
            leader.put("other", "history");
            changes.accept(leader);
            leader.put("a", "secret");
            leader.commit();
            leader.state.saveTo(directory.resolve("snapshot"));
            return directory.resolve("snapshot");
        }
    }

    private void runEventLoop() {
        while (!member.eventLoop.isEmpty()) {
            member.eventLoop.remove().run();
        }
    }

    private WatchCall watching(String userAgent, WatchCreateRequest.Builder request) throws InterruptedException {
        WatchCall call = member.open("alice", userAgent);
        assertThat(create(call, request).getCanceled()).isFalse();
        return call;
    }

    private WatchResponse create(WatchCall call, WatchCreateRequest.Builder request) throws InterruptedException {
        call.create(request);
        member.settle();
        WatchResponse created = call.next();
        assertThat(created.getCreated()).isTrue();
        return created;
    }

    private void expectOnlyCancellation(WatchCall call) throws InterruptedException {
        member.settle();
        assertThat(call.unread()).isEqualTo(1);
        WatchResponse canceled = call.next();
        assertThat(canceled.getCancelReason()).isEqualTo(DENIED);
        assertThat(canceled.getCompactRevision()).isZero();
    }

    private void expectRefused(WatchCall call, WatchCreateRequest.Builder request, String reason)
            throws InterruptedException {
        assertThat(create(call, request).getCancelReason()).isEqualTo(reason);
        assertThat(call.unread()).isZero();
    }

    private void expectCreatedAndCompacted(WatchCall call, WatchCreateRequest.Builder request, String reason)
            throws InterruptedException {
        WatchResponse created = create(call, request);
        assertThat(created.getCanceled()).isFalse();
        assertThat(expectCompacted(call.next(), reason).getWatchId()).isEqualTo(created.getWatchId());
    }

    private static WatchResponse expectCompacted(WatchResponse response, String reason) {
        assertThat(response.getCanceled()).isTrue();
        assertThat(response.getCompactRevision()).isPositive();
        assertThat(response.getCancelReason()).isEqualTo(reason);
        return response;
    }

    private static List<String> values(WatchCall call) throws InterruptedException {
        List<String> values = new ArrayList<>();
        while (call.unread() > 0) {
            WatchResponse response = call.next();
            assertThat(response.getCanceled()).isFalse();
            response.getEventsList()
                    .forEach(event -> values.add(event.getKv().getValue().toStringUtf8()));
        }
        return values;
    }

    private static WatchCreateRequest.Builder key(String key) {
        return WatchCreateRequest.newBuilder().setKey(copyFromUtf8(key));
    }

    /** A watch with the options of etcd's grpc-proxy. */
    private static WatchCreateRequest.Builder proxied(String key) {
        return key(key).setPrevKv(true).setProgressNotify(true);
    }

    private static AuthChange addUser(String name, String passwordHash) {
        return new AuthChange.AddUser(AuthUserAddRequest.newBuilder()
                .setName(name)
                .setHashedPassword(base64(passwordHash))
                .build());
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
    }

    private static AuthChange grantRole(String user, String role) {
        return new AuthChange.GrantRole(Requests.grantRole(user, role));
    }

    private static AuthChange grant(String key, Permission.Type type) {
        return new AuthChange.GrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                .setName("r")
                .setPerm(Permission.newBuilder().setPermType(type).setKey(copyFromUtf8(key)))
                .build());
    }

    private static AuthChange revoke(String key) {
        return new AuthChange.RevokePermission(AuthRoleRevokePermissionRequest.newBuilder()
                .setRole("r")
                .setKey(copyFromUtf8(key))
                .build());
    }
}
