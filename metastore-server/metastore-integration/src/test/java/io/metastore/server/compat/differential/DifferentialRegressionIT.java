package io.metastore.server.compat.differential;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import io.metastore.api.rpc.AlarmRequest.AlarmAction;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthUserDeleteRequest;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.DowngradeRequest;
import io.metastore.api.rpc.ElectionGrpc;
import io.metastore.api.rpc.HashKVRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaderRequest;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseLeasesRequest;
import io.metastore.api.rpc.LockGrpc;
import io.metastore.api.rpc.LockRequest;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.StatusRequest;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchRequest;
import io.metastore.server.internal.net.transport.RawHttp2;
import io.metastore.server.process.Binaries;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Requests;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Minimal reproductions of differences found by random requests, plus cases that those requests do not cover. */
@Timeout(value = 2, unit = TimeUnit.MINUTES)
class DifferentialRegressionIT {

    private ProcessMember etcd;
    private ProcessMember metastore;
    private Side first;
    private Side second;
    private LockStep run;

    @BeforeEach
    void start(@TempDir Path directory) {
        etcd = new ProcessMember(Binaries.etcd().withFlags("--unsafe-no-fsync"), directory.resolve("a"));
        etcd.launch();
        metastore =
                new ProcessMember(Binaries.metastore().withFlags("--unsafe-no-fsync"), directory.resolve("b")).start();
        etcd.awaitReady();
        first = new Side("etcd", etcd, ProcessMember::channel);
        second = new Side("metastore", metastore, ProcessMember::channel);
        run = new LockStep(0, first, second);
    }

    @AfterEach
    void stop() {
        for (AutoCloseable each : new AutoCloseable[] {first, second, etcd, metastore}) {
            closeQuietly(each);
        }
    }

    /** Clients with their own HTTP/2 code depend on more than the gRPC protocol promises. */
    @Test
    void framesHeadersAndTrailersAreEtcds() throws Exception {
        assertThat(framesOf(metastore))
                .filteredOn(line -> !line.equals("grpc-encoding: identity") && !line.startsWith("metastore-history: "))
                .isEqualTo(framesOf(etcd));
    }

    private static List<String> framesOf(ProcessMember member) throws Exception {
        PutRequest put = PutRequest.newBuilder().setKey(Keys.utf8("k")).build();
        WatchRequest watch = Requests.watch(WatchCreateRequest.newBuilder().setKey(put.getKey()));
        try (RawHttp2 http2 = new RawHttp2(URI.create(member.clientUrl()))) {
            List<String> seen = new ArrayList<>();
            seen.addAll(http2.call("/etcdserverpb.KV/Put", 2, List.of(put)));
            seen.addAll(http2.call("/etcdserverpb.KV/Put", 2, List.of(PutRequest.getDefaultInstance())));
            seen.addAll(http2.call("/etcdserverpb.KV/Unknown", 2, List.of(put)));
            seen.addAll(http2.call("/etcdserverpb.Watch/Watch", 20, Collections.nCopies(20, watch)));
            seen.addAll(http2.call(
                    "/etcdserverpb.Lease/LeaseKeepAlive",
                    20,
                    Collections.nCopies(20, LeaseKeepAliveRequest.getDefaultInstance())));
            return seen;
        }
    }

    /** etcd's duplicate key check ignores open-ended deletes, so one txn can delete a key and put it again. */
    @Test
    void keyPutAgainInTheRevisionThatDeletedItHasNoPreviousValue() {
        put("k1", "old");
        StreamPair watches = new StreamPair(first, second, false);
        for (long start : new long[] {0, 2}) {
            watches.create(
                    WatchCreateRequest.newBuilder()
                            .setKey(Keys.utf8("k"))
                            .setRangeEnd(Keys.ZERO)
                            .setPrevKv(true)
                            .setStartRevision(start)
                            .build(),
                    -1,
                    run::fence);
        }
        run.call(Rpc.of(KVGrpc.getTxnMethod(), deleteFromK0AndPut(putOf("k1", "new"))));
        watches.create(
                WatchCreateRequest.newBuilder()
                        .setKey(Keys.utf8("k1"))
                        .setPrevKv(true)
                        .setStartRevision(3)
                        .build(),
                -1,
                run::fence);

        watches.close(run.fence());
    }

