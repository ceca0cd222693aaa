package io.metastore.embedded.internal;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.embedded.client.RejectedException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Sends in-process gRPC calls. Its futures complete on the member's threads, which must never run application code. */
record Rpc(
        ClientRuntime runtime,
        Supplier<Channel> channel,
        @Nullable Login login,
        Duration timeout) {
    static final int MAX_ATTEMPTS = 3;

    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final CompletableFuture<String> ANONYMOUS = CompletableFuture.completedFuture(Login.NO_TOKEN);

    /** Sends one request. Repeats it only after a rejected token, or if it is a read that met a leader change. */
    <Q, R> CompletableFuture<R> call(MethodDescriptor<Q, R> method, Q request) {
        return attempt(method, request, 1);
    }

    private <Q, R> CompletableFuture<R> attempt(MethodDescriptor<Q, R> method, Q request, int attempt) {
        CompletableFuture<String> token = token();
        return token.thenCompose(value -> send(method, request, value)).exceptionallyCompose(failure -> {
            boolean retry = discardIfStale(token, failure)
                    || (request instanceof RangeRequest && Errors.is(failure, EtcdError.LEADER_CHANGED));
            return retry && attempt < MAX_ATTEMPTS
                    ? attempt(method, request, attempt + 1)
                    : CompletableFuture.failedFuture(failure);
        });
    }

    CompletableFuture<String> token() {
        return login == null ? ANONYMOUS : login.token(this);
    }

    /** Discards the token if a new login can cure the failure, and returns whether it can. */
    boolean discardIfStale(CompletableFuture<String> token, Throwable failure) {
        if (login == null || !Errors.needsLogin(failure)) {
            return false;
        }
        login.invalidate(token);
        return true;
    }

    static Metadata headers(String token) {
        Metadata headers = new Metadata();
        if (!token.equals(Login.NO_TOKEN)) {
            headers.put(TOKEN, token);
        }
        return headers;
    }

    <Q, R> CompletableFuture<R> send(MethodDescriptor<Q, R> method, Q request, String token) {
        ClientCall<Q, R> call;
        try {
            call = channel.get().newCall(method, CallOptions.DEFAULT);
        } catch (RejectedException noMember) {
            return CompletableFuture.failedFuture(noMember);
        }
        CompletableFuture<R> response = new CompletableFuture<>();
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(R message) {
                        response.complete(message);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        if (!response.isDone()) {
                            response.completeExceptionally(Errors.of(status, method));
                        }
                    }
                },
                headers(token));
        call.request(1);
        call.sendMessage(request);
        // The handler runs here, and a pending interrupt would close any file channel that it reads.
        boolean interrupted = Thread.interrupted();
        try {
            call.halfClose();
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
        onTimeout(response, () -> call.cancel(timeoutMessage(), null));
        return response;
    }

    /** Runs {@code action} unless the response arrives in time. A cached read is complete already and needs no timer. */
    void onTimeout(CompletableFuture<?> response, Runnable action) {
        if (!response.isDone()) {
            Future<?> timer = runtime.schedule(timeout, action);
            response.whenComplete((value, failure) -> timer.cancel(false));
        }
    }

    String timeoutMessage() {
        return "no response within " + timeout.toMillis() + " ms";
    }
}
