package io.metastore.server.internal.features.tracing.otel;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.LockGrpc;
import io.metastore.api.rpc.LockRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.PutResponse;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.OpenTelemetryTracing;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import io.metastore.server.process.TestClient;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.TracerProvider;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.IdGenerator;
import io.opentelemetry.sdk.trace.ReadWriteSpan;
import io.opentelemetry.sdk.trace.ReadableSpan;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.SpanProcessor;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.data.StatusData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The spans of a member that has the application's OpenTelemetry. Each test has a trace of its own. */
@Timeout(60)
class CallSpansTest {
    private static final String CALLER = "00f067aa0ba902b7";
    private static final String SECRET = "s3cr3t";
    private static final ByteString KEY = copyFromUtf8("k");
    private static final PutRequest PUT = Requests.put(KEY, copyFromUtf8(SECRET));
    private static final List<SpanData> ENDED = new CopyOnWriteArrayList<>();
    private static final TracerProvider PROVIDER = SdkTracerProvider.builder()
            .addSpanProcessor(SimpleSpanProcessor.create(new Recorder()))
            .addSpanProcessor(new Failing())
            .build();

    private static MetaStoreServer server;
    private static ManagedChannel channel;

    private final String trace = IdGenerator.random().generateTraceId();

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        server = MetaStoreServer.builder()
                .dataDir(directory)
                .engine(ServerConfig.StorageEngine.MEMORY)
                .option(Flag.LISTEN_CLIENT_URLS, "")
                .option(Flag.LISTEN_PEER_URLS, "")
                .option(Flag.BCRYPT_COST, "4")
                .tracing(OpenTelemetryTracing.of(new Application()))
                .build()
                .start();
        channel = server.channel();
    }

    @AfterAll
    static void stop() {
        channel.shutdownNow();
        server.close();
    }

    @Test
    void putContinuesTheCallersTraceAndReportsItsTimes() throws Exception {
        KVGrpc.newBlockingStub(traced("01", "vendor=a")).put(PUT);

        SpanData call = await("etcdserverpb.KV/Put");
        assertThat(call.getKind()).isEqualTo(SpanKind.SERVER);
        assertThat(call.getParentSpanId()).isEqualTo(CALLER);
        assertThat(call.getSpanContext().getTraceState().get("vendor")).isEqualTo("a");
        assertThat(attributes(call))
                .containsEntry("rpc.system.name", "grpc")
                .containsEntry("rpc.method", "etcdserverpb.KV/Put")
                .containsEntry("rpc.response.status_code", "OK")
                .containsKeys(
                        "metastore.queue_us",
                        "metastore.fsync_us",
                        "metastore.replication_us",
                        "metastore.apply_us",
                        "metastore.gc_us");
        assertThat(await("put").getParentSpanId()).isEqualTo(call.getSpanId());
        assertThat(attributes(await("put"))).isEqualTo(Map.of("key", "k"));
    }

    @Test
    void leaseGrantIsTimedAsAWriteAndARangeAsARead() throws Exception {
        TestClient.of(traced()).grant(0, 60);
        KVGrpc.newBlockingStub(traced())
                .range(RangeRequest.newBuilder().setKey(KEY).build());

        // Only a call that has reported its proposal has a time in the queue.
        assertThat(attributes(await("etcdserverpb.Lease/LeaseGrant"))).doesNotContainEntry("metastore.queue_us", 0L);
        assertThat(attributes(await("etcdserverpb.KV/Range"))).containsEntry("metastore.fsync_us", 0L);
    }

    @ParameterizedTest
    @ValueSource(strings = {"SERVER-start", "INTERNAL-start", "SERVER-end", "INTERNAL-end"})
    void exceptionInTheApplicationsProcessorFailsNoCall(String when) {
        int before = Failing.THROWN.get();

        PutResponse response = KVGrpc.newBlockingStub(traced("01", "fails=" + when))
                .withDeadlineAfter(20, TimeUnit.SECONDS)
                .put(PUT);

        assertThat(response.getHeader().getRevision()).isPositive();
        assertThat(Failing.THROWN).hasValueGreaterThan(before);
    }

    /** Throws at the point that a call's trace state names. */
    private static final class Failing implements SpanProcessor {
        static final AtomicInteger THROWN = new AtomicInteger();

        private static void failAt(ReadableSpan span, String point) {
            if ((span.getKind() + "-" + point)
                    .equals(span.getSpanContext().getTraceState().get("fails"))) {
                THROWN.incrementAndGet();
                throw new IllegalStateException(point);
            }
        }

        @Override
        public void onStart(io.opentelemetry.context.Context parent, ReadWriteSpan span) {
            failAt(span, "start");
        }

        @Override
        public boolean isStartRequired() {
            return true;
        }

        @Override
        public void onEnd(ReadableSpan span) {
            failAt(span, "end");
        }

        @Override
        public boolean isEndRequired() {
            return true;
        }
    }

    @Test
    void keyValueOperationsHaveEtcdsAttributes() throws Exception {
        KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(traced());
        RangeRequest range = RangeRequest.newBuilder()
                .setKey(KEY)
                .setRangeEnd(copyFromUtf8("l"))
                .setLimit(3)
                .build();
        kv.range(range.toBuilder().setKeysOnly(true).build());
        kv.rangeStream(range).forEachRemaining(chunk -> {});
        kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(KEY).build());
        long revision = kv.txn(TxnRequest.newBuilder()
                        .addCompare(Compare.newBuilder().setKey(copyFromUtf8("c")))
                        .addSuccess(RequestOp.newBuilder().setRequestRange(range))
                        .addSuccess(RequestOp.newBuilder().setRequestPut(PUT))
                        .build())
                .getHeader()
                .getRevision();
        kv.compact(Requests.compact(revision, false));

        assertThat(attributes(await("range")))
                .isEqualTo(Map.of(
                        "range_begin",
                        "k",
                        "range_end",
                        "l",
                        "rev",
                        0L,
                        "limit",
                        3L,
                        "count_only",
                        false,
                        "keys_only",
                        true));
        assertThat(attributes(await("range_streaming")))
                .isEqualTo(Map.of("range_begin", "k", "range_end", "l", "rev", 0L, "limit", 3L, "count_only", false));
        assertThat(attributes(await("delete_range"))).isEqualTo(Map.of("range_begin", "k", "range_end", ""));
        assertThat(attributes(await("txn")))
                .isEqualTo(Map.of(
                        "compare_first_key",
                        "c",
                        "success_first_key",
                        "k",
                        "success_first_type",
                        "range",
                        "success_first_lease",
                        0L,
                        "compare_len",
                        1L,
                        "success_len",
                        2L,
                        "failure_len",
                        0L,
                        "read_only",
                        false));
        assertThat(attributes(await("compact"))).isEqualTo(Map.of("is_physical", false, "rev", revision));
    }

    @Test
    void leaseSpansNameTheGrantedLeaseAndRenewalsEndWhileTheStreamIsOpen() throws Exception {
        LeaseGrpc.LeaseBlockingStub leases = LeaseGrpc.newBlockingStub(traced());
        long id = leases.leaseGrant(Requests.grant(0, 600)).getID();
        ClientCall<?, ?> stream = open(
                LeaseGrpc.getLeaseKeepAliveMethod(),
                LeaseKeepAliveRequest.newBuilder().setID(id).build());
        assertThat(attributes(await("lease_renew"))).isEqualTo(Map.of("id", id));
        stream.cancel("done", null);
        leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build());

        assertThat(attributes(await("lease_grant"))).isEqualTo(Map.of("id", id, "ttl", 600L));
        assertThat(attributes(await("lease_revoke"))).isEqualTo(Map.of("id", id));
        assertThat(attributes(await("etcdserverpb.Lease/LeaseGrant"))).containsKey("metastore.fsync_us");
    }

    @Test
    void streamRetainsABoundedNumberOfRenewals() {
        var call = PROVIDER.get("test").spanBuilder("stream").startSpan();
        OperationSpans operations =
                new OperationSpans(PROVIDER.get("test"), call, MethodDescriptor.MethodType.BIDI_STREAMING);
        for (long id = 0; id < 2 * OperationSpans.MAX_RENEWALS; id++) {
            operations.received(LeaseKeepAliveRequest.newBuilder().setID(id).build());
        }
        operations.endAll();

        assertThat(ENDED)
                .filteredOn(
                        span -> span.getTraceId().equals(call.getSpanContext().getTraceId()))
                .hasSize(OperationSpans.MAX_RENEWALS);
    }

    @Test
    void watchIsReportedAtOnceAndItsStreamEndsWithoutEvents() throws Exception {
        ClientCall<?, ?> stream = open(
                WatchGrpc.getWatchMethod(),
                Requests.watch(WatchCreateRequest.newBuilder().setKey(KEY).setPrevKv(true)));
        assertThat(attributes(await("watch")))
                .isEqualTo(Map.of(
                        "key",
                        "k",
                        "range_end",
                        "",
                        "start_rev",
                        0L,
                        "progress_notify",
                        false,
                        "prev_kv",
                        true,
                        "fragment",
                        false));
        KVGrpc.newBlockingStub(channel).put(PUT);
        stream.cancel("done", null);

        SpanData call = await("etcdserverpb.Watch/Watch");
        assertThat(attributes(call)).containsEntry("rpc.response.status_code", "CANCELLED");
        assertThat(call.getStatus().getStatusCode()).isEqualTo(StatusCode.UNSET);
        assertThat(call.getEvents()).isEmpty();
    }

    @Test
    void internalCallsOfALockAreItsChildren() throws Exception {
        LockGrpc.newBlockingStub(traced())
                .lock(LockRequest.newBuilder().setName(copyFromUtf8(trace)).build());

        SpanData lock = await("v3lockpb.Lock/Lock");
        assertThat(await("etcdserverpb.KV/Txn").getParentSpanId()).isEqualTo(lock.getSpanId());
        assertThat(attributes(lock)).doesNotContainKey("metastore.replication_us");
    }

    @Test
    void unsampledCallerCausesNoSpanEvenThroughInternalCalls() {
        Channel unsampled = traced("00", "");
        KVGrpc.newBlockingStub(unsampled)
                .put(PUT.toBuilder().setKey(copyFromUtf8(trace)).build());
        LockGrpc.newBlockingStub(unsampled)
                .lock(LockRequest.newBuilder().setName(copyFromUtf8(trace)).build());

        assertThat(ENDED).noneMatch(span -> span.toString().contains(trace));
    }

    @Test
    void malformedTraceparentStartsANewTrace() {
        KVGrpc.newBlockingStub(traced("zz", ""))
                .put(PUT.toBuilder().setKey(copyFromUtf8(trace)).build());

        assertThat(ENDED)
                .filteredOn(span -> trace.equals(attributes(span).get("key")))
                .singleElement()
                .matches(span -> !span.getTraceId().equals(trace));
    }

    @Test
    void largeKeysAndTracestateDoNotEnlargeSpans() throws Exception {
        String state = "a=" + "x".repeat(250) + ",b=" + "x".repeat(250) + ",c=" + "x".repeat(250);
        KVGrpc.newBlockingStub(traced("01", state))
                .put(PUT.toBuilder().setKey(copyFromUtf8("x".repeat(60_000))).build());

        assertThat(attributes(await("put"))).isEqualTo(Map.of("key", "x".repeat(256) + "..."));
        assertThat(await("put").getSpanContext().getTraceState().isEmpty()).isTrue();
    }

    @Test
    void noValuePasswordOrTokenIsInASpan() throws Exception {
        Channel caller = withHeader(traced(), "token", SECRET);
        KVGrpc.newBlockingStub(caller)
                .txn(TxnRequest.newBuilder()
                        .addCompare(Compare.newBuilder()
                                .setKey(KEY)
                                .setTarget(Compare.CompareTarget.VALUE)
                                .setValue(copyFromUtf8(SECRET)))
                        .addSuccess(RequestOp.newBuilder().setRequestPut(PUT))
                        .build());
        AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(caller);
        auth.userAdd(Requests.addUser("u", SECRET));
        assertThatThrownBy(() -> auth.authenticate(Requests.authenticate("u", SECRET)))
                .isInstanceOf(StatusRuntimeException.class);

        await("txn");
        await("etcdserverpb.Auth/UserAdd");
        await("etcdserverpb.Auth/Authenticate");
        assertThat(ENDED).noneMatch(span -> span.toString().contains(SECRET));
    }

    @Test
    void spanOfAServerFaultHasOnlyAFixedMessage() throws Exception {
        assertThat(statusAfter(EtcdError.NO_LEADER.status()).getDescription()).isEqualTo("etcdserver: no leader");
        assertThat(statusAfter(Status.INTERNAL.withDescription("cannot parse " + SECRET)))
                .isEqualTo(StatusData.error());
    }

    private static StatusData statusAfter(Status status) {
        var span = PROVIDER.get("test").spanBuilder("call").startSpan();
        new TracedCall<>(new IdleCall(), PROVIDER.get("test"), span, null).close(status, new Metadata());
        return ((ReadableSpan) span).toSpanData().getStatus();
    }

    private Channel traced() {
        return traced("01", "");
    }

    private Channel traced(String flags, String state) {
        return withHeader(
                withHeader(channel, "traceparent", "00-" + trace + "-" + CALLER + "-" + flags), "tracestate", state);
    }

    private static Channel withHeader(Channel plain, String name, String value) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
        return ClientInterceptors.intercept(plain, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    private <Q, R> ClientCall<Q, R> open(MethodDescriptor<Q, R> method, Q first) {
        ClientCall<Q, R> call = traced().newCall(method, CallOptions.DEFAULT);
        call.start(new ClientCall.Listener<>() {}, new Metadata());
        call.request(Integer.MAX_VALUE);
        call.sendMessage(first);
        return call;
    }

    private SpanData await(String name) throws Exception {
        return Eventually.answer(
                Duration.ofMinutes(1),
                () -> ENDED.stream()
                        .filter(span -> span.getTraceId().equals(trace)
                                && span.getName().equals(name))
                        .findFirst()
                        .orElseThrow());
    }

    private static Map<String, Object> attributes(SpanData span) {
        Map<String, Object> attributes = new HashMap<>();
        span.getAttributes().forEach((key, value) -> attributes.put(key.getKey(), value));
        return attributes;
    }

    private static final class Application implements OpenTelemetry {
        @Override
        public TracerProvider getTracerProvider() {
            return PROVIDER;
        }

        @Override
        public ContextPropagators getPropagators() {
            return ContextPropagators.noop();
        }
    }

    private static final class Recorder implements SpanExporter {
        @Override
        public CompletableResultCode export(Collection<SpanData> spans) {
            ENDED.addAll(spans);
            return CompletableResultCode.ofSuccess();
        }

        @Override
        public CompletableResultCode flush() {
            return CompletableResultCode.ofSuccess();
        }

        @Override
        public CompletableResultCode shutdown() {
            return CompletableResultCode.ofSuccess();
        }
    }

    private static final class IdleCall extends ServerCall<PutRequest, PutResponse> {
        @Override
        public void request(int messages) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(PutResponse message) {}

        @Override
        public void close(Status status, Metadata trailers) {}

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<PutRequest, PutResponse> getMethodDescriptor() {
            return KVGrpc.getPutMethod();
        }
    }
}