    /**
     * If no key is live, etcd hashes every record left by compaction. A key that was deleted and put again in one
     * revision does not count as live.
     */
    @ParameterizedTest
    @ValueSource(strings = {"k1", "new"})
    void hashOfARevisionThatDeletesAllAndPutsAKey(String key) {
        put("k1", "old");
        put("k2", "old");
        run.call(Rpc.of(KVGrpc.getCompactMethod(), Requests.compact(3, true)));
        run.call(Rpc.of(KVGrpc.getTxnMethod(), deleteFromK0AndPut(putOf(key, "new"))));
        put("k3", "later");

        run.call(Rpc.of(
                MaintenanceGrpc.getHashKVMethod(),
                HashKVRequest.newBuilder().setRevision(4).build()));
    }

    @Test
    void hashOfARevisionThatDeletesAKeyPutsItAndDeletesItAgain() {
        put("a", "stays");
        put("k1", "old");
        run.call(Rpc.of(KVGrpc.getCompactMethod(), Requests.compact(3, true)));
        TxnRequest txn = deleteFromK0AndPut(putOf("k1", "new"));
        run.call(Rpc.of(
                KVGrpc.getTxnMethod(),
                txn.toBuilder().addSuccess(txn.getSuccess(0)).build()));

        run.call(Rpc.of(MaintenanceGrpc.getHashKVMethod(), HashKVRequest.getDefaultInstance()));
    }

    @Test
    void streamWithANegativeLimitComesInOneMessage() {
        for (int i = 0; i < 30; i++) {
            put("k%02d".formatted(i), "v");
        }
        run.call(Rpc.of(
                KVGrpc.getRangeStreamMethod(),
                RangeRequest.newBuilder()
                        .setKey(Keys.utf8("k"))
                        .setRangeEnd(Keys.utf8("l"))
                        .setLimit(-5)
                        .build()));
    }

    /** The requests exceed etcd's receive limit, but MetaStore's transport does not reject them. */
    @Test
    void oversizedNonKvRequestsMatchEtcd() {
        ByteString large = ByteString.copyFrom(new byte[3 << 20]);
        String text = large.toStringUtf8();
        for (Rpc rpc : List.of(
                Rpc.of(
                        AuthGrpc.getUserDeleteMethod(),
                        AuthUserDeleteRequest.newBuilder().setName(text).build()),
                Rpc.of(ClusterGrpc.getMemberAddMethod(), Requests.addMember(text, false)),
                Rpc.of(
                        MaintenanceGrpc.getDowngradeMethod(),
                        DowngradeRequest.newBuilder().setVersion(text).build()),
                Rpc.of(LeaseGrpc.getLeaseLeasesMethod(), padded(LeaseLeasesRequest.newBuilder(), large)),
                Rpc.of(
                        LeaseGrpc.getLeaseKeepAliveMethod(),
                        LeaseKeepAliveRequest.getDefaultInstance(),
                        padded(LeaseKeepAliveRequest.newBuilder(), large)),
                Rpc.of(
                        LockGrpc.getLockMethod(),
                        LockRequest.newBuilder().setName(large).build()),
                Rpc.of(
                        ElectionGrpc.getLeaderMethod(),
                        LeaderRequest.newBuilder().setName(large).build()),
                Rpc.of(
                        HealthGrpc.getCheckMethod(),
                        HealthCheckRequest.newBuilder().setService(text).build()))) {
            run.call(rpc);
        }
    }

    /** Pads the request with an unknown protobuf field. */
    private static Message padded(Message.Builder request, ByteString with) {
        UnknownFieldSet.Field field =
                UnknownFieldSet.Field.newBuilder().addLengthDelimited(with).build();
        return request.setUnknownFields(
                        UnknownFieldSet.newBuilder().addField(99, field).build())
                .build();
    }

