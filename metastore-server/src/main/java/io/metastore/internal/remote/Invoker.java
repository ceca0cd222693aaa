package io.metastore.internal.remote;

import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests as one user. Its futures fail with {@link CallException}, and complete on threads that must not block.
 *
 * <p>To open a stream, take a {@link Router#route}, a {@link #token} and {@link Headers}. When the stream fails, open it again
 * if the failure {@linkplain CallException#isTransient is transient} or {@link #discardIfStale} returns true.
 *
 * @param timeout covers a call with its login and all its attempts
 */
public record Invoker(
        Router router, CallTimer timer, @Nullable Login login, Duration timeout) {
    private static final CompletableFuture<String> ANONYMOUS = CompletableFuture.completedFuture(Login.NO_TOKEN);

    public Invoker withRouter(Router other) {
        return new Invoker(other, timer, login, timeout);
    }

    public Invoker withLogin(@Nullable Login other) {
        return new Invoker(router, timer, other, timeout);
    }

    public Invoker withTimeout(Duration other) {
        return new Invoker(router, timer, login, other);
    }

    /** Sends one request and returns the first response. Never repeats a write that may have been applied. */
    public <Q, R> CompletableFuture<R> call(MethodDescriptor<Q, R> method, Q request) {
        return new UnaryCall<>(this, method, request).start();
    }

    public CompletableFuture<String> token() {
        return login == null ? ANONYMOUS : login.token(this);
    }

    /** Discards the token if a new login can cure the failure, and returns whether it can. */
    public boolean discardIfStale(CompletableFuture<String> token, CallException failure) {
        if (login == null || !failure.needsLogin()) {
            return false;
        }
        login.invalidate(token);
        return true;
    }

    public String timeoutMessage() {
        return "no response within " + timeout.toMillis() + " ms";
    }
}
