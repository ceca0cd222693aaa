package io.metastore.server.internal.services.grpc;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.CallOptions;
import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthUserDeleteRequest;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.DefragmentRequest;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.DowngradeRequest;
import io.metastore.api.rpc.ElectionGrpc;
import io.metastore.api.rpc.HashKVRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaderRequest;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseKeepAliveResponse;
import io.metastore.api.rpc.LeaseTimeToLiveRequest;
import io.metastore.api.rpc.LockGrpc;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.UnlockRequest;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.services.grpc.watch.WatchCall;
import io.metastore.server.process.Requests;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks over a real connection that bad input gets etcd's error code and text, and that the next request succeeds. */
@Timeout(60)
@Tag("long")
class BadInputTest {
    @TempDir
    Path directory;

    private EmbeddedMember member;
    private ManagedChannel channel;
    private KVGrpc.KVBlockingStub kv;

    @BeforeEach
    void start() throws Exception {
        member = EmbeddedMember.start(
                directory, StorageEngine.MEMORY, Map.of(Flag.QUOTA_BACKEND_BYTES, String.valueOf(64 << 20)));
        channel = member.connect();
        kv = KVGrpc.newBlockingStub(channel).withDeadlineAfter(50, TimeUnit.SECONDS);
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        member.close();
    }

    @Test
    void rejectsAnEmptyKey() {
        refused(() -> kv.put(PutRequest.getDefaultInstance()), EtcdError.EMPTY_KEY);
        refused(() -> kv.range(RangeRequest.getDefaultInstance()), EtcdError.EMPTY_KEY);
        refused(() -> kv.deleteRange(DeleteRangeRequest.getDefaultInstance()), EtcdError.EMPTY_KEY);
    }

    @Test
    void rejectsAnUnknownSortOrder() {
        refused(
                () -> kv.range(RangeRequest.newBuilder()
                        .setKey(copyFromUtf8("k"))
                        .setSortOrderValue(9)
                        .build()),
                EtcdError.INVALID_SORT_OPTION);
    }

    @Test
    void negativeRevisionAndLimitAreIgnored() {
        kv.put(Requests.put("k", "v"));

        var response = kv.range(RangeRequest.newBuilder()
                .setKey(copyFromUtf8("k"))
                .setRevision(-5)
                .setLimit(-1)
                .build());

        assertThat(response.getCount()).isEqualTo(1);
    }

    @Test
    void rejectsARequestAboveTheRequestLimit() {
        refused(() -> kv.put(Requests.put("k", "x".repeat(1_600_000))), EtcdError.REQUEST_TOO_LARGE);
        kv.put(Requests.put("k", "x".repeat(1_500_000)));
    }

    @Test
    void rejectsAMessageAboveTheReceiveLimit() {
        String large = "x".repeat(3_000_000);
        tooLarge(() -> kv.put(Requests.put("k", large)));
        tooLarge(() -> kv.rangeStream(Requests.get(large)).next());
        kv.put(Requests.put("k", "v"));
    }

