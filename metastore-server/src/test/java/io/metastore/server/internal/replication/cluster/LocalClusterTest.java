package io.metastore.server.internal.replication.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AuthEnableRequest;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthenticateRequest;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.DefragmentRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseKeepAliveResponse;
import io.metastore.api.rpc.LeaseTimeToLiveRequest;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.MemberListRequest;
import io.metastore.api.rpc.MemberPromoteRequest;
import io.metastore.api.rpc.MemberPromoteResponse;
import io.metastore.api.rpc.MoveLeaderRequest;
import io.metastore.api.rpc.PutResponse;
import io.metastore.api.rpc.StatusRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.api.rpc.WatchRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.replication.cluster.LocalCluster.LocalMember;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FreePorts;
import io.metastore.server.process.Requests;
import io.metastore.server.process.TcpProxy;
import io.metastore.server.process.TestClient;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests requests to any member of a cluster, with and without a leader. */
@Timeout(90)
@Tag("long")
class LocalClusterTest {

    @TempDir
    Path directory;

    private LocalCluster cluster;

    @AfterEach
    void close() {
        if (cluster != null) {
            cluster.close();
        }
    }

    private void start(int size) throws Exception {
        cluster = new LocalCluster(directory, size, Map.of(Flag.STRICT_RECONFIG_CHECK, "false"));
    }

    @Test
    void anyOfThreeMembersServesRequests() throws Exception {
        start(3);
        for (LocalMember writer : cluster.members()) {
            writer.put("of-" + writer.name());
            for (LocalMember reader : cluster.members()) {
                assertThat(reader.has("of-" + writer.name())).isTrue();
            }
        }
        LocalMember follower = cluster.awaitFollower();
        long lease = TestClient.of(follower.channel()).grant(0, 60);
        assertThat(LeaseGrpc.newBlockingStub(follower.channel())
                        .leaseTimeToLive(
                                LeaseTimeToLiveRequest.newBuilder().setID(lease).build())
                        .getGrantedTTL())
                .isEqualTo(60);
        for (LocalMember member : cluster.members()) {
            BlockingQueue<String> reported = new LinkedBlockingQueue<>();
            StreamObserver<LeaseKeepAliveRequest> renewals = keepAlive(LeaseGrpc.newStub(member.channel()), reported);
            renewals.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
            assertThat(reported.poll(20, TimeUnit.SECONDS))
                    .as("at %s", member.name())
                    .isEqualTo("ttl 60");
        }
    }

    /** Without a new entry, the follower waits for a timeout and keeps the snapshot that holds the old files. */
    @Test
    void defragmentationOfAnIdleFollowerCommitsAnEntry() throws Exception {
        start(3);
        var follower = MaintenanceGrpc.newBlockingStub(cluster.awaitFollower().channel());
        StatusRequest status = StatusRequest.getDefaultInstance();
        // Twice, because entries from the cluster's startup can arrive during the first round.
        for (int round = 0; round < 2; round++) {
            long before = follower.status(status).getRaftAppliedIndex();

            follower.defragment(DefragmentRequest.getDefaultInstance());

            assertThat(follower.status(status).getRaftAppliedIndex()).isGreaterThan(before);
        }
    }

    @Test
    void leadershipIsTransferred() throws Exception {
        start(3);
        LocalMember leader = cluster.awaitLeader();
        LocalMember next = cluster.awaitFollower();
        MoveLeaderRequest move =
                MoveLeaderRequest.newBuilder().setTargetID(next.id()).build();
        assertThatThrownBy(() -> MaintenanceGrpc.newBlockingStub(next.channel()).moveLeader(move))
                .hasMessageContaining(EtcdError.NOT_LEADER.text());
        assertThatThrownBy(() -> MaintenanceGrpc.newBlockingStub(leader.channel())
                        .moveLeader(
                                MoveLeaderRequest.newBuilder().setTargetID(9).build()))
                .hasMessageContaining(EtcdError.BAD_LEADER_TRANSFEREE.text());

        var unused = MaintenanceGrpc.newBlockingStub(leader.channel())
                .withDeadlineAfter(20, TimeUnit.SECONDS)
                .moveLeader(move);

        assertThat(cluster.awaitLeader()).isEqualTo(next);
        cluster.stop(next);
        assertThat(cluster.awaitLeader()).isNotEqualTo(next);
        cluster.awaitLeader().put("after");
    }

