package io.metastore.server.internal.services.grpc;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.AuthRoleGetRequest;
import io.metastore.api.rpc.CampaignRequest;
import io.metastore.api.rpc.ElectionGrpc;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LockGrpc;
import io.metastore.api.rpc.LockRequest;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.Permission;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.services.grpc.auth.AuthFixture;
import io.metastore.server.internal.services.grpc.watch.WatchCall;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import io.metastore.server.process.TestClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The differences from etcd that docs/reference/compatibility.md and the tests' README list, and that no test of a single service shows on a member. */
@Timeout(60)
@Tag("long")
class KnownDifferencesTest {
    @TempDir
    Path directory;

    private EmbeddedMember member;

    @AfterEach
    void stop() {
        member.close();
    }

    @ParameterizedTest
    @EnumSource
    void idleWatchGetsProgressAtShutdown(StorageEngine engine) throws Exception {
        member = EmbeddedMember.start(directory, engine);
        ManagedChannel network = member.connect();
        try {
            List<WatchCall> watches = List.of(WatchCall.open(network), WatchCall.open(member.channel()));
            for (WatchCall watch : watches) {
                watch.create(WatchCreateRequest.newBuilder()
                        .setKey(copyFromUtf8("quiet"))
                        .setProgressNotify(true));
                assertThat(watch.next().getCreated()).isTrue();
            }
            long revision = AuthFixture.put(network, "other");

            member.server().close();

            for (WatchCall watch : watches) {
                assertThat(watch.next().getHeader().getRevision()).isEqualTo(revision);
                assertThat(watch.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            }
        } finally {
            network.shutdownNow();
        }
    }

    @ParameterizedTest
    @EnumSource
    void everyKeysOnlyReadReportsTheLease(StorageEngine engine) throws Exception {
        member = EmbeddedMember.start(directory, engine);
        TestClient.of(member.channel()).grant(7, 600);
        for (String value : List.of("small", "large".repeat(10_000))) {
            var put = kv().put(Requests.put("k" + value.length(), value, 7));
            assertThat(put.hasHeader()).isTrue();
        }
        assertKeysOnlyReadsReportLease(7);

        member.close();
        member = EmbeddedMember.start(directory, engine);

        assertKeysOnlyReadsReportLease(7);
    }

    private void assertKeysOnlyReadsReportLease(long lease) {
        RangeRequest all = everything().setKeysOnly(true).build();
        TxnRequest txn = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestRange(all))
                .build();
        List<KeyValue> found = new ArrayList<>(kv().range(all).getKvsList());
        found.addAll(kv().range(all.toBuilder()
                        .setSortTarget(RangeRequest.SortTarget.MOD)
                        .build())
                .getKvsList());
        found.addAll(kv().range(all.toBuilder().setRevision(2).build()).getKvsList());
        found.addAll(kv().range(all.toBuilder()
                        .setKey(copyFromUtf8("k50000"))
                        .clearRangeEnd()
                        .build())
                .getKvsList());
        found.addAll(kv().txn(txn).getResponses(0).getResponseRange().getKvsList());
        found.addAll(streamed(all));
        assertThat(found)
                .hasSize(10)
                .allMatch(kv -> kv.getLease() == lease && kv.getValue().isEmpty());
    }

    @Test
    void sortKeepsTiesInKeyOrderAndAStreamHasEachKeyOnce() throws Exception {
        member = EmbeddedMember.start(directory, StorageEngine.MEMORY);
        List<ByteString> keys =
                IntStream.range(100, 200).mapToObj(i -> copyFromUtf8("k" + i)).toList();
        for (int i = keys.size() - 1; i >= 0; i--) {
            AuthFixture.put(member.channel(), keys.get(i).toStringUtf8());
        }
        RangeRequest byVersion = everything()
                .setSortTarget(RangeRequest.SortTarget.VERSION)
                .setSortOrder(RangeRequest.SortOrder.DESCEND)
                .build();

        assertThat(kv().range(byVersion).getKvsList())
                .extracting(KeyValue::getKey)
                .isEqualTo(keys);
        assertThat(streamed(
                        everything().setSortTarget(RangeRequest.SortTarget.MOD).build()))
                .extracting(KeyValue::getKey)
                .isEqualTo(keys.reversed());
    }

    @Test
    void sortWithoutAnOrderAppliesItsLimitLast() throws Exception {
        member = EmbeddedMember.start(directory, StorageEngine.MEMORY, Map.of(Flag.MAX_REQUEST_BYTES, "100000"));
        for (int i = 30; i >= 10; i--) {
            AuthFixture.put(member.channel(), "k" + i);
        }
        RangeRequest oldest = everything()
                .setSortTarget(RangeRequest.SortTarget.CREATE)
                .setLimit(2)
                .build();

        assertThat(kv().range(oldest).getKvsList())
                .extracting(kv -> kv.getKey().toStringUtf8())
                .containsExactly("k30", "k29");
        assertThat(kv().rangeStream(oldest).next().getRangeResponse()).isEqualTo(kv().range(oldest));

        for (int i = 0; i < 5; i++) {
            kv().put(Requests.put("k0" + i, new byte[90_000]));
        }
        for (RangeRequest aboveAChunk :
                List.of(oldest, oldest.toBuilder().clearLimit().build())) {
            assertThat(kv().rangeStream(aboveAChunk).next().getRangeResponse()).isEqualTo(kv().range(aboveAChunk));
        }
    }

