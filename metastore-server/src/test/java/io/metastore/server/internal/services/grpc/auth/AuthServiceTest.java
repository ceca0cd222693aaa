package io.metastore.server.internal.services.grpc.auth;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.metastore.server.internal.services.grpc.auth.AuthFixture.ALICE_PASSWORD;
import static io.metastore.server.internal.services.grpc.auth.AuthFixture.ROOT_PASSWORD;
import static io.metastore.server.internal.services.grpc.auth.AuthFixture.failure;
import static io.metastore.server.internal.services.grpc.auth.AuthFixture.get;
import static io.metastore.server.internal.services.grpc.auth.AuthFixture.put;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthRoleGetRequest;
import io.metastore.api.rpc.AuthRoleListRequest;
import io.metastore.api.rpc.AuthStatusRequest;
import io.metastore.api.rpc.AuthUserAddRequest;
import io.metastore.api.rpc.AuthUserChangePasswordRequest;
import io.metastore.api.rpc.AuthUserDeleteRequest;
import io.metastore.api.rpc.AuthUserGetRequest;
import io.metastore.api.rpc.AuthUserListRequest;
import io.metastore.api.rpc.AuthenticateRequest;
import io.metastore.api.rpc.AuthenticateResponse;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseKeepAliveResponse;
import io.metastore.api.rpc.LeaseLeasesRequest;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.LockGrpc;
import io.metastore.api.rpc.LockRequest;
import io.metastore.api.rpc.MemberAddRequest;
import io.metastore.api.rpc.Permission;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeStreamResponse;
import io.metastore.api.rpc.UserAddOptions;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.services.grpc.EmbeddedMember;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

@Timeout(60)
@Tag("long")
class AuthServiceTest {
    private static final Duration BOUND = Duration.ofSeconds(10);
    private static final String DENIED = errorText(EtcdError.PERMISSION_DENIED);
    private static final String NO_USER = errorText(EtcdError.USER_EMPTY);
    private static final String BAD_TOKEN = errorText(EtcdError.INVALID_AUTH_TOKEN);

    @TempDir
    Path directory;

    private final HttpClient http = HttpClient.newHttpClient();
    private EmbeddedMember member;
    private AuthFixture users;

    @BeforeEach
    void start() throws Exception {
        start(StorageEngine.MEMORY, Map.of());
    }

    private void start(StorageEngine engine, Map<Flag, String> options) throws Exception {
        Map<Flag, String> all = new java.util.EnumMap<>(Map.of(Flag.BCRYPT_COST, "4"));
        all.putAll(options);
        member = EmbeddedMember.start(directory.resolve(engine.name()), engine, all);
        users = new AuthFixture(member.channel());
    }

    @AfterEach
    void stop() {
        member.close();
    }

    private static String errorText(EtcdError error) {
        return error.code() + ": " + error.text();
    }

    @Test
    void everybodyMayDoEverythingUntilAuthIsOn() {
        users.setUp();

        assertThat(failure(() -> put(users.anonymous(), "z"))).isEqualTo("OK");
        assertThat(failure(() -> put(users.as("garbage"), "z"))).isEqualTo("OK");
        assertThat(failure(() -> users.token("root", ROOT_PASSWORD))).isEqualTo(errorText(EtcdError.AUTH_NOT_ENABLED));
    }

    @Test
    void memberAddValidatesUrlsBeforeCheckingAuth() {
        users.setUp().enable();
        ClusterGrpc.ClusterBlockingStub anonymousStub = ClusterGrpc.newBlockingStub(users.anonymous());
        MemberAddRequest valid = Requests.addMember("http://127.0.0.1:1", false);

        assertThat(failure(() -> anonymousStub.memberAdd(MemberAddRequest.getDefaultInstance())))
                .isEqualTo(errorText(EtcdError.MEMBER_BAD_URLS));
        assertThat(failure(() -> anonymousStub.memberAdd(valid))).isEqualTo(NO_USER);
        assertThat(failure(() -> ClusterGrpc.newBlockingStub(users.alice()).memberAdd(valid)))
                .isEqualTo(DENIED);
    }