    /** The transfer cannot succeed, and Raft accepts no writes during an attempt. */
    @Test
    void leadershipTransferToADownMemberDoesNotBlockWrites() throws Exception {
        cluster = new LocalCluster(directory, 3, Map.of(Flag.ELECTION_TIMEOUT, "2000"));
        LocalMember leader = cluster.awaitLeader();
        LocalMember lost = cluster.awaitFollower();
        MoveLeaderRequest move =
                MoveLeaderRequest.newBuilder().setTargetID(lost.id()).build();
        cluster.stop(lost);

        ListenableFuture<?> moved =
                MaintenanceGrpc.newFutureStub(leader.channel()).moveLeader(move);

        // More writes than could slip in between back-to-back attempts before the test times out.
        for (int i = 0; i < 2000; i++) {
            leader.put("meanwhile " + i);
        }
        assertThat(moved.isDone()).isFalse();
        moved.cancel(true);
    }

    /** Without a transfer, the followers would wait most of a minute before an election. */
    @Test
    void leaderTransfersLeadershipBeforeItStops() throws Exception {
        cluster = new LocalCluster(directory, 3, Map.of(Flag.ELECTION_TIMEOUT, "2000"));
        LocalMember leader = cluster.awaitLeader();
        for (LocalMember member : List.copyOf(cluster.members())) {
            if (member != leader) {
                cluster.stop(member);
                cluster.join(member.name(), Map.of(Flag.ELECTION_TIMEOUT, "50000"));
            }
        }

        cluster.stop(leader);

        cluster.awaitLeader().put("after");
    }

    /** A slow network has megabytes of entries in flight. Heartbeats and reads queued after them would time out. */
    @Test
    void leadershipAndReadsSurviveACongestedNetwork() throws Exception {
        // Once narrow, each connection forwards 256 KiB more to the dialed member, and holds back the rest.
        AtomicBoolean narrow = new AtomicBoolean();
        AtomicInteger full = new AtomicInteger();
        TcpProxy.Filters congested = _ -> {
            AtomicInteger passed = new AtomicInteger();
            return chunk -> {
                if (narrow.get() && passed.addAndGet(chunk.length) > 256 << 10) {
                    full.incrementAndGet();
                    return Eventually.holds(LocalCluster.BOUND.multipliedBy(2), () -> !narrow.get());
                }
                return true;
            };
        };
        Queue<TcpProxy> proxies = new ConcurrentLinkedQueue<>();
        try {
            cluster = new LocalCluster(directory, 3, Map.of(Flag.ELECTION_TIMEOUT, "1000"), url -> {
                int port = FreePorts.next();
                proxies.add(assertDoesNotThrow(
                        () -> new TcpProxy(new ServerSocket(), URI.create(url).getPort(), port, congested)));
                return "http://127.0.0.1:" + port;
            });
            LocalMember leader = cluster.awaitLeader();
            LocalMember follower = cluster.awaitFollower();
            follower.put("before");
            long term = leader.status().getRaftTerm();

            narrow.set(true);
            List<ListenableFuture<PutResponse>> puts = List.of(putMib(leader), putMib(follower));
            // Three connections block: from the leader to both followers, and from one follower to the leader.
            Eventually.await(LocalCluster.BOUND, () -> "the links are congested with entries", () -> full.get() == 3);

            // The read completes once a majority has received a heartbeat.
            assertThat(leader.has("before")).isTrue();
            assertThat(follower.has("before")).isTrue();
            assertThat(leader.status().getRaftTerm()).as("term").isEqualTo(term);
            assertThat(puts).noneMatch(ListenableFuture::isDone);

            narrow.set(false);
            for (ListenableFuture<PutResponse> put : puts) {
                var unused = put.get(20, TimeUnit.SECONDS);
            }
        } finally {
            proxies.forEach(TcpProxy::close);
        }
    }

