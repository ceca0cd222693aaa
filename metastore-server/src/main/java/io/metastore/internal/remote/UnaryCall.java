package io.metastore.internal.remote;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.MessageLite;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AuthenticateRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.StatusRequest;
import io.metastore.internal.concurrent.Backoff;
import io.metastore.internal.remote.CallException.Stage;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** One request and its attempts, of which at most one is in flight. */
final class UnaryCall<Q, R> {
    private static final int MAX_IMMEDIATE_RETRIES = 2;
    private static final Duration MIN_PAUSE = Duration.ofMillis(10);
    private static final Duration MAX_PAUSE = Duration.ofMillis(200);
    /** An estimate of the heap that a call takes besides its request. */
    private static final int CALL_BYTES = 512;
    /** Bounds the wait for a lost response on a connection that stays busy. */
    private static final int MAX_TIMEOUT_RESTARTS = 60;

    private final Invoker invoker;
    private final MethodDescriptor<Q, R> method;
    private final Q request;
    private final CompletableFuture<R> response = new CompletableFuture<>();

    // Owned by the current attempt.
    private int immediateRetries;
    private boolean askedForUser;
    private final Backoff backoff = new Backoff(MIN_PAUSE, MAX_PAUSE);

    // The lock orders the timeout and the next attempt: a request that is reported as not sent must never be sent.
    @GuardedBy("this")
    private @Nullable Attempt inFlight;

    @GuardedBy("this")
    private boolean expired;

    private volatile @Nullable CallException lastFailure;
    private volatile boolean everSent;

    UnaryCall(Invoker invoker, MethodDescriptor<Q, R> method, Q request) {
        this.invoker = invoker;
        this.method = method;
        this.request = request;
    }

    CompletableFuture<R> start() {
        CallListener listener = invoker.router().callListener();
        if (listener != null) {
            long startNanos = System.nanoTime();
            response.whenComplete((value, failure) -> listener.onComplete(
                    method,
                    failure == null
                            ? Status.Code.OK
                            : CallException.from(failure).status().getCode(),
                    System.nanoTime() - startNanos));
        }
        // Admitted calls wait for a login, and the status must be available while they wait for a leader.
        CallLimiter limiter = request instanceof AuthenticateRequest || request instanceof StatusRequest
                ? null
                : invoker.router().limiter();
        try {
            if (limiter == null || limiter.acquire(this)) {
                attempt();
            }
        } catch (CallException queueFull) {
            response.completeExceptionally(queueFull);
            return response;
        }
        if (!response.isDone()) { // a cached in-process read needs no timer
            startTimeout(invoker.options().contains(Invoker.Option.WHILE_RECEIVING) ? MAX_TIMEOUT_RESTARTS : 0);
        }
        if (limiter != null) {
            response.whenComplete((value, failure) -> limiter.release(this));
        }
        return response;
    }

    long bytes() {
        return CALL_BYTES + (request instanceof MessageLite message ? message.getSerializedSize() : 0L);
    }

    boolean isUrgent() {
        return invoker.options().contains(Invoker.Option.URGENT);
    }

    private void startTimeout(int restartsLeft) {
        long before = restartsLeft == 0 ? 0 : receivedBytes();
        Future<?> timeout = invoker.timer().schedule(invoker.timeout(), () -> {
            // The rate excludes the responses to probes.
            long progress = SocketMeter.MIN_PROGRESS_BYTES
                    * Math.max(1, invoker.timeout().toSeconds());
            if (restartsLeft > 0 && receivedBytes() - before >= progress) {
                startTimeout(restartsLeft - 1);
            } else {
                expire();
            }
        });
        response.whenComplete((value, failure) -> timeout.cancel(false));
    }

    private long receivedBytes() {
        try {
            return invoker.router().route().receivedBytes();
        } catch (CallException disconnected) {
            return 0;
        }
    }

    void attempt() {
        if (response.isDone()) {
            return;
        }
        CompletableFuture<String> token = invoker.token();
        token.whenComplete((value, loginFailure) -> {
            try {
                send(token, token.join());
            } catch (RuntimeException failure) {
                retryOrFail(token, CallException.from(failure));
            }
        });
    }

    private void send(CompletableFuture<String> token, String tokenValue) {
        Route route = invoker.router().route();
        Attempt attempt = new Attempt(route, token);
        synchronized (this) {
            if (expired) {
                return;
            }
            if (!route.tryRegister(attempt)) {
                throw CallException.unavailable("the connection is closing", Stage.NOT_SENT);
            }
            inFlight = attempt;
        }
        try {
            attempt.send(Headers.of(tokenValue, requiresLeader()));
        } catch (RuntimeException failure) {
            route.onClose(attempt);
            throw failure;
        }
    }

    private boolean isDeclaredRepeatable() {
        return invoker.options().contains(Invoker.Option.REPEATABLE);
    }

    private boolean isRepeatable() {
        return isDeclaredRepeatable() || Idempotence.holdsFor(request);
    }

    boolean requiresLeader() {
        return invoker.router().isRemote()
                && !(request instanceof StatusRequest)
                && !(request instanceof RangeRequest range && range.getSerializable());
    }

    @SuppressWarnings("ReferenceEquality")
    private void retryOrFail(CompletableFuture<String> token, CallException failure) {
        lastFailure = failure;
        boolean isStale = invoker.discardIfStale(token, failure);
        if (isStale || askedForUser || !invoker.mayBeFormerUser(failure)) {
            retryOrFail(failure, isStale);
            return;
        }
        askedForUser = true;
        synchronized (this) {
            inFlight = null;
        }
        invoker.followRotation()
                .whenComplete((done, closed) -> retryOrFail(failure, closed == null && token != invoker.token()));
    }

