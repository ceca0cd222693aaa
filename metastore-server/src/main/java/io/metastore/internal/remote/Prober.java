package io.metastore.internal.remote;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.api.rpc.WatchRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.internal.remote.CallException.Stage;
import io.metastore.internal.remote.Health.State;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Probes one connection. No probe needs credentials. On a slow link a probe queues after other data, so received bytes count
 * as a response, and sent bytes get time to arrive. Confined to the timer.
 */
final class Prober {
    private static final long CONNECT_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final double MIN_UPLOAD_BYTES_PER_NANO = (100 << 10) / 1e9;
    private static final long MAX_UPLOAD_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** A member rejects this empty range, in a response whose header has the cluster ID. */
    private static final WatchRequest EMPTY_WATCH = WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("b"))
                    .setRangeEnd(ByteString.copyFromUtf8("a")))
            .build();

    private static final Metadata.Key<String> TRACE_PARENT =
            Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER);

    /** A W3C trace context without the sampled flag, so that the server starts no trace for a probe. */
    private static final String NOT_SAMPLED = "00-00000000000000000000000000000001-0000000000000001-00";

    private final Connection connection;
    private final SocketMeter meter;
    private final BiFunction<Duration, Runnable, Future<?>> timer;
    private final long requiredClusterId;
    private boolean connected;
    private boolean identified;
    private volatile boolean congested;
    private long roundTripNanos = CONNECT_NANOS;

    // The peer has received all bytes that were sent before its last answered probe.
    private long confirmedBytes;
    private long confirmedNanos = System.nanoTime();
    private double uploadBytesPerNano = MIN_UPLOAD_BYTES_PER_NANO;

    /** Accepts any cluster if {@code requiredClusterId} is 0. */
    Prober(
            Connection connection,
            SocketMeter meter,
            BiFunction<Duration, Runnable, Future<?>> timer,
            long requiredClusterId) {
        this.connection = connection;
        this.meter = meter;
        this.timer = timer;
        this.requiredClusterId = requiredClusterId;
    }

    /** Uses gRPC's health service, because both learners and members without a leader reject the call. */
    CompletableFuture<Health> probe() {
        return send(
                        HealthGrpc.getCheckMethod(),
                        HealthCheckRequest.getDefaultInstance(),
                        this::ofResponse,
                        this::ofFailure)
                .thenCompose(health -> needsIdentity(health) ? identify() : CompletableFuture.completedFuture(health))
                .thenApply(health -> {
                    connected |= health.responds();
                    return health.equals(Health.GOOD) && connection.isStalled()
                            ? new Health(State.DEGRADED, "requests time out")
                            : health;
                });
    }

    /** Whether the last probe was still queued after other data when its time was up. Thread-safe. */
    boolean isCongested() {
        return congested;
    }

    private boolean needsIdentity(Health health) {
        return !identified && (requiredClusterId == 0 ? health.equals(Health.GOOD) : health.responds());
    }

    /** gRPC reconnects by itself, so after a failure another server can be at the address. */
    void forgetIdentity() {
        identified = false;
    }

    private CompletableFuture<Health> identify() {
        // A member rejects a range without a key before it checks credentials or reads anything.
        CompletableFuture<Health> result = requiredClusterId == 0
                ? send(
                        KVGrpc.getRangeMethod(),
                        RangeRequest.getDefaultInstance(),
                        response -> Health.GOOD,
                        this::ofRejection)
                : send(
                        WatchGrpc.getWatchMethod(),
                        EMPTY_WATCH,
                        this::ofCluster,
                        failure -> new Health(State.UNREACHABLE, String.valueOf(failure.getMessage())));
        return result.thenApply(health -> {
            identified = health.equals(Health.GOOD);
            return health;
        });
    }

    private Health ofResponse(HealthCheckResponse response) {
        return response.getStatus() == HealthCheckResponse.ServingStatus.NOT_SERVING
                ? new Health(State.DEGRADED, "not serving")
                : Health.GOOD;
    }

    private Health ofFailure(CallException failure) {
        return Health.after(failure, connection.address().endpoint());
    }

    private Health ofRejection(CallException failure) {
        return failure.isForeign()
                ? new Health(State.MISCONFIGURED, "not an etcd client port: " + failure.getMessage())
                : ofFailure(failure);
    }

    private Health ofCluster(WatchResponse response) {
        long found = response.getHeader().getClusterId();
        return found == requiredClusterId
                ? Health.GOOD
                : new Health(State.MISCONFIGURED, "belongs to another cluster, " + Long.toHexString(found));
    }

    private <Q, R> CompletableFuture<Health> send(
            MethodDescriptor<Q, R> method,
            Q request,
            Function<R, Health> onResponse,
            Function<CallException, Health> onFailure) {
        Probe probe = new Probe();
        boolean unary = method.getType() == MethodDescriptor.MethodType.UNARY;
        ClientCall<Q, R> call = connection.channel().newCall(method, CallOptions.DEFAULT);
        Metadata headers = Headers.of(Login.NO_TOKEN, true);
        headers.put(TRACE_PARENT, NOT_SAMPLED);
        call.start(
                new ClientCall.Listener<>() {
                    private @Nullable Health health;

                    @Override
                    public void onMessage(R response) {
                        health = onResponse.apply(response);
                        if (!unary) {
                            probe.answer(health);
                        }
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        probe.answer(health != null ? health : onFailure.apply(new CallException(status, Stage.SENT)));
                    }
                },
                headers);
        call.request(1);
        call.sendMessage(request);
        call.halfClose();
        probe.after(connected ? SILENCE_NANOS + 2 * roundTripNanos : CONNECT_NANOS, probe::allowForUpload);
        return probe.result.whenComplete((health, failure) -> call.cancel("probe completed", null));
    }

    private final class Probe {
        private final CompletableFuture<Health> result = new CompletableFuture<>();
        private final long startNanos = System.nanoTime();
        private final long receivedBefore = meter.received();
        private final long sentBefore = meter.sent();

        /** Called on the event loop. */
        void answer(Health health) {
            if (health.responds()) {
                meter.readSettings();
            }
            var _ = timer.apply(Duration.ZERO, () -> {
                if (!result.isDone() && health.responds()) {
                    long now = System.nanoTime();
                    congested = false;
                    roundTripNanos = Math.min(roundTripNanos, now - startNanos);
                    uploadBytesPerNano = Math.max(
                            MIN_UPLOAD_BYTES_PER_NANO, (sentBefore - confirmedBytes) / (now - confirmedNanos + 1.0));
                    confirmedBytes = sentBefore;
                    confirmedNanos = startNanos;
                }
                result.complete(health);
            });
        }

        void allowForUpload() {
            long nanos = (long) ((meter.sent() - confirmedBytes) / uploadBytesPerNano);
            after(Math.min(nanos, MAX_UPLOAD_NANOS), () -> result.complete(Health.SILENT));
        }

        void after(long nanos, Runnable ifSilent) {
            Future<?> check = timer.apply(Duration.ofNanos(nanos), () -> {
                if (connected
                        && (meter.received() - receivedBefore >= SocketMeter.MIN_PROGRESS_BYTES
                                || connection.hasRespondedSince(startNanos))) {
                    congested = true;
                    result.complete(new Health(State.HEALTHY, "busy"));
                } else {
                    ifSilent.run();
                }
            });
            result.thenRun(() -> check.cancel(false));
        }
    }
}