    @Test
    void otherServicesRejectAMessageAboveTheReceiveLimit() throws Exception {
        String large = "x".repeat(3_000_000);
        tooLarge(() -> AuthGrpc.newBlockingStub(channel)
                .userDelete(AuthUserDeleteRequest.newBuilder().setName(large).build()));
        tooLarge(() -> ClusterGrpc.newBlockingStub(channel).memberAdd(Requests.addMember(large, false)));
        tooLarge(() -> MaintenanceGrpc.newBlockingStub(channel)
                .downgrade(DowngradeRequest.newBuilder().setVersion(large).build()));
        tooLarge(() -> LockGrpc.newBlockingStub(channel)
                .unlock(UnlockRequest.newBuilder().setKey(copyFromUtf8(large)).build()));
        tooLarge(() -> ElectionGrpc.newBlockingStub(channel)
                .observe(LeaderRequest.newBuilder().setName(copyFromUtf8(large)).build())
                .next());

        CompletableFuture<LeaseKeepAliveResponse> renewed = new CompletableFuture<>();
        StreamObserver<LeaseKeepAliveRequest> renewals =
                LeaseGrpc.newStub(channel).leaseKeepAlive(observer(renewed));
        renewals.onNext(LeaseKeepAliveRequest.newBuilder()
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .addField(
                                99,
                                UnknownFieldSet.Field.newBuilder()
                                        .addLengthDelimited(copyFromUtf8(large))
                                        .build())
                        .build())
                .build());
        tooLarge(() -> {
            try {
                renewed.get(30, TimeUnit.SECONDS);
            } catch (ExecutionException ended) {
                throw ended.getCause();
            }
        });
    }

    private static <T> StreamObserver<T> observer(CompletableFuture<T> first) {
        return new StreamObserver<>() {
            @Override
            public void onNext(T value) {
                first.complete(value);
            }

            @Override
            public void onError(Throwable cause) {
                first.completeExceptionally(cause);
            }

            @Override
            public void onCompleted() {
                first.cancel(false);
            }
        };
    }

    private static void tooLarge(ThrowingCallable call) {
        assertThatThrownBy(call).isInstanceOfSatisfying(StatusRuntimeException.class, failure -> {
            assertThat(failure.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
            assertThat(failure.getStatus().getDescription())
                    .startsWith("grpc: received message larger than max (")
                    .endsWith(" vs. 2097152)");
        });
    }

    @Test
    void rejectsOversizedMetadata() {
        kv.withInterceptors(metadata(12 << 10)).put(Requests.put("k", "v"));

        assertThatThrownBy(() -> kv.withInterceptors(metadata(17 << 10)).put(Requests.put("k", "v")))
                .isInstanceOf(StatusRuntimeException.class);
        kv.put(Requests.put("k", "v"));
    }

    private static ClientInterceptor metadata(int bytes) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("long", Metadata.ASCII_STRING_MARSHALLER), "x".repeat(bytes));
        return MetadataUtils.newAttachHeadersInterceptor(headers);
    }

    @Test
    void tooManyOperations() {
        TxnRequest.Builder fits = TxnRequest.newBuilder();
        for (int i = 0; i < 128; i++) {
            fits.addSuccess(Requests.op(Requests.put("k" + i, "v")));
        }
        kv.txn(fits.build());

        refused(
                () -> kv.txn(
                        fits.addSuccess(Requests.op(Requests.put("l", "v"))).build()),
                EtcdError.TOO_MANY_OPS);
    }

    @Test
    void deepNestingIsRejected() {
        TxnRequest nested = Requests.txn(Requests.op(Requests.put("k", "v")));
        for (int i = 0; i < 500; i++) {
            nested = TxnRequest.newBuilder()
                    .addSuccess(RequestOp.newBuilder().setRequestTxn(nested))
                    .build();
        }
        TxnRequest deep = nested;

        refused(() -> kv.txn(deep), EtcdError.TOO_MANY_OPS);
        kv.put(Requests.put("k", "v"));
    }

    /** A canceled call resets its stream. The connection must stay open for the other calls. */
    @Test
    void clientsThatCancelManyCallsKeepTheirConnection() throws Exception {
        WatchCall other = WatchCall.open(channel);
        other.create("b");
        assertThat(other.next().getCreated()).isTrue();
        for (int i = 0; i < 500; i++) {
            WatchCall call = WatchCall.open(channel);
            call.create("a");
            assertThat(call.next().getCreated()).isTrue();
            call.cancel();
        }

        kv.put(Requests.put("b"));
        assertThat(other.next().getEventsCount()).isEqualTo(1);
        other.cancel();
    }

    @Test
    void rejectsAnUnknownLease() {
        refused(() -> kv.put(Requests.put("k", "v").toBuilder().setLease(77).build()), EtcdError.LEASE_NOT_FOUND);
        var unknown = LeaseGrpc.newBlockingStub(channel)
                .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(77).build());
        assertThat(unknown.getTTL()).isEqualTo(-1);
        refused(
                () -> LeaseGrpc.newBlockingStub(channel).leaseGrant(Requests.grant(0, 9_000_000_001L)),
                EtcdError.LEASE_TTL_TOO_LARGE);
    }

    @Test
    void unavailableRevisions() {
        MaintenanceGrpc.MaintenanceBlockingStub maintenance = MaintenanceGrpc.newBlockingStub(channel);
        refused(
                () -> maintenance.hashKV(
                        HashKVRequest.newBuilder().setRevision(99).build()),
                EtcdError.FUTURE_REVISION);
        refused(
                () -> kv.rangeStream(RangeRequest.newBuilder()
                                .setKey(copyFromUtf8("k"))
                                .setRevision(99)
                                .build())
                        .next(),
                EtcdError.FUTURE_REVISION);
    }

    @ParameterizedTest
    @CsvSource({
        "etcdserverpb.Undo/Everything, unknown service etcdserverpb.Undo",
        "grpc.health.v1.Health/List, unknown method List for service grpc.health.v1.Health"
    })
    void unimplementedCallsFailAsInGrpcGo(String method, String text) {
        assertThatThrownBy(() -> call(method, new byte[0], CallOptions.DEFAULT))
                .isInstanceOf(StatusRuntimeException.class)
                .hasMessage("UNIMPLEMENTED: " + text);
    }

    /** Sends raw bytes to a method as one request, and expects no response message. */
    private void call(String method, byte[] request, CallOptions options) {
        var unused = ClientCalls.blockingUnaryCall(
                channel,
                AuthGrpc.getAuthStatusMethod().toBuilder(
                                BYTES, AuthGrpc.getAuthStatusMethod().getResponseMarshaller())
                        .setFullMethodName(method)
                        .build(),
                options.withDeadlineAfter(50, TimeUnit.SECONDS),
                request);
    }

    private static final MethodDescriptor.Marshaller<byte[]> BYTES = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] request) {
            return new ByteArrayInputStream(request);
        }

        @Override
        public byte[] parse(InputStream stream) {
            throw new UnsupportedOperationException("requests are only written");
        }
    };

    @ParameterizedTest
    @CsvSource({
        "etcdserverpb.KV/Put, error unmarshalling request",
        "etcdserverpb.KV/RangeStream, failed to unmarshal the received message",
        "etcdserverpb.Watch/Watch, failed to unmarshal the received message",
        "etcdserverpb.Lease/LeaseKeepAlive, failed to unmarshal the received message",
        "etcdserverpb.Maintenance/Alarm, error unmarshalling request",
        "etcdserverpb.Maintenance/Snapshot, failed to unmarshal the received message",
        "etcdserverpb.Auth/UserAdd, error unmarshalling request",
        "v3lockpb.Lock/Lock, error unmarshalling request",
        "grpc.health.v1.Health/Check, error unmarshalling request"
    })
    void malformedMessageFailsAsInGrpcGo(String method, String text) {
        byte[] cutShort = {10, 5, 'a'};

        assertThatThrownBy(() -> call(method, cutShort, CallOptions.DEFAULT))
                .isInstanceOf(StatusRuntimeException.class)
                .hasMessageStartingWith("INTERNAL: grpc: " + text + ": ");
        kv.put(Requests.put("k", "v"));
    }

    /** The message is tens of kilobytes on the wire. Decompression stops at the message size limit. */
    @ParameterizedTest
    @ValueSource(strings = {"etcdserverpb.KV/Put", "etcdserverpb.Watch/Watch", "etcdserverpb.Auth/UserAdd"})
    void messageTooLargeAfterDecompression(String method) {
        byte[] zeros = PutRequest.newBuilder()
                .setKey(ByteString.copyFrom(new byte[16 << 20]))
                .build()
                .toByteArray();

        assertThatThrownBy(() -> call(method, zeros, CallOptions.DEFAULT.withCompression("gzip")))
                .isInstanceOf(StatusRuntimeException.class)
                .hasMessageStartingWith("RESOURCE_EXHAUSTED: ");
        kv.put(Requests.put("k", "v"));
    }

    @Test
    void aFullStoreRefusesGrowthUntilTheAlarmIsDisarmed() {
        MaintenanceGrpc.MaintenanceBlockingStub maintenance = MaintenanceGrpc.newBlockingStub(channel);
        String megabyte = "x".repeat(1 << 20);
        assertThatThrownBy(() -> {
                    for (int i = 0; i < 100; i++) {
                        kv.put(Requests.put("k" + i, megabyte));
                    }
                })
                .hasMessageContaining(EtcdError.NO_SPACE.text());
        AlarmRequest list = AlarmRequest.getDefaultInstance();
        assertThat(maintenance.alarm(list).getAlarms(0).getAlarm()).isEqualTo(AlarmType.NOSPACE);
        refused(() -> kv.put(Requests.put("small", "v")), EtcdError.NO_SPACE);
        refused(() -> kv.put(Requests.put("", megabyte)), EtcdError.NO_SPACE); // the space check precedes validation
        kv.range(Requests.get("k0"));
        long revision = kv.deleteRange(
                        Requests.delete(ByteString.copyFrom(new byte[1]), ByteString.copyFrom(new byte[1])))
                .getHeader()
                .getRevision();

        kv.compact(Requests.compact(revision, true));
        maintenance.defragment(DefragmentRequest.getDefaultInstance());
        refused(() -> kv.put(Requests.put("small", "v")), EtcdError.NO_SPACE);
        maintenance.alarm(Requests.alarm(
                AlarmRequest.AlarmAction.DEACTIVATE,
                AlarmType.NOSPACE,
                maintenance.alarm(list).getAlarms(0).getMemberID()));

        kv.put(Requests.put("large", megabyte));
        assertThat(maintenance.alarm(list).getAlarmsCount()).isZero();
    }

    @Test
    void refusesToStartOnADataDirectoryInUse() {
        assertThatThrownBy(() -> EmbeddedMember.start(directory, StorageEngine.MEMORY))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("in use");
    }

    @Test
    void refusesToStartWithANewerOrCorruptIdentityFile(@TempDir Path other) throws Exception {
        Path identity = Files.createDirectories(other.resolve("member")).resolve("identity");
        Files.writeString(identity, "format=99\ncluster-id=1\nmember-id=1\n");
        assertThatThrownBy(() -> starting(other)).hasMessageContaining("newer version");
        Files.writeString(identity, "format=2\ncluster-id=x\n");
        assertThatThrownBy(() -> starting(other)).hasMessageContaining("damaged");
    }

    private static void starting(Path directory) throws StartException {
        MetaStoreServer.builder().dataDir(directory).build().start().close();
    }

    private static void refused(ThrowingCallable call, EtcdError error) {
        assertThatThrownBy(call).isInstanceOfSatisfying(StatusRuntimeException.class, failure -> {
            assertThat(failure.getStatus().getCode()).isEqualTo(error.code());
            assertThat(failure.getStatus().getDescription()).isEqualTo(error.text());
        });
    }
}