    /** @param isStale whether the member rejected the attempt's token, and the next attempt has another */
    private void retryOrFail(CallException failure, boolean isStale) {
        // A member also limits logins after wrong passwords, and retries would prolong that.
        boolean isShed = failure.error() == EtcdError.TOO_MANY_REQUESTS
                && failure.stage() == Stage.SENT
                && !(request instanceof AuthenticateRequest);
        boolean isSafe = isStale || isShed || failure.isUnprocessed() || isRepeatable();
        boolean now =
                (isStale || failure.error() == EtcdError.LEADER_CHANGED) && immediateRetries++ < MAX_IMMEDIATE_RETRIES;
        boolean waitsForRecovery = invoker.router().isRemote() || isDeclaredRepeatable();
        boolean later = (isStale || (waitsForRecovery && (isShed || failure.isTransient())))
                && (failure.stage() == Stage.SENT || failure.stage() == Stage.NOT_SENT);
        if (!isSafe || !(now || later)) {
            fail(failure);
            return;
        }
        synchronized (this) {
            inFlight = null;
        }
        CallListener listener = invoker.router().callListener();
        if (listener != null) {
            listener.onRetry(method);
        }
        if (now) {
            attempt();
        } else {
            invoker.timer().retry(backoff.next(), this);
        }
    }

    private void expire() {
        Attempt attempt;
        synchronized (this) {
            expired = true;
            attempt = inFlight;
        }
        if (attempt != null) {
            everSent = true;
        }
        Status timeout = Status.DEADLINE_EXCEEDED.withDescription(invoker.timeoutMessage() + timeoutDetail());
        if (fail(new CallException(timeout, attempt == null ? Stage.NOT_SENT : Stage.SENT)) && attempt != null) {
            attempt.route.onTimeout(attempt.sentNanos);
            attempt.started.thenAccept(call -> call.cancel(invoker.timeoutMessage(), null));
        }
    }

    private String timeoutDetail() {
        try {
            invoker.router().route();
        } catch (CallException unreachable) {
            return ": " + unreachable.getMessage();
        }
        CallLimiter limiter = invoker.router().limiter();
        if (limiter != null && limiter.isWaiting(this)) {
            return ": the request was still queued after this client's earlier ones";
        }
        Login login = invoker.login();
        if (login != null && login.isPending()) {
            return Login.PENDING;
        }
        CallException last = lastFailure;
        return last == null ? "" : ": " + last.getMessage();
    }

    /** Call only between attempts. */
    void abort() {
        fail(CallException.closed());
    }

    private boolean fail(CallException failure) {
        return response.completeExceptionally(new CallException(failure.status(), failure.stage(), everSent));
    }

    private final class Attempt extends ClientCall.Listener<R> implements Route.PendingCall {
        private final Route route;
        private final CompletableFuture<String> token;
        private final long sentNanos = System.nanoTime();
        private final StreamWitness witness = new StreamWitness();
        /** A call is not thread-safe, so the timeout can cancel it only after it is sent. */
        private final CompletableFuture<ClientCall<Q, R>> started = new CompletableFuture<>();

        Attempt(Route route, CompletableFuture<String> token) {
            this.route = route;
            this.token = token;
        }

        void send(Metadata headers) {
            ClientCall<Q, R> call = route.channel()
                    .newCall(
                            method,
                            invoker.router().isRemote()
                                    ? CallOptions.DEFAULT.withStreamTracerFactory(witness)
                                    : CallOptions.DEFAULT);
            call.start(this, headers);
            call.request(1);
            call.sendMessage(request);
            // In process the handler runs here, and a pending interrupt would close any file channel that it reads.
            boolean interrupted = Thread.interrupted();
            try {
                call.halfClose();
            } finally {
                if (interrupted) {
                    Thread.currentThread().interrupt();
                }
            }
            started.complete(call);
        }

        @Override
        public boolean tryMove() {
            if (!isRepeatable()) {
                return false;
            }
            started.thenAccept(call -> call.cancel("the client has moved to another member", null));
            return true;
        }

        @Override
        public void onMessage(R message) {
            route.onResponse();
            response.complete(message);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            route.onClose(this);
            if (response.isDone()) {
                return;
            }
            boolean sent = witness.hadStream || !invoker.router().isRemote();
            if (sent) {
                everSent = true;
            }
            CallException failure = new CallException(status, sent ? Stage.SENT : Stage.NOT_SENT);
            if (failure.isServerTimeout()) {
                route.onTimeout(sentNanos);
            } else if (failure.isTransient() || failure.isForeign()) {
                route.onFailure();
            }
            retryOrFail(token, failure);
        }
    }

    /**
     * Records whether the call got an HTTP/2 stream. gRPC reports a failed connect and a broken connection alike, but
     * only in the second case can the request have been sent.
     */
    private static final class StreamWitness extends ClientStreamTracer.Factory {
        private volatile boolean hadStream;

        @Override
        public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
            if (info.isTransparentRetry()) {
                hadStream = false; // HTTP/2 has proved that the previous stream was not processed, as after a GOAWAY
            }
            return new ClientStreamTracer() {
                @Override
                public void streamCreated(Attributes transport, Metadata sent) {
                    hadStream = true;
                }
            };
        }
    }
}