    private static ListenableFuture<PutResponse> putMib(LocalMember member) {
        return KVGrpc.newFutureStub(member.channel()).put(Requests.put("large", new byte[1 << 20]));
    }

    @Test
    void listingAlarmsFailsWithoutAQuorum() throws Exception {
        start(2);
        LocalMember left = cluster.awaitFollower();
        cluster.stop(cluster.awaitLeader());

        assertThatThrownBy(() -> MaintenanceGrpc.newBlockingStub(left.channel())
                        .withDeadlineAfter(1, TimeUnit.SECONDS)
                        .alarm(AlarmRequest.getDefaultInstance()))
                .isInstanceOf(StatusRuntimeException.class);
    }

    @Test
    void onlyPossiblyStaleReadsSucceedWithoutAQuorum() throws Exception {
        start(2);
        cluster.awaitLeader().put("before");
        LocalMember left = cluster.awaitLeader();
        loseQuorum(left, cluster.awaitFollower());

        Eventually.await(
                LocalCluster.BOUND,
                () -> "the member reports that it has no leader",
                () -> left.get("/health").equals("503 {\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}\n"));
        assertThat(left.get("/health?serializable=true")).startsWith("200 ");
        assertThat(left.get("/livez")).isEqualTo("200 ok\n");
        assertThat(left.hasLocally("before")).isTrue();
        assertThatThrownBy(() -> left.has("before")).isInstanceOf(StatusRuntimeException.class);
        assertThatThrownBy(() -> KVGrpc.newBlockingStub(left.channel())
                        .withInterceptors(needsLeader())
                        .range(Requests.get("before", true)))
                .hasMessageContaining(EtcdError.NO_LEADER.text());
        MemberListRequest old = MemberListRequest.getDefaultInstance();
        assertThat(left.cluster().memberList(old).getMembersCount()).isEqualTo(2);
        assertThatThrownBy(() -> left.cluster()
                        .memberList(old.toBuilder().setLinearizable(true).build()))
                .isInstanceOf(StatusRuntimeException.class);
    }

    @Test
    void anyThreeOfFiveMembersStayAvailable() throws Exception {
        start(5);
        cluster.awaitLeader().put("by five");
        cluster.stop(cluster.awaitLeader());
        cluster.stop(cluster.awaitFollower());
        cluster.awaitLeader().put("by three");
        LocalMember left = cluster.awaitFollower();
        assertThat(left.has("by five")).isTrue();

        cluster.stop(cluster.awaitLeader());

        assertThatThrownBy(() -> left.has("by three")).isInstanceOf(StatusRuntimeException.class);
    }

    private static ClientInterceptor needsLeader() {
        return header("hasleader", "true");
    }