    @Test
    void usersAccessOnlyPermittedKeys() {
        users.setUp().enable();
        Channel alice = users.alice();

        assertThat(failure(() -> put(alice, "a1"))).isEqualTo("OK");
        assertThat(get(alice, "a1")).isEqualTo(1);
        assertThat(failure(() -> put(alice, "r1"))).isEqualTo(DENIED);
        assertThat(failure(() -> get(alice, "r1"))).isEqualTo("OK");
        assertThat(failure(() -> get(alice, "z"))).isEqualTo(DENIED);
        assertThat(failure(() -> put(users.anonymous(), "a1"))).isEqualTo(NO_USER);
        assertThat(failure(() -> get(users.anonymous(), "a1"))).isEqualTo(NO_USER);
        assertThat(failure(() -> put(users.as("garbage"), "a1"))).isEqualTo(BAD_TOKEN);
        assertThat(failure(() -> put(users.root(), "z"))).isEqualTo("OK");
    }

    @Test
    void tokenIsAcceptedInTheGatewaysHeader() {
        users.setUp().enable();
        String token = users.token("alice", ALICE_PASSWORD);
        for (String value : new String[] {token, "Bearer " + token}) {
            Metadata headers = new Metadata();
            headers.put(Credentials.AUTHORIZATION, value);
            Channel alice =
                    ClientInterceptors.intercept(member.channel(), MetadataUtils.newAttachHeadersInterceptor(headers));
            assertThat(failure(() -> put(alice, "a1"))).isEqualTo("OK");
        }
    }

    @Test
    void wrongPasswordAndUnknownUserGetTheSameError() {
        users.setUp().enable();

        assertThat(failure(() -> users.token("alice", "wrong"))).isEqualTo(errorText(EtcdError.AUTH_FAILED));
        assertThat(failure(() -> users.token("nobody", "wrong"))).isEqualTo(errorText(EtcdError.AUTH_FAILED));
        assertThat(failure(() -> users.token("", ""))).isEqualTo(errorText(EtcdError.AUTH_FAILED));
    }

    @Test
    void userWithoutPasswordCannotLogIn() {
        users.setUp();
        var added = users.auth()
                .userAdd(AuthUserAddRequest.newBuilder()
                        .setName("cn")
                        .setPassword("ignored")
                        .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                        .build());
        users.enable();

        assertThat(added.hasHeader()).isTrue();
        assertThat(failure(() -> users.token("cn", "ignored"))).isEqualTo(errorText(EtcdError.NO_PASSWORD_USER));
    }

    @Test
    void passwordOfMoreThan72BytesIsRefused() {
        assertThat(failure(() -> users.addUser("u", "x".repeat(73)))).isEqualTo(errorText(EtcdError.PASSWORD_TOO_LONG));
        assertThat(failure(() -> users.addUser("u", "x".repeat(72)))).isEqualTo("OK");
    }

    @Test
    void clientHashIsUsedOnlyWithoutAPassword() {
        users.setUp();
        String hash = Base64.getEncoder()
                .encodeToString("$2a$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW"
                        .getBytes(StandardCharsets.US_ASCII));
        var added = users.auth()
                .userAdd(AuthUserAddRequest.newBuilder()
                        .setName("u")
                        .setPassword("mine")
                        .setHashedPassword(hash)
                        .build());
        users.enable();
        assertThat(added.hasHeader()).isTrue();
        assertThat(failure(() -> users.token("u", "secret"))).isEqualTo(errorText(EtcdError.AUTH_FAILED));
        assertThat(failure(() -> users.token("u", "mine"))).isEqualTo("OK");

        // The output format of the base64 command.
        changePassword("u", "", hash.substring(0, 76) + "\n" + hash.substring(76) + "\n");
        assertThat(failure(() -> users.token("u", "secret"))).isEqualTo("OK");
        changePassword("u", "", "");
        assertThat(failure(() -> users.token("u", ""))).isEqualTo(errorText(EtcdError.AUTH_FAILED));
    }

    private void changePassword(String user, String password, String hash) {
        var unused = users.auth()
                .userChangePassword(AuthUserChangePasswordRequest.newBuilder()
                        .setName(user)
                        .setPassword(password)
                        .setHashedPassword(hash)
                        .build());
    }

    @Test
    void passwordChangeUserDeletionAndAuthDisableInvalidateTokens() {
        users.setUp().enable();
        Channel before = users.alice();
        changePassword("alice", ALICE_PASSWORD, "");
        assertThat(failure(() -> get(before, "a1"))).isEqualTo(BAD_TOKEN);

        Channel deleted = users.alice();
        var gone = users.auth()
                .userDelete(AuthUserDeleteRequest.newBuilder().setName("alice").build());
        assertThat(gone.hasHeader()).isTrue();
        assertThat(failure(() -> get(deleted, "a1"))).isEqualTo(BAD_TOKEN);

        Channel root = users.root();
        users.disable();
        users.enable();
        assertThat(failure(() -> get(root, "a1"))).isEqualTo(BAD_TOKEN);
    }