    /** A new password invalidates the token. Without it or the permission, the caller cannot delete its own key. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void waiterThatLosesItsAuthorityLeavesNoKey(boolean campaigns) throws Exception {
        AuthFixture users = startWithUsers(Map.of()).enable();
        ByteString name = copyFromUtf8("a");
        ByteString holder = LockGrpc.newBlockingStub(users.root())
                .lock(LockRequest.newBuilder().setName(name).build())
                .getKey();
        RangeRequest queue = Requests.range(name, copyFromUtf8("b"));
        KVGrpc.KVBlockingStub root = KVGrpc.newBlockingStub(users.root());
        Future<?> waiter = campaigns
                ? ElectionGrpc.newFutureStub(users.alice())
                        .campaign(CampaignRequest.newBuilder().setName(name).build())
                : LockGrpc.newFutureStub(users.alice())
                        .lock(LockRequest.newBuilder().setName(name).build());
        Eventually.await(
                Duration.ofSeconds(10),
                () -> "alice waits",
                () -> root.range(queue).getCount() == 2);

        if (campaigns) {
            users.changePassword("alice", "another");
        } else {
            users.revoke("r", "a", "b");
        }

        assertThatThrownBy(waiter::get).hasMessageContaining("etcdserver: ");
        assertThat(root.range(queue).getKvsList()).extracting(KeyValue::getKey).containsExactly(holder);
    }

    @Test
    void permissionForAnInvertedRangeDependsOnItsStartKey() throws Exception {
        Channel alice = startWithUsers(Map.of()).enable().alice();

        assertThat(read(alice, "r", "c")).isEqualTo("OK");
        assertThat(read(alice, "z", "a1")).endsWith(EtcdError.PERMISSION_DENIED.text());
    }

    @Test
    void permissionsWithOneStartKeyKeepTheirOrder() throws Exception {
        AuthFixture users = startWithUsers(Map.of());
        List<String> ends = IntStream.range(0, 20).mapToObj(i -> "z" + (99 - i)).toList();
        ends.forEach(end -> users.grant("r", Permission.Type.READ, "x", end));
        users.grant("r", Permission.Type.WRITE, "x", ends.get(0));

        assertThat(users.auth()
                        .roleGet(AuthRoleGetRequest.newBuilder().setRole("r").build())
                        .getPermList())
                .filteredOn(permission -> permission.getKey().equals(copyFromUtf8("x")))
                .extracting(permission -> permission.getRangeEnd().toStringUtf8())
                .isEqualTo(ends);
    }

    @Test
    void keepAliveStreamRenewsAfterItsTokenIdlesOut() throws Exception {
        Channel alice =
                startWithUsers(Map.of(Flag.AUTH_TOKEN_TTL, "2")).enable().alice();
        long lease = TestClient.of(alice).grant(0, 600);
        LeaseKeepAliveRequest renewal =
                LeaseKeepAliveRequest.newBuilder().setID(lease).build();
        var stream = LeaseGrpc.newBlockingV2Stub(alice).leaseKeepAlive();
        stream.write(renewal);
        assertThat(stream.read().getTTL()).isPositive();
        // A call would refresh the token, so only the clock can show its expiry.
        long expiryNanos = System.nanoTime() + Duration.ofMillis(2_200).toNanos();
        Eventually.await(
                Duration.ofSeconds(10), () -> "the token's TTL elapses", () -> System.nanoTime() - expiryNanos > 0);
        assertThat(read(alice, "a", "b")).endsWith(EtcdError.INVALID_AUTH_TOKEN.text());

        stream.write(renewal);

        assertThat(stream.read().getTTL()).isPositive();
    }

    @Test
    void unknownAlarmTypeAndActionAreIgnored() throws Exception {
        member = EmbeddedMember.start(directory, StorageEngine.MEMORY);
        var maintenance = MaintenanceGrpc.newBlockingStub(member.channel());

        for (AlarmRequest.Builder request : List.of(
                AlarmRequest.newBuilder()
                        .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                        .setAlarmValue(7),
                AlarmRequest.newBuilder().setActionValue(7).setAlarm(AlarmType.NOSPACE),
                AlarmRequest.newBuilder().setAction(AlarmRequest.AlarmAction.GET))) {
            assertThat(maintenance.alarm(request.setMemberID(1).build()).getAlarmsList())
                    .isEmpty();
        }
        assertThat(AuthFixture.put(member.channel(), "k")).isEqualTo(2);
    }

    @Test
    void dataDirectoryThatOthersCanReadIsMadePrivate() throws Exception {
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));

        member = EmbeddedMember.start(directory, StorageEngine.MEMORY);

        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(directory)))
                .isEqualTo("rwx------");
    }

    private AuthFixture startWithUsers(Map<Flag, String> options) throws Exception {
        member = EmbeddedMember.start(directory, StorageEngine.MEMORY, options);
        return new AuthFixture(member.channel()).setUp();
    }

    private KVGrpc.KVBlockingStub kv() {
        return KVGrpc.newBlockingStub(member.channel());
    }

    private List<KeyValue> streamed(RangeRequest request) {
        List<KeyValue> found = new ArrayList<>();
        kv().rangeStream(request)
                .forEachRemaining(chunk -> found.addAll(chunk.getRangeResponse().getKvsList()));
        return found;
    }

    private static RangeRequest.Builder everything() {
        return RangeRequest.newBuilder().setKey(copyFromUtf8("k")).setRangeEnd(copyFromUtf8("l"));
    }

    private static String read(Channel user, String key, String end) {
        RangeRequest request = Requests.range(key, end);
        return AuthFixture.failure(() -> KVGrpc.newBlockingStub(user).range(request));
    }
}