    @Test
    void healthCheckOfAnUnknownServiceMatchesEtcd() {
        run.call(Rpc.of(
                HealthGrpc.getCheckMethod(),
                HealthCheckRequest.newBuilder().setService("other").build()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "other"})
    void healthWatchReportsStatus(String service) {
        HealthCheckRequest request =
                HealthCheckRequest.newBuilder().setService(service).build();

        assertThat(watchedHealth(second, request)).isEqualTo(watchedHealth(first, request));
    }

    private static HealthCheckResponse watchedHealth(Side side, HealthCheckRequest request) {
        return HealthGrpc.newBlockingStub(side.channel())
                .withDeadlineAfter(20, TimeUnit.SECONDS)
                .watch(request)
                .next();
    }

    @Test
    void statusNamesAnAlarmOfMemberZero() {
        run.call(Rpc.of(MaintenanceGrpc.getAlarmMethod(), Requests.alarm(AlarmAction.ACTIVATE, AlarmType.NOSPACE, 0)));
        run.call(Rpc.of(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance()));
    }

    /** This request crashes etcd 3.7.3, so only MetaStore receives it. */
    @ParameterizedTest
    @ValueSource(strings = {"ignore_value", "ignore_lease"})
    void ignoreValueOrLeaseOnKeyDeletedInSameTxnIsHarmless(String option) {
        put("k1", "old");
        PutRequest.Builder put = PutRequest.newBuilder().setKey(Keys.utf8("k1"));
        TxnRequest txn =
                deleteFromK0AndPut("ignore_value".equals(option) ? put.setIgnoreValue(true) : put.setIgnoreLease(true));

        RpcResult result =
                Rpc.of(KVGrpc.getTxnMethod(), txn).on(second.channel()).join();

        System.out.println(option + " of a key deleted in the same txn: " + result);
        assertThat(result.code()).isIn(Status.Code.OK, Status.Code.INVALID_ARGUMENT);
        second.restart(true);
        RpcResult after = Rpc.of(
                        KVGrpc.getRangeMethod(),
                        RangeRequest.newBuilder().setKey(Keys.utf8("k1")).build())
                .on(second.channel())
                .join();
        assertThat(after.message(RangeResponse.class).getHeader().getRevision()).isEqualTo(result.isOk() ? 3 : 2);
    }

    /** etcd 3.7.3 loses the key and crashes when it is read, so only MetaStore is tested. */
    @Test
    void keyPutAgainInTheRevisionThatDeletedItOutlivesACompactionToIt() {
        put("k1", "old");
        TxnRequest txn = deleteFromK0AndPut(putOf("k1", "new"));
        Rpc.of(KVGrpc.getTxnMethod(), txn).on(second.channel()).join();
        CompactionRequest compaction = Requests.compact(3, true);
        RpcResult compacted = Rpc.of(KVGrpc.getCompactMethod(), compaction)
                .on(second.channel())
                .join();
        assertThat(compacted.isOk()).isTrue();

        second.restart(true);

        RangeRequest read = RangeRequest.newBuilder().setKey(Keys.utf8("k1")).build();
        RpcResult after =
                Rpc.of(KVGrpc.getRangeMethod(), read).on(second.channel()).join();
        assertThat(after.message(RangeResponse.class).getKvs(0).getValue()).isEqualTo(Keys.utf8("new"));
    }

    private void put(String key, String value) {
        run.call(Rpc.of(KVGrpc.getPutMethod(), putOf(key, value).build()));
    }

    private static PutRequest.Builder putOf(String key, String value) {
        return PutRequest.newBuilder().setKey(Keys.utf8(key)).setValue(Keys.utf8(value));
    }

    private static TxnRequest deleteFromK0AndPut(PutRequest.Builder put) {
        return TxnRequest.newBuilder()
                .addSuccess(Requests.op(Requests.delete(Keys.utf8("k0"), Keys.ZERO)))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                .build();
    }

    private static void closeQuietly(AutoCloseable each) {
        try {
            if (each != null) {
                each.close();
            }
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }
}