    @Test
    void roleChangeAppliesImmediatelyToExistingTokens() {
        users.setUp().enable();
        Channel alice = users.alice();
        assertThat(failure(() -> put(alice, "z"))).isEqualTo(DENIED);

        users.grant("r", Permission.Type.READWRITE, "z", "");
        assertThat(failure(() -> put(alice, "z"))).isEqualTo("OK");
        users.revoke("r", "z", "");
        assertThat(failure(() -> put(alice, "z"))).isEqualTo(DENIED);
    }

    /** When the client has read the first chunk, of ten keys, the second, of twenty, is already in flight. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void rangeStreamIsAuthorizedAgainAfterAnAuthChange(boolean revoked) {
        users.setUp().enable();
        Channel alice = users.alice();
        for (int i = 0; i < 100; i++) {
            put(alice, "a" + i);
        }
        Iterator<RangeStreamResponse> parts = KVGrpc.newBlockingStub(alice).rangeStream(Requests.range("a", "b"));
        assertThat(parts.next().getRangeResponse().getKvsCount()).isEqualTo(10);

        if (revoked) {
            users.revoke("r", "a", "b");
        } else {
            users.addRole("other");
        }

        assertThat(failure(() -> parts.forEachRemaining(part -> {}))).isEqualTo(revoked ? DENIED : "OK");
    }

    @Test
    void provisioningOneTenantFailsNoRequestOfAnother() {
        users.setUp().enable();
        Channel alice = users.alice();
        LeaseGrpc.LeaseBlockingStub leases = LeaseGrpc.newBlockingStub(alice);
        CompletableFuture<Void> provisioning =
                CompletableFuture.runAsync(() -> IntStream.range(0, 150).forEach(i -> users.addRole("tenant" + i)));

        do {
            long lease = leases.leaseGrant(Requests.grant(0, 600)).getID();
            putWithLease(alice, "a1", lease);
            assertThat(get(alice, "a1")).isEqualTo(1);
            timeToLive(leases, lease, true);
            var unused = leases.leaseRevoke(
                    LeaseRevokeRequest.newBuilder().setID(lease).build());
        } while (!provisioning.isDone());
        provisioning.join();
    }

    @Test
    void usersSeeThemselvesAndTheirRolesOnly() {
        users.setUp().enable();
        AuthGrpc.AuthBlockingStub alice = AuthGrpc.newBlockingStub(users.alice());

        assertThat(alice.userGet(
                                AuthUserGetRequest.newBuilder().setName("alice").build())
                        .getRolesList())
                .containsExactly("r");
        assertThat(alice.roleGet(AuthRoleGetRequest.newBuilder().setRole("r").build())
                        .getPermCount())
                .isEqualTo(2);
        for (var call : List.<org.assertj.core.api.ThrowableAssert.ThrowingCallable>of(
                () -> alice.userGet(
                        AuthUserGetRequest.newBuilder().setName("root").build()),
                () -> alice.roleGet(
                        AuthRoleGetRequest.newBuilder().setRole("root").build()),
                () -> alice.userList(AuthUserListRequest.getDefaultInstance()),
                () -> alice.roleList(AuthRoleListRequest.getDefaultInstance()),
                () -> alice.userAdd(AuthUserAddRequest.newBuilder().setName("x").build()),
                () -> KVGrpc.newBlockingStub(users.alice()).compact(CompactionRequest.getDefaultInstance()))) {
            assertThat(failure(call)).isEqualTo(DENIED);
        }
        assertThat(users.auth()
                        .userList(AuthUserListRequest.getDefaultInstance())
                        .getUsersList())
                .containsExactly("alice", "root");
    }

    @Test
    void statusIsAllowedUnlessTheTokenIsInvalid() {
        users.setUp().enable();

        var status = AuthGrpc.newBlockingStub(users.anonymous()).authStatus(AuthStatusRequest.getDefaultInstance());
        assertThat(status.getEnabled()).isTrue();
        assertThat(status.getAuthRevision()).isEqualTo(8);
        assertThat(failure(() -> AuthGrpc.newBlockingStub(users.as("garbage"))
                        .authStatus(AuthStatusRequest.getDefaultInstance())))
                .isEqualTo(BAD_TOKEN);
    }

    @Test
    void leaseAccessRequiresPermissionOnAttachedKeys() throws Exception {
        users.setUp().enable();
        LeaseGrpc.LeaseBlockingStub alice = LeaseGrpc.newBlockingStub(users.alice());
        LeaseGrpc.LeaseBlockingStub root = LeaseGrpc.newBlockingStub(users.root());
        for (long id = 1; id <= 2; id++) {
            var granted = root.leaseGrant(Requests.grant(id, 600));
            assertThat(granted.getID()).isEqualTo(id);
        }
        putWithLease(users.root(), "secret", 1);
        putWithLease(users.root(), "a1", 2);

        assertThat(failure(() -> putWithLease(users.alice(), "a2", 1))).isEqualTo(DENIED);
        assertThat(failure(() -> putWithLease(users.alice(), "a2", 2))).isEqualTo("OK");
        assertThat(failure(() -> timeToLive(alice, 1, false))).isEqualTo("OK");
        assertThat(failure(() -> timeToLive(alice, 1, true))).isEqualTo(DENIED);
        assertThat(failure(() -> timeToLive(alice, 2, true))).isEqualTo("OK");
        assertThat(failure(() -> alice.leaseLeases(LeaseLeasesRequest.getDefaultInstance())))
                .isEqualTo(DENIED);
        assertThat(root.leaseLeases(LeaseLeasesRequest.getDefaultInstance()).getLeasesCount())
                .isEqualTo(2);
        assertThat(keepAlive(users.alice(), 1)).isEqualTo(DENIED);
        assertThat(keepAlive(users.alice(), 2)).isEqualTo("TTL 600");
        assertThat(keepAlive(users.alice(), 77)).isEqualTo("TTL 0");
        assertThat(keepAlive(users.anonymous(), 2)).isEqualTo(NO_USER);
        assertThat(failure(() -> alice.leaseRevoke(
                        LeaseRevokeRequest.newBuilder().setID(1).build())))
                .isEqualTo(DENIED);
        assertThat(failure(() -> alice.leaseRevoke(
                        LeaseRevokeRequest.newBuilder().setID(2).build())))
                .isEqualTo("OK");
        assertThat(failure(() -> LeaseGrpc.newBlockingStub(users.anonymous())
                        .leaseGrant(LeaseGrantRequest.getDefaultInstance())))
                .isEqualTo(NO_USER);
    }

    private static void putWithLease(Channel channel, String key, long lease) {
        KVGrpc.newBlockingStub(channel).put(Requests.put(key, "", lease));
    }

    private static void timeToLive(LeaseGrpc.LeaseBlockingStub client, long id, boolean keys) {
        client.leaseTimeToLive(Requests.timeToLive(id, keys));
    }

    private static String keepAlive(Channel channel, long id) throws Exception {
        CompletableFuture<String> reply = new CompletableFuture<>();
        var requests = LeaseGrpc.newStub(channel).leaseKeepAlive(new io.grpc.stub.StreamObserver<>() {
            @Override
            public void onNext(LeaseKeepAliveResponse response) {
                reply.complete("TTL " + response.getTTL());
            }

            @Override
            public void onError(Throwable failure) {
                var status = io.grpc.Status.fromThrowable(failure);
                reply.complete(status.getCode() + ": " + status.getDescription());
            }

            @Override
            public void onCompleted() {}
        });
        requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build());
        requests.onCompleted();
        return reply.get(10, TimeUnit.SECONDS);
    }

    @Test
    void locksAreTakenWithTheCallersPermissions() {
        users.setUp().enable();
        LockRequest mine =
                LockRequest.newBuilder().setName(copyFromUtf8("a/lock")).build();
        LockRequest others =
                LockRequest.newBuilder().setName(copyFromUtf8("z/lock")).build();

        assertThat(failure(() -> LockGrpc.newBlockingStub(users.alice()).lock(mine)))
                .isEqualTo("OK");
        assertThat(failure(() -> LockGrpc.newBlockingStub(users.alice()).lock(others)))
                .isEqualTo("UNKNOWN: " + EtcdError.PERMISSION_DENIED.text());
        assertThat(failure(() -> LockGrpc.newBlockingStub(users.anonymous()).lock(mine)))
                .isEqualTo("UNKNOWN: " + EtcdError.USER_EMPTY.text());
    }

    @Test
    void lockWaitFailsWhenThePermissionIsRevoked() throws Exception {
        users.setUp().enable();
        LockRequest request =
                LockRequest.newBuilder().setName(copyFromUtf8("a/lock")).build();
        var held = LockGrpc.newBlockingStub(users.root()).lock(request);
        var waiting = LockGrpc.newFutureStub(users.alice()).lock(request);
        Eventually.await(BOUND, () -> "alice queues", () -> count(users.root(), "a/lock/", "a/lock0") == 2);
        // Wait until alice watches her predecessor's key. Before that she sends requests, which fail with a different
        // error if permissions change concurrently.
        Eventually.await(BOUND, () -> "alice waits", () -> metrics().contains("etcd_debugging_mvcc_watcher_total 1"));
        assertThat(held.hasHeader()).isTrue();

        users.revoke("r", "a", "b");

        assertThat(failure(() -> {
                    try {
                        waiting.get(10, TimeUnit.SECONDS);
                    } catch (java.util.concurrent.ExecutionException failed) {
                        throw failed.getCause();
                    }
                }))
                .startsWith("FAILED_PRECONDITION: rpc error: code = PermissionDenied");
    }

    /**
     * The delete uses the waiter's credentials. etcd has lost them by then, and leaves the key until its lease expires.
     */
    @Test
    void canceledLockWaiterDeletesItsKey() {
        users.setUp().enable();
        LockRequest request =
                LockRequest.newBuilder().setName(copyFromUtf8("a/lock")).build();
        var held = LockGrpc.newBlockingStub(users.root()).lock(request);
        var waiting = LockGrpc.newFutureStub(users.alice()).lock(request);
        Eventually.await(BOUND, () -> "alice queues", () -> count(users.root(), "a/lock/", "a/lock0") == 2);

        waiting.cancel(true);

        Eventually.await(BOUND, () -> "alice's key is deleted", () -> count(users.root(), "a/lock/", "a/lock0") == 1);
        assertThat(held.hasHeader()).isTrue();
    }

