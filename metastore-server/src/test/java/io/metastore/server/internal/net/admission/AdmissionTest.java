package io.metastore.server.internal.net.admission;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthRoleAddRequest;
import io.metastore.api.rpc.AuthRoleDeleteRequest;
import io.metastore.api.rpc.AuthRoleListRequest;
import io.metastore.api.rpc.CampaignRequest;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.ElectionGrpc;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaderKey;
import io.metastore.api.rpc.LeaderRequest;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseKeepAliveResponse;
import io.metastore.api.rpc.LeaseTimeToLiveRequest;
import io.metastore.api.rpc.LockGrpc;
import io.metastore.api.rpc.LockRequest;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.MemberUpdateRequest;
import io.metastore.api.rpc.ProclaimRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.PutResponse;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.SnapshotRequest;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.UnlockRequest;
import io.metastore.api.rpc.WatchCancelRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.api.rpc.WatchRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.net.transport.RawHttp2;
import io.metastore.server.internal.services.grpc.EmbeddedMember;
import io.metastore.server.internal.services.grpc.wire.Request;
import io.metastore.server.internal.services.grpc.wire.ResponseBudget;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import io.metastore.server.process.TestClient;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests admission control on a member with the smallest memory budget, which leaves 8 MiB for clients. */
@Tag("long")
@Timeout(120)
class AdmissionTest {
    private static final ByteString KEY = ByteString.copyFromUtf8("k");
    private static final int MEGABYTE = 1_000_000;

    @TempDir
    Path directory;

    private EmbeddedMember member;
    private ManagedChannel channel;

    private void start(Map<Flag, String> flags) throws Exception {
        Map<Flag, String> all = new HashMap<>(flags);
        all.put(Flag.MEMORY_BUDGET, Integer.toString(32 << 20));
        all.put(Flag.UNSAFE_NO_FSYNC, "true");
        member = EmbeddedMember.start(directory, StorageEngine.ROCKSDB, all);
        channel = NettyChannelBuilder.forTarget(endpoint())
                .usePlaintext()
                .flowControlWindow(64 << 10)
                .disableRetry()
                .build();
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        member.close();
    }

    @Test
    void largeRequestsWaitForMemoryAndReleaseIt() throws Exception {
        start(Map.of());
        var kv = KVGrpc.newFutureStub(channel);
        List<ListenableFuture<PutResponse>> puts = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            puts.add(kv.put(put(MEGABYTE)));
            puts.add(kv.put(put(5_000)));
            puts.add(kv.withCompression("gzip").put(put(MEGABYTE)));
        }

