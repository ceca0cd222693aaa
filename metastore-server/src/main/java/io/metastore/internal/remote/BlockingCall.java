package io.metastore.internal.remote;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.metastore.internal.remote.CallException.Stage;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;

/** A call that uses a channel directly and blocks, such as a download. */
interface BlockingCall<T> {
    int MAX_LOGINS = 3;
    long POLL_MILLIS = 20;

    /** The channel is that of the route, and sends the user's token. */
    T run(Route route, Channel channel) throws IOException, InterruptedException;

    /**
     * Waits for a connection and a login, and runs the call. Runs it again only if the member rejects the token.
     *
     * @throws CallException if the call fails
     */
    static <T> T invoke(Invoker invoker, BlockingCall<T> call) throws IOException, InterruptedException {
        return invoke(invoker, false, call);
    }

    private static <T> T invoke(Invoker invoker, boolean dedicated, BlockingCall<T> call)
            throws IOException, InterruptedException {
        for (int logins = 1; ; logins++) {
            CompletableFuture<String> token = invoker.token();
            var login = MetadataUtils.newAttachHeadersInterceptor(Headers.of(awaitToken(invoker, token), false));
            Route route = awaitRoute(invoker);
            try {
                DedicatedRoute.Task<T> task =
                        used -> call.run(used, ClientInterceptors.intercept(used.channel(), login));
                return dedicated ? DedicatedRoute.run(invoker, route, task) : task.run(route);
            } catch (StatusRuntimeException | CallException thrown) {
                CallException failure = CallException.from(thrown);
                if (failure.isTransient()) {
                    route.onFailure();
                }
                if (!invoker.discardIfStale(token, failure) || logins == MAX_LOGINS) {
                    throw failure;
                }
            }
        }
    }

    /** Like {@link #invoke}, on a {@link DedicatedRoute}. */
    static <T> T invokeLong(Invoker invoker, BlockingCall<T> call) throws IOException, InterruptedException {
        return invoke(invoker, true, call);
    }

    static <T> T await(CompletableFuture<T> response) throws InterruptedException {
        try {
            return response.get();
        } catch (ExecutionException failed) {
            throw CallException.from(Objects.requireNonNull(failed.getCause()));
        }
    }

    private static String awaitToken(Invoker invoker, CompletableFuture<String> token) throws InterruptedException {
        Login login = invoker.login();
        if (login == null || !login.outlasts(invoker.timeout())) {
            return await(token);
        }
        CompletableFuture<String> bounded = token.copy();
        Future<?> timeout = invoker.timer()
                .schedule(
                        invoker.timeout(),
                        () -> bounded.completeExceptionally(
                                CallException.unavailable(invoker.timeoutMessage() + Login.PENDING, Stage.NOT_SENT)));
        try {
            return await(bounded);
        } finally {
            timeout.cancel(false);
        }
    }

    private static Route awaitRoute(Invoker invoker) throws InterruptedException {
        for (long start = System.nanoTime(); ; Thread.sleep(POLL_MILLIS)) {
            try {
                return invoker.router().route();
            } catch (CallException disconnected) {
                if (disconnected.stage() != Stage.NOT_SENT
                        || Duration.ofNanos(System.nanoTime() - start).compareTo(invoker.timeout()) >= 0) {
                    throw disconnected;
                }
            }
        }
    }
}
