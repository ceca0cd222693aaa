package io.metastore.internal.remote;

import com.google.common.base.Throwables;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLHandshakeException;

/** A channel to one member, and the evidence of that member's health. Thread-safe. */
final class Connection implements Route {
    /** A member is stalled if calls time out, and none succeeds, for this long. */
    private static final Duration STALL = Duration.ofSeconds(2);

    enum State {
        HEALTHY,
        /** The member responds, but has no leader, is a learner or completes no requests. */
        DEGRADED,
        UNREACHABLE,
        /** The TLS handshake fails, or the TLS files are unusable. */
        MISCONFIGURED
    }

    record Health(State state, String reason) {
        static final Health GOOD = new Health(State.HEALTHY, "healthy");
    }

    private final Endpoint endpoint;
    private final ManagedChannel channel;
    private final Consumer<Connection> onSuspicion;
    private volatile long respondedNanos = System.nanoTime();
    /** When the first call that timed out after the last response was sent. */
    private volatile long unansweredNanos = respondedNanos;

    private volatile boolean stalled;

    Connection(Endpoint endpoint, ManagedChannel channel, Consumer<Connection> onSuspicion) {
        this.endpoint = endpoint;
        this.channel = channel;
        this.onSuspicion = onSuspicion;
    }

    Endpoint endpoint() {
        return endpoint;
    }

    @Override
    public ManagedChannel channel() {
        return channel;
    }

    @Override
    public void onResponse() {
        respondedNanos = System.nanoTime();
        stalled = false;
    }

    @Override
    public void onTimeout(long sentNanos) {
        if (unansweredNanos - respondedNanos <= 0) {
            unansweredNanos = sentNanos - respondedNanos > 0 ? sentNanos : respondedNanos + 1;
        }
        if (System.nanoTime() - unansweredNanos >= STALL.toNanos()) {
            stalled = true;
            onSuspicion.accept(this);
        }
    }

    @Override
    public void onFailure() {
        onSuspicion.accept(this);
    }

    /** Uses gRPC's health service: it needs no credentials, and both learners and members without a leader reject the call. */
    CompletableFuture<Health> probe(Duration timeout) {
        long startNanos = System.nanoTime();
        CompletableFuture<Health> health = new CompletableFuture<>();
        HealthGrpc.newStub(channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(Headers.of(Login.NO_TOKEN, true)))
                .withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS)
                .check(HealthCheckRequest.getDefaultInstance(), new StreamObserver<>() {
                    @Override
                    public void onNext(HealthCheckResponse response) {
                        health.complete(
                                response.getStatus() == HealthCheckResponse.ServingStatus.NOT_SERVING
                                        ? new Health(State.DEGRADED, "not serving")
                                        : responsive());
                    }

                    @Override
                    public void onError(Throwable failure) {
                        health.complete(healthAfter(CallException.from(failure), startNanos));
                    }

                    @Override
                    public void onCompleted() {
                        health.complete(responsive());
                    }
                });
        return health;
    }

    private Health responsive() {
        return stalled ? new Health(State.DEGRADED, "requests time out") : Health.GOOD;
    }

    private Health healthAfter(CallException failure, long startNanos) {
        String reason = String.valueOf(failure.getMessage());
        if (failure.status().getCode() == Status.Code.DEADLINE_EXCEEDED) {
            // On a busy connection the probe queues after other calls.
            return respondedNanos - startNanos > 0 ? Health.GOOD : new Health(State.UNREACHABLE, "no response");
        }
        if (Throwables.getCausalChain(failure).stream().anyMatch(Connection::isRejectedHandshake)) {
            return new Health(State.MISCONFIGURED, reason);
        }
        if (failure.isUnprocessed()) {
            return new Health(State.DEGRADED, reason);
        }
        // Any other error is a response, for example from a proxy without the health service.
        return failure.isTransient() || failure.getCause() != null
                ? new Health(State.UNREACHABLE, reason)
                : responsive();
    }

    private static boolean isRejectedHandshake(Throwable cause) {
        return cause instanceof NotSslRecordException
                || (cause instanceof SSLHandshakeException && !(cause instanceof SslHandshakeTimeoutException));
    }
}