    private static ClientInterceptor header(String name, String value) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
        return MetadataUtils.newAttachHeadersInterceptor(headers);
    }

    /** Clients use round-robin, so the call after a login may reach a member that has not applied the login. */
    @Test
    void tokenIsImmediatelyValidOnEveryMember() throws Exception {
        cluster = new LocalCluster(directory, 3, Map.of(Flag.BCRYPT_COST, "4"));
        LocalMember leader = cluster.awaitLeader();
        AuthenticateRequest root = enableAuth(leader);
        AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(leader.channel());

        for (int i = 0; i < 10; i++) {
            ClientInterceptor token = header("token", auth.authenticate(root).getToken());
            for (LocalMember member : cluster.members()) {
                if (member != leader) {
                    assertThat(firstOfWatch(member, token).getCancelReason()).isEmpty();
                }
            }
        }
    }

    @Test
    void aNewUserLogsInAtOnceAtEachMember() throws Exception {
        cluster = new LocalCluster(directory, 3, Map.of(Flag.BCRYPT_COST, "4"));
        LocalMember leader = cluster.awaitLeader();
        AuthenticateRequest root = enableAuth(leader);
        AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(leader.channel());
        AuthGrpc.AuthBlockingStub asRoot =
                auth.withInterceptors(header("token", auth.authenticate(root).getToken()));

        for (LocalMember member : cluster.members()) {
            for (int i = 0; i < 5; i++) {
                AuthenticateRequest user = Requests.authenticate(member.name() + i, "p");
                var added = asRoot.userAdd(Requests.addUser(user.getName(), user.getPassword()));
                assertThat(added.hasHeader()).isTrue();
                assertThat(AuthGrpc.newBlockingStub(member.channel())
                                .authenticate(user)
                                .getToken())
                        .isNotEmpty();
            }
        }
    }

    /** Enables auth and returns root's login request. */
    private static AuthenticateRequest enableAuth(LocalMember member) {
        AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(member.channel());
        AuthenticateRequest root = Requests.authenticate("root", "secret");
        auth.userAdd(Requests.addUser(root.getName(), root.getPassword()));
        auth.userGrantRole(Requests.grantRole(root.getName(), "root"));
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
        return root;
    }

    @Test
    void tokenWithAFutureIndexDoesNotDelayCallsThatNeedNoToken() throws Exception {
        cluster = new LocalCluster(directory, 2, Map.of(Flag.BCRYPT_COST, "4"));
        LocalMember left = cluster.awaitLeader();
        LocalMember follower = cluster.awaitFollower();
        var unused = enableAuth(left);
        loseQuorum(left, follower);

        ClientInterceptor token = header("token", "abc.1000000");
        assertThat(HealthGrpc.newBlockingStub(left.channel())
                        .withInterceptors(token)
                        .withDeadlineAfter(3, TimeUnit.SECONDS)
                        .check(HealthCheckRequest.getDefaultInstance())
                        .getStatus())
                .isEqualTo(ServingStatus.SERVING);
        assertThatThrownBy(() -> KVGrpc.newBlockingStub(left.channel())
                        .withInterceptors(token, needsLeader())
                        .withDeadlineAfter(3, TimeUnit.SECONDS)
                        .range(Requests.get("a")))
                .hasMessageContaining(EtcdError.NO_LEADER.text());
    }

    /** A lagging member learns that auth is enabled only through the linearizable read. */
    @Test
    void memberListChecksAuthAfterTheLinearizableRead() throws Exception {
        cluster = new LocalCluster(directory, 2, Map.of(Flag.BCRYPT_COST, "4"));
        LocalMember leader = cluster.awaitLeader();
        LocalMember left = cluster.awaitFollower();
        var unused = enableAuth(leader);
        MemberListRequest request =
                MemberListRequest.newBuilder().setLinearizable(true).build();
        assertThatThrownBy(() -> left.cluster().memberList(request)).hasMessageContaining(EtcdError.USER_EMPTY.text());

        cluster.stop(leader);

        assertThatThrownBy(() ->
                        left.cluster().withDeadlineAfter(1, TimeUnit.SECONDS).memberList(request))
                .isInstanceOf(StatusRuntimeException.class)
                .hasMessageNotContaining(EtcdError.USER_EMPTY.text());
    }

    private static WatchResponse firstOfWatch(LocalMember member, ClientInterceptor token) throws Exception {
        CompletableFuture<WatchResponse> first = new CompletableFuture<>();
        StreamObserver<WatchRequest> call = WatchGrpc.newStub(member.channel())
                .withInterceptors(token)
                .watch(new StreamObserver<>() {
                    @Override
                    public void onNext(WatchResponse response) {
                        first.complete(response);
                    }

                    @Override
                    public void onError(Throwable failure) {
                        first.completeExceptionally(failure);
                    }

                    @Override
                    public void onCompleted() {}
                });
        call.onNext(Requests.watch(WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("a"))));
        return first.get(20, TimeUnit.SECONDS);
    }

    @Test
    void requireLeaderKeepAliveClosesWithoutALeader() throws Exception {
        start(2);
        LocalMember left = cluster.awaitFollower();
        BlockingQueue<String> reported = new LinkedBlockingQueue<>();
        StreamObserver<LeaseKeepAliveRequest> call =
                keepAlive(LeaseGrpc.newStub(left.channel()).withInterceptors(needsLeader()), reported);
        call.onNext(LeaseKeepAliveRequest.newBuilder().setID(7).build());
        assertThat(reported.poll(20, TimeUnit.SECONDS)).isEqualTo("ttl 0");

        cluster.stop(cluster.awaitLeader());

        assertThat(reported.poll(30, TimeUnit.SECONDS)).isEqualTo("UNAVAILABLE: " + EtcdError.NO_LEADER.text());
    }

    /** Opens a keep-alive stream that reports each response and the final status. */
    private static StreamObserver<LeaseKeepAliveRequest> keepAlive(
            LeaseGrpc.LeaseStub leases, BlockingQueue<String> reported) {
        return leases.leaseKeepAlive(new StreamObserver<>() {
            @Override
            public void onNext(LeaseKeepAliveResponse response) {
                reported.add("ttl " + response.getTTL());
            }

            @Override
            public void onError(Throwable failure) {
                reported.add(String.valueOf(failure.getMessage()));
            }

            @Override
            public void onCompleted() {
                reported.add("completed");
            }
        });
    }

    @Test
    void leaderOnlyRequestWaitsForALeaderUntilItTimesOut() throws Exception {
        start(2);
        LocalMember left = cluster.awaitLeader();
        loseQuorum(left, cluster.awaitFollower());

        ListenableFuture<MemberPromoteResponse> promotion = ClusterGrpc.newFutureStub(left.channel())
                .withExecutor(Runnable::run) // delivers a rejection synchronously
                .memberPromote(MemberPromoteRequest.newBuilder().setID(7).build());
        assertThat(promotion.isDone()).isFalse();
        assertThatThrownBy(() -> LeaseGrpc.newBlockingStub(left.channel())
                        .withDeadlineAfter(20, TimeUnit.SECONDS)
                        .leaseTimeToLive(
                                LeaseTimeToLiveRequest.newBuilder().setID(7).build()))
                .hasMessageContaining(EtcdError.NO_LEADER.text());
        assertThatThrownBy(() -> promotion.get(20, TimeUnit.SECONDS)).hasMessageContaining(EtcdError.NO_LEADER.text());
    }

    /** As in etcd. Otherwise kubelet's probes would keep killing the member before its peers start. */
    @Test
    void memberWaitingForPeersServesHealthChecks() throws Exception {
        String own = "http://127.0.0.1:" + FreePorts.next();
        String metrics = "127.0.0.1:" + FreePorts.next();
        MetaStoreServer alone = MetaStoreServer.builder()
                .name("m1")
                .dataDir(directory.resolve("m1"))
                .engine(StorageEngine.MEMORY)
                .option(Flag.UNSAFE_NO_FSYNC, "true")
                .option(Flag.LISTEN_PEER_URLS, own)
                .option(Flag.INITIAL_ADVERTISE_PEER_URLS, own)
                .option(Flag.INITIAL_CLUSTER, "m1=" + own + ",m2=http://127.0.0.1:" + FreePorts.next())
                .option(Flag.LISTEN_METRICS_URLS, "http://" + metrics)
                .option(Flag.MEMBERSHIP_CHECKS, "false") // founds the cluster without m2
                .build();
        FutureTask<MetaStoreServer> start = new FutureTask<>(alone::start);
        Thread starter = new Thread(start, "starter");
        starter.setDaemon(true);
        starter.start();
        try {
            Eventually.await(
                    LocalCluster.BOUND,
                    () -> "/livez responds",
                    () -> LocalCluster.get(metrics, "/livez").equals("200 ok\n"));
            assertThat(LocalCluster.get(metrics, "/health")).startsWith("503").contains("RAFT NO LEADER");
            assertThat(LocalCluster.get(metrics, "/health?serializable=true")).startsWith("200");
            assertThat(LocalCluster.get(metrics, "/metrics")).startsWith("200").contains("etcd_server_has_leader 0");
            assertThat(start).isNotDone();
        } finally {
            alone.close();
        }
    }

    /** Stops the follower of two members. A stopping leader would hand over, and its successor could lead for a moment. */
    private void loseQuorum(LocalMember leader, LocalMember follower) {
        cluster.stop(follower);
        Eventually.await(
                LocalCluster.BOUND,
                () -> "no leader",
                () -> leader.get("/health").contains("RAFT NO LEADER"));
    }
}