    private String metrics() {
        URI uri = URI.create("http://" + member.server().clientEndpoints().get(0) + "/metrics");
        return http.sendAsync(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString())
                .join()
                .body();
    }

    private static long count(Channel channel, String key, String end) {
        return KVGrpc.newBlockingStub(channel)
                .range(RangeRequest.newBuilder()
                        .setKey(copyFromUtf8(key))
                        .setRangeEnd(copyFromUtf8(end))
                        .setCountOnly(true)
                        .build())
                .getCount();
    }

    @Test
    void usersOutliveARestartAndTokensDoNot() throws Exception {
        member.close();
        start(StorageEngine.ROCKSDB, Map.of());
        users.setUp().enable();
        String token = users.token("alice", ALICE_PASSWORD);
        assertThat(failure(() -> put(users.as(token), "a1"))).isEqualTo("OK");

        member.close();
        start(StorageEngine.ROCKSDB, Map.of());

        assertThat(failure(() -> put(users.anonymous(), "a1"))).isEqualTo(NO_USER);
        assertThat(failure(() -> put(users.as(token), "a1"))).isEqualTo(BAD_TOKEN);
        assertThat(failure(() -> put(users.alice(), "a1"))).isEqualTo("OK");
    }

    @Test
    void jwtIsStaleAfterAnyChangeOfUsersOrRoles() throws Exception {
        member.close();
        Path secret = Files.writeString(directory.resolve("secret"), "shared");
        start(StorageEngine.MEMORY, Map.of(Flag.AUTH_TOKEN, "jwt,sign-method=HS256,priv-key=" + secret));
        users.setUp().enable();
        Channel alice = users.alice();
        assertThat(failure(() -> put(alice, "a1"))).isEqualTo("OK");

        users.addRole("other");

        assertThat(failure(() -> put(alice, "a1"))).isEqualTo(errorText(EtcdError.AUTH_OLD_REVISION));
        assertThat(failure(() -> get(alice, "a1"))).isEqualTo(errorText(EtcdError.AUTH_OLD_REVISION));
        assertThat(failure(() -> put(users.alice(), "a1"))).isEqualTo("OK");
        assertThat(failure(() -> users.addRole("administration needs no revision")))
                .isEqualTo("OK");
    }