        assertThat(Futures.allAsList(puts).get()).hasSize(30);
        awaitMetric("used_bytes", "requests", 0);
        awaitMetric("used_bytes", "buffered_input", 0);
    }

    @Test
    void unreadSnapshotHoldsMemoryUntilItIsCanceled() throws Exception {
        start(Map.of());
        KVGrpc.newBlockingStub(channel).put(put(MEGABYTE));

        var snapshot = unread(MaintenanceGrpc.getSnapshotMethod(), SnapshotRequest.getDefaultInstance());
        awaitMetric("used_bytes", "snapshots", 2 << 20);

        snapshot.call.cancel("enough", null);
        awaitMetric("used_bytes", "snapshots", 0);
    }

    @Test
    void unreadObserverHoldsMemoryForOneValueAndLaterReceivesAll() throws Exception {
        start(Map.of());
        var election = ElectionGrpc.newBlockingStub(member.channel());
        ByteString value = ByteString.copyFrom(new byte[MEGABYTE / 4]);
        LeaderKey leader = election.campaign(CampaignRequest.newBuilder()
                        .setName(KEY)
                        .setValue(value)
                        .build())
                .getLeader();
        LeaderRequest request = LeaderRequest.newBuilder().setName(KEY).build();
        long charge = 2L * election.leader(request).getSerializedSize();

        var observer = unread(ElectionGrpc.getObserveMethod(), request);
        awaitMetric("used_bytes", "observers", charge);
        for (int i = 0; i < 20; i++) {
            election.proclaim(ProclaimRequest.newBuilder()
                    .setLeader(leader)
                    .setValue(value)
                    .build());
        }
        awaitMetric("used_bytes", "observers", charge);

        observer.call.request(21);
        for (int version = 1; version <= 21; version++) {
            assertThat(observer.responses.take().getKv().getVersion()).isEqualTo(version);
        }
        awaitMetric("used_bytes", "observers", 0);
    }

    @Test
    void unreadLeaderResponseLosesItsMemoryToAWaitingCall() throws Exception {
        start(Map.of());
        var election = ElectionGrpc.newBlockingStub(channel);
        election.campaign(CampaignRequest.newBuilder()
                .setName(KEY)
                .setValue(ByteString.copyFrom(new byte[MEGABYTE]))
                .build());
        LeaderRequest request = LeaderRequest.newBuilder().setName(KEY).build();
        var leader = election.leader(request);

        var unread = unread(ElectionGrpc.getLeaderMethod(), request);
        awaitMetric("used_bytes", "observers", 2L * leader.getSerializedSize());

        assertThat(election.leader(request).getKv()).isEqualTo(leader.getKv());
        unread.call.request(1);
        assertThat(unread.status.get().isOk()).isFalse();
        awaitMetric("used_bytes", "observers", 0);
    }

    @Test
    void unreadListsOfALeasesKeysAndOfRolesHoldMemoryUntilTheyAreCanceled() throws Exception {
        start(Map.of());
        TestClient client = TestClient.of(channel);
        long lease = client.grant(0, 600);
        var auth = AuthGrpc.newBlockingStub(channel);
        for (int i = 0; i < 100; i++) {
            String name = i + "x".repeat(1000);
            client.kv().put(Requests.put(name, "").toBuilder().setLease(lease).build());
            auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
        }
        var keys =
                LeaseTimeToLiveRequest.newBuilder().setID(lease).setKeys(true).build();
        var roles = AuthRoleListRequest.getDefaultInstance();
        long bytes = client.leases().leaseTimeToLive(keys).getSerializedSize()
                + auth.roleList(roles).getSerializedSize();

        var calls = List.of(
                unread(LeaseGrpc.getLeaseTimeToLiveMethod(), keys), unread(AuthGrpc.getRoleListMethod(), roles));
        awaitMetric("used_bytes", "responses", 2 * bytes);

        calls.forEach(call -> call.call.cancel("enough", null));
        awaitMetric("used_bytes", "responses", 0);
    }

    @Test
    void unreadJsonResponsesLoseTheirMemoryToAWaitingRead() throws Exception {
        start(Map.of());
        TestClient client = TestClient.of(channel);
        client.kv().put(put(MEGABYTE));
        // The values are the header, the entry, its key and its value.
        long charge = 2L * client.get("k").getSerializedSize() + 4 * ResponseBudget.JSON_VALUE_BYTES;

        try (RawHttp2 unread = new RawHttp2(URI.create("http://" + endpoint()))) {
            for (int responses = 1; responses <= 2; responses++) {
                unread.post("/v3/kv/range", "application/json", "{\"key\":\"aw==\"}");
                awaitMetric("used_bytes", "responses", responses * charge);
            }

            assertThat(client.get("k").getKvsCount()).isOne();
        }
    }

    private <Q, R> Call<Q, R> unread(MethodDescriptor<Q, R> method, Q request) {
        Call<Q, R> unread = new Call<>(method, 0);
        unread.call.sendMessage(request);
        unread.call.halfClose();
        return unread;
    }

    @Test
    void stalledCallsLoseTheirMemoryToWaitingOnesAndTheConnectionSurvives() throws Exception {
        start(Map.of());
        var stalledWatch = watch(KEY, 1);
        var stalledPut = unfinishedPut(MEGABYTE);
        awaitMetric("used_bytes", "requests", 4L * put(MEGABYTE).getSerializedSize());
        KVGrpc.newBlockingStub(member.channel()).put(put(MEGABYTE));
        var healthy = watch(KEY, 10);
        var waiting = KVGrpc.newFutureStub(channel).put(put(MEGABYTE));
        KVGrpc.newBlockingStub(member.channel()).put(put(MEGABYTE));

        waiting.get();
        assertThat(stalledPut.status.get().getDescription()).isEqualTo(EtcdError.TOO_MANY_REQUESTS.text());
        assertThat(healthy.responses.take().getEventsCount()).isEqualTo(1);
        stalledWatch.call.request(10);
        assertThat(stalledWatch.status.get().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(healthy.status).isNotDone();
    }

    @Test
    void fanOutAboveTheMemoryLimitReachesEveryWatcherInOrder() throws Exception {
        start(Map.of());
        List<Call<WatchRequest, WatchResponse>> watches = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            watches.add(watch(KEY, 10));
        }
        for (int i = 0; i < 6; i++) {
            KVGrpc.newBlockingStub(member.channel()).put(put(MEGABYTE));
        }

        for (var watch : watches) {
            for (int version = 1; version <= 6; version++) {
                assertThat(watch.responses.take().getEvents(0).getKv().getVersion())
                        .isEqualTo(version);
            }
        }
        awaitMetric("used_bytes", "events", 0);
    }

    @Test
    void excessCallsAreRefusedWhileRenewalsAndHealthChecksAreServed() throws Exception {
        start(Map.of());
        long lease = grant();
        var calls = IntStream.range(0, 300).mapToObj(i -> unfinishedPut(1)).toList();

        assertThat(calls.get(299).status.get().getDescription()).isEqualTo(EtcdError.TOO_MANY_REQUESTS.text());
        assertThatThrownBy(() -> KVGrpc.newBlockingStub(channel).put(put(1)))
                .hasMessageContaining(EtcdError.TOO_MANY_REQUESTS.text());
        assertRenews(lease);
        watch(KEY, 1);
        assertStatusIsServed();
        assertThat(calls.get(0).status).isNotDone();

        channel.shutdownNow();
        awaitMetric("used_bytes", "calls", 0);
    }

    @Test
    void excessStreamsOfOneKindLeaveAllOtherCallsAlone() throws Exception {
        start(Map.of());
        long lease = grant();
        var watches = open(WatchGrpc.getWatchMethod(), 1200);

        assertThat(watches.get(1199).status.get().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(watches.get(600).status).isNotDone();
        assertServesManyPuts();
        for (int i = 0; i < 100; i++) {
            assertRenews(lease);
        }

        var renewals = open(LeaseGrpc.getLeaseKeepAliveMethod(), 500);
        var locks = open(LockGrpc.getLockMethod(), 500);
        assertThat(renewals.get(0).status.get().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(locks.get(499).status.get().getDescription()).isEqualTo(EtcdError.TOO_MANY_REQUESTS.text());
        assertServesManyPuts();

        channel.shutdownNow();
        for (String use : List.of("watches", "keep_alives", "locks", "calls")) {
            awaitMetric("used_bytes", use, 0);
        }
    }

    /** jetcd 0.7.6 leaves the stream of each keepAliveOnce open. */
    @Test
    void leakedKeepAliveStreamsMakeWayForNewOnes() throws Exception {
        start(Map.of());
        long lease = grant();
        ManagedChannel leaking = channel;
        ManagedChannel other = member.connect();
        channel = other;
        var ofOtherConnection = assertRenews(lease);
        channel = leaking;
        try {
            assertStatusIsServed();
            // Its client stops reading, so the member stops reading too, and renewals stay unanswered.
            var busy = new Call<>(LeaseGrpc.getLeaseKeepAliveMethod(), 1);
            for (int i = 0; i < 20_000; i++) {
                busy.call.sendMessage(
                        LeaseKeepAliveRequest.newBuilder().setID(lease).build());
            }
            var inUse = assertRenews(lease);
            var leaked = assertRenews(lease);
            for (int i = 0; i < 1000; i++) {
                assertRenews(lease);
                if (i % 100 == 0) {
                    assertRenews(inUse, lease);
                }
            }

            assertThat(leaked.status.get().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            busy.call.request(20_000);
            for (int i = 0; i < 20_000; i++) {
                assertThat(busy.responses.take().getTTL()).isEqualTo(600);
            }
            assertRenews(inUse, lease);
            assertRenews(ofOtherConnection, lease);
            awaitMetric("refusals_total", "keep_alives", 0);
        } finally {
            other.shutdownNow();
        }
    }

    @Test
    void transactionsWaitForTheMemoryOfTheirOperations() throws Exception {
        start(Map.of());
        // The first response is not read, and is larger than the stream's window.
        var unread = new Call<>(
                KVGrpc.getTxnMethod().toBuilder()
                        .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                        .build(),
                0);
        unread.call.sendMessage(wideTxn(25));
        unread.call.halfClose();
        awaitMetric("used_bytes", "operations", objectBytes(wideTxn(25)));

        var kv = KVGrpc.newFutureStub(channel);
        var waiting = IntStream.range(0, 4).mapToObj(i -> kv.txn(wideTxn(10))).toList();
        var canceled = kv.txn(wideTxn(10));
        kv.txn(wideTxn(1)).get();
        assertThat(waiting).noneMatch(Future::isDone);
        canceled.cancel(true);

        assertThat(Futures.allAsList(waiting).get()).allMatch(response -> response.getResponsesCount() == 10);
        awaitMetric("used_bytes", "operations", 0);
    }

    @Test
    void transactionThatNoWaitWouldMakeFitIsRefusedWithTheCause() throws Exception {
        start(Map.of());
        var kv = KVGrpc.newBlockingStub(channel);
        TxnRequest compares = TxnRequest.newBuilder()
                .addAllCompare(Collections.nCopies(700_000, Compare.getDefaultInstance()))
                .build();

        assertThatThrownBy(() -> kv.txn(compares))
                .hasMessageContainingAll("RESOURCE_EXHAUSTED", "too many operations", "--memory-budget");
        assertThat(kv.txn(wideTxn(40)).getResponsesCount()).isEqualTo(40);
    }

    @Test
    void listsOfOtherRequestsAreBoundedToo() throws Exception {
        start(Map.of());
        var cluster = ClusterGrpc.newBlockingStub(channel);
        var letters = MemberUpdateRequest.newBuilder().addAllPeerURLs(Collections.nCopies(1000, "a"));
        var urls = MemberUpdateRequest.newBuilder().addAllPeerURLs(Collections.nCopies(1000, "http://a:1"));
        assertThatThrownBy(() -> cluster.memberUpdate(letters.build())).hasMessageContaining("too many values");
        assertThatThrownBy(() -> cluster.memberUpdate(urls.build())).hasMessageContaining("member not found");

        var stream = watch(KEY, 10);
        stream.call.sendMessage(createWithFilters(10_000));
        assertThat(stream.responses.take().getCreated()).isTrue();
        stream.call.sendMessage(createWithFilters(MEGABYTE));
        assertThat(stream.status.get().getDescription()).isEqualTo(EtcdError.TOO_MANY_REQUESTS.text());
        awaitMetric("used_bytes", "buffered_input", 0);
    }

    @Test
    void connectionAtTheLimitLeavesRoomForAnotherAtItsAddress() throws Exception {
        start(Map.of());
        assertThat(open(WatchGrpc.getWatchMethod(), 1200).get(1199).status.get().isOk())
                .isFalse();
        ManagedChannel greedy = channel;
        channel = member.connect();

        try {
            for (int i = 0; i < 40; i++) {
                watch(KEY, 1);
            }
        } finally {
            greedy.shutdownNow();
        }
    }

    /** jetcd half-closes the stream of a watcher that it has closed, or that the member has refused or canceled. */
    @Test
    void halfClosedStreamWithoutALiveWatchIsFreedAndGetsNoStatus() throws Exception {
        start(Map.of());
        var kv = KVGrpc.newBlockingStub(channel);
        kv.put(put(1));
        kv.compact(Requests.compact(kv.put(put(1)).getHeader().getRevision(), false));
        open(WatchGrpc.getWatchMethod(), 4); // the connection's free streams
        List<List<WatchRequest>> endings =
                List.of(List.of(create(KEY), cancel(0)), List.of(createFrom(-1)), List.of(createFrom(1)), List.of());
        List<Call<WatchRequest, WatchResponse>> abandoned = new ArrayList<>();

        for (int i = 0; i < 1200; i++) {
            var stream = new Call<>(WatchGrpc.getWatchMethod(), 10);
            List<WatchRequest> requests = endings.get(i % endings.size());
            requests.forEach(stream.call::sendMessage);
            stream.call.halfClose();
            while (!requests.isEmpty() && !stream.responses.take().getCanceled()) {
                // The response that ends the watch arrives before the stream is freed.
            }
            abandoned.add(stream);
        }

        awaitMetric("used_bytes", "watches", 0);
        assertStatusIsServed();
        assertThat(abandoned).noneMatch(stream -> stream.status.isDone());
        abandoned.forEach(stream -> stream.call.cancel("done", null));
        assertServesManyPuts();
    }

    @Test
    void halfClosedStreamKeepsItsEventsAndItsLastResponses() throws Exception {
        start(Map.of());
        var live = watch(KEY, 10);
        live.call.halfClose();
        var unread = watch(KEY, 1);
        for (int i = 0; i < 3; i++) {
            KVGrpc.newBlockingStub(channel).put(put(40_000));
            assertThat(live.responses.take().getEventsCount()).isEqualTo(1);
        }

        unread.call.sendMessage(cancel(0));
        unread.call.halfClose();
        assertStatusIsServed();
        unread.call.request(10);

        WatchResponse response = unread.responses.take();
        assertThat(response.getEventsCount()).isPositive();
        while (!response.getCanceled()) {
            response = unread.responses.take();
        }
    }

    @Test
    void requestBeyondTheBudgetIsRefusedWithTheCause() throws Exception {
        start(Map.of(Flag.MAX_REQUEST_BYTES, Integer.toString(64 << 20)));
        var kv = KVGrpc.newBlockingStub(channel);
        for (var client : List.of(kv, kv.withCompression("gzip"), KVGrpc.newBlockingStub(member.channel()))) {
            assertThatThrownBy(() -> client.put(put(3 * MEGABYTE)))
                    .hasMessageContainingAll("RESOURCE_EXHAUSTED", "--memory-budget");
            client.put(put(2 * MEGABYTE));
        }
    }

    @Test
    void watchesAreLimitedByTheSizeOfTheirKeys() throws Exception {
        start(Map.of());
        ByteString key = ByteString.copyFrom(new byte[MEGABYTE]);
        var stream = watch(key, 10);

        stream.call.sendMessage(create(key));

        assertThat(stream.responses.take().getCancelReason()).contains("--memory-budget");
        stream.call.cancel("done", null);
        awaitMetric("used_bytes", "watches", 0);
    }

    @Test
    void rolesAreRefusedAtTheLimitUntilOneIsDeleted() throws Exception {
        start(Map.of());
        var auth = AuthGrpc.newBlockingStub(channel);
        String first = "a".repeat(200_000);
        var second =
                AuthRoleAddRequest.newBuilder().setName("b".repeat(200_000)).build();
        auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(first).build());

        assertThatThrownBy(() -> auth.roleAdd(second)).hasMessageContainingAll("RESOURCE_EXHAUSTED", "--memory-budget");
        auth.roleDelete(AuthRoleDeleteRequest.newBuilder().setRole(first).build());
        auth.roleAdd(second);
    }

    @Test
    void maxConcurrentRequestsSparesStreamsAndHealthChecks() throws Exception {
        start(Map.of(Flag.MAX_CONCURRENT_REQUESTS, "1"));
        var kv = KVGrpc.newBlockingStub(channel);
        kv.put(put(1));
        var open = unfinishedPut(1);

        watch(KEY, 1);
        assertStatusIsServed();
        assertThatThrownBy(() -> kv.put(put(1))).hasMessageContaining(EtcdError.TOO_MANY_REQUESTS.text());

        open.call.cancel("done", null);
        assertStatusIsServed();
        kv.put(put(1));
    }

    @Test
    void connectionsOverMaxConnectionsWait() throws Exception {
        start(Map.of(Flag.MAX_CONNECTIONS, "1"));
        assertStatusIsServed();
        ManagedChannel first = channel;
        channel = member.connect();

        assertThatThrownBy(() -> KVGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(500, TimeUnit.MILLISECONDS)
                        .put(put(1)))
                .hasMessageContaining("DEADLINE_EXCEEDED");
        first.shutdownNow();
        assertStatusIsServed();
    }

    @Test
    void waitingLocksDoNotBlockTheUnlock() throws Exception {
        start(Map.of());
        var locks = LockGrpc.newFutureStub(channel).withCompression("gzip");
        List<ListenableFuture<?>> unlocks = new ArrayList<>();
        for (int id = 1; id <= 40; id++) {
            TestClient.of(channel).grant(id, 600);
        }
        for (int id = 1; id <= 40; id++) {
            unlocks.add(Futures.transformAsync(
                    locks.lock(
                            LockRequest.newBuilder().setName(KEY).setLease(id).build()),
                    held -> locks.unlock(
                            UnlockRequest.newBuilder().setKey(held.getKey()).build()),
                    Runnable::run));
        }

        assertThat(Futures.allAsList(unlocks).get()).hasSize(40);
    }

    private long grant() {
        return TestClient.of(channel).grant(0, 600);
    }

    /** Leaves the stream open. */
    private Call<LeaseKeepAliveRequest, LeaseKeepAliveResponse> assertRenews(long lease) throws InterruptedException {
        var stream = new Call<>(LeaseGrpc.getLeaseKeepAliveMethod(), 100);
        assertRenews(stream, lease);
        return stream;
    }

    private static void assertRenews(Call<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream, long lease)
            throws InterruptedException {
        stream.call.sendMessage(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
        assertThat(stream.responses.take().getTTL()).isEqualTo(600);
    }

    /** Nested reads, within the limit on operations: {@code width} cubed of them. */
    private static TxnRequest wideTxn(int width) {
        RequestOp.Builder operation =
                RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(KEY));
        for (int level = 0; level < 3; level++) {
            operation.setRequestTxn(
                    TxnRequest.newBuilder().addAllSuccess(Collections.nCopies(width, operation.build())));
        }
        return operation.getRequestTxn();
    }

    private static long objectBytes(TxnRequest txn) {
        return Request.marshaller(MethodDescriptor.MethodType.UNARY, txn)
                .parse(txn.toByteString().newInput())
                .unparsed()
                .objectBytes();
    }

    private static WatchRequest createWithFilters(int filters) {
        return Requests.watch(
                WatchCreateRequest.newBuilder().setKey(KEY).addAllFiltersValue(Collections.nCopies(filters, 0)));
    }

    private void assertServesManyPuts() throws Exception {
        var kv = KVGrpc.newFutureStub(channel);
        var puts = IntStream.range(0, 150).mapToObj(i -> kv.put(put(1))).toList();
        assertThat(Futures.allAsList(puts).get()).hasSize(150);
    }

    /** Opens streams that send only their headers. */
    private <Q, R> List<Call<Q, R>> open(MethodDescriptor<Q, R> method, int streams) {
        assertStatusIsServed(); // calls that wait for the connection could start in any order
        var streaming = method.toBuilder()
                .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                .build();
        return IntStream.range(0, streams)
                .mapToObj(i -> new Call<>(streaming, 1))
                .toList();
    }

    private static WatchRequest createFrom(long revision) {
        return Requests.watch(WatchCreateRequest.newBuilder().setKey(KEY).setStartRevision(revision));
    }

    private static WatchRequest cancel(long watchId) {
        return WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(watchId))
                .build();
    }

    private void assertStatusIsServed() {
        assertThat(TestClient.of(channel).status().getLeader()).isNotZero();
    }

    private String endpoint() {
        return member.server().clientEndpoints().get(0);
    }

    private void awaitMetric(String name, String use, long expected) {
        String series = "metastore_client_memory_" + name + "{use=\"" + use + "\"} ";
        Eventually.await(Duration.ofSeconds(60), () -> series + expected, () -> {
            try (InputStream in =
                    URI.create("http://" + endpoint() + "/metrics").toURL().openStream()) {
                return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                        .lines()
                        .anyMatch(line -> line.startsWith(series)
                                && (long) Double.parseDouble(line.substring(series.length())) == expected);
            }
        });
    }

    private static PutRequest put(int bytes) {
        return Requests.put(KEY, ByteString.copyFrom(new byte[bytes]));
    }

    private static WatchRequest create(ByteString key) {
        return Requests.watch(WatchCreateRequest.newBuilder().setKey(key));
    }

    /** Sends a put, but never half-closes its stream. */
    private Call<PutRequest, PutResponse> unfinishedPut(int bytes) {
        var put = new Call<>(
                KVGrpc.getPutMethod().toBuilder()
                        .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                        .build(),
                1);
        put.call.sendMessage(put(bytes));
        return put;
    }

    private Call<WatchRequest, WatchResponse> watch(ByteString key, int responsesToRead) throws InterruptedException {
        var watch = new Call<>(WatchGrpc.getWatchMethod(), responsesToRead);
        watch.call.sendMessage(create(key));
        assertThat(watch.responses.take().getCanceled()).isFalse();
        return watch;
    }

    private final class Call<Q, R> extends ClientCall.Listener<R> {
        final ClientCall<Q, R> call;
        final BlockingQueue<R> responses = new LinkedBlockingQueue<>();
        final CompletableFuture<Status> status = new CompletableFuture<>();

        Call(MethodDescriptor<Q, R> method, int responsesToRead) {
            call = channel.newCall(method, CallOptions.DEFAULT);
            call.start(this, new Metadata());
            if (responsesToRead > 0) {
                call.request(responsesToRead);
            }
        }

        @Override
        public void onMessage(R response) {
            responses.add(response);
        }

        @Override
        public void onClose(Status result, Metadata trailers) {
            status.complete(result);
        }
    }
}