    @Test
    void unusedTokenExpires() throws Exception {
        member.close();
        start(StorageEngine.MEMORY, Map.of(Flag.AUTH_TOKEN_TTL, "1"));
        users.setUp().enable();
        Channel alice = users.alice();
        assertThat(failure(() -> get(alice, "a1"))).isEqualTo("OK");

        long expiryNanos = System.nanoTime() + Duration.ofMillis(1_200).toNanos();
        Eventually.await(BOUND, () -> "the token's TTL elapses", () -> System.nanoTime() - expiryNanos > 0);

        assertThat(failure(() -> get(alice, "a1"))).isEqualTo(BAD_TOKEN);
    }

    /** During a login flood, every attempt gets a response and authenticated clients are still served. */
    @Test
    void twoHundredFailedLoginsDoNotBlockOtherClients() throws Exception {
        users.setUp().enable();
        Channel alice = users.alice();
        List<com.google.common.util.concurrent.ListenableFuture<?>> flood = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            flood.add(AuthGrpc.newFutureStub(users.anonymous())
                    .authenticate(Requests.authenticate("alice", "wrong" + i)));
            assertThat(failure(() -> put(alice, "a1"))).isEqualTo("OK");
        }
        List<String> responses = new ArrayList<>();
        for (var attempt : flood) {
            responses.add(failure(() -> {
                try {
                    attempt.get(30, TimeUnit.SECONDS);
                } catch (java.util.concurrent.ExecutionException failed) {
                    throw failed.getCause();
                }
            }));
        }
        assertThat(responses)
                .allMatch(reply -> reply.equals(errorText(EtcdError.AUTH_FAILED))
                        || reply.equals(errorText(EtcdError.TOO_MANY_REQUESTS)));
        assertThat(responses).contains(errorText(EtcdError.AUTH_FAILED));
    }

    /** This happens when a member with many clients restarts. */
    @Test
    void threeHundredConcurrentLoginsWithOnePasswordSucceed() throws Exception {
        member.close();
        start(StorageEngine.MEMORY, Map.of(Flag.BCRYPT_COST, "9"));
        users.setUp().enable();
        AuthenticateRequest alice = Requests.authenticate("alice", ALICE_PASSWORD);
        List<com.google.common.util.concurrent.ListenableFuture<AuthenticateResponse>> logins = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            logins.add(AuthGrpc.newFutureStub(users.anonymous()).authenticate(alice));
        }

        List<String> tokens = new ArrayList<>();
        for (var login : logins) {
            tokens.add(login.get(30, TimeUnit.SECONDS).getToken());
        }
        assertThat(tokens).doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void noSecretIsInTheLogsOrInTheDirectory(boolean jwt) throws Exception {
        member.close();
        Path secret = Files.writeString(directory.resolve("secret"), "the-shared-secret");
        ListAppender<ILoggingEvent> logs = new ListAppender<>();
        logs.start();
        Logger root = (Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
        Logger ours = (Logger) LoggerFactory.getLogger("io.metastore");
        Level before = ours.getLevel();
        ours.setLevel(Level.TRACE);
        root.addAppender(logs);
        try {
            start(
                    StorageEngine.ROCKSDB,
                    jwt ? Map.of(Flag.AUTH_TOKEN, "jwt,sign-method=HS256,priv-key=" + secret) : Map.of());
            users.setUp().enable();
            String token = users.token("alice", ALICE_PASSWORD);
            assertThat(failure(() -> put(users.as(token), "a1"))).isEqualTo("OK");
            assertThat(failure(() -> put(users.as(token + "x"), "a1"))).isEqualTo(BAD_TOKEN);
            assertThat(failure(() -> users.token("alice", "wrong-password")))
                    .isEqualTo(errorText(EtcdError.AUTH_FAILED));
            changePassword("alice", "new-password", "");

            String logged = String.join(
                    "\n",
                    List.copyOf(logs.list).stream()
                            .map(ILoggingEvent::getFormattedMessage)
                            .toList());
            assertThat(logged).contains("invalid authentication was requested");
            for (String word : List.of(
                    token,
                    ALICE_PASSWORD,
                    ROOT_PASSWORD,
                    "wrong-password",
                    "new-password",
                    "the-shared-secret",
                    "$2a$")) {
                assertThat(logged).doesNotContain(word);
            }
            // The files contain the hashes but not the passwords.
            try (Stream<Path> files = Files.walk(directory.resolve("ROCKSDB"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    String bytes = Files.readString(file, StandardCharsets.ISO_8859_1);
                    for (String password : List.of(ALICE_PASSWORD, ROOT_PASSWORD, "new-password", "wrong-password")) {
                        assertThat(bytes.contains(password))
                                .as("%s in %s", password, file)
                                .isFalse();
                    }
                }
            }
        } finally {
            root.detachAppender(logs);
            ours.setLevel(before);
        }
    }
}
