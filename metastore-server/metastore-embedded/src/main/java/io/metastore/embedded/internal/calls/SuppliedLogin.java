package io.metastore.embedded.internal.calls;

import static java.util.Objects.requireNonNull;

import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthenticateRequest;
import io.metastore.api.rpc.AuthenticateResponse;
import io.metastore.embedded.client.Credentials;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.CallException.Stage;
import io.metastore.internal.remote.Invoker;
import io.metastore.internal.remote.Login;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Logs in with the credentials that the application supplies at that time. In a rotation, the cluster and the supplier learn the
 * new password at different times. After one success, a wrong password or a failed supplier is therefore retried until the
 * login's timeout. Thread-safe.
 */
public final class SuppliedLogin implements Login.RotatingSource {
    /** A member allows an address one wrong password a second. */
    private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

    private final ClientRuntime runtime;
    private final Supplier<Credentials> supplier;
    /** Concurrent denials share one call of the supplier. */
    private final AtomicReference<@Nullable CompletableFuture<Boolean>> userCheck = new AtomicReference<>();
    /** The user of the last successful login. */
    private volatile @Nullable String user;

    private SuppliedLogin(ClientRuntime runtime, Supplier<Credentials> supplier) {
        this.runtime = runtime;
        this.supplier = requireNonNull(supplier, "credentials");
    }

    public static Login of(ClientRuntime runtime, Supplier<Credentials> supplier) {
        return new Login(new SuppliedLogin(runtime, supplier), ClientRuntime.DEFAULT_TIMEOUT);
    }

    @Override
    public CompletableFuture<AuthenticateResponse> authenticate(Invoker anonymous) {
        return new Attempts(anonymous).start();
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public CompletableFuture<Boolean> hasAnotherUser(Invoker invoker) {
        CompletableFuture<Boolean> check = new CompletableFuture<>();
        CompletableFuture<Boolean> shared = requireNonNull(
                userCheck.updateAndGet(running -> running == null || running.isDone() ? check : running));
        if (shared == check) {
            invoker.timer().failOnClose(check);
            Future<?> timeout = runtime.schedule(invoker.timeout(), () -> check.complete(false));
            check.whenComplete((result, closed) -> timeout.cancel(false));
            runtime.runUrgent(() -> check.complete(suppliesAnotherUser()));
        }
        return shared;
    }

    private boolean suppliesAnotherUser() {
        try {
            return !supplier.get().user().equals(user);
        } catch (Throwable unknown) {
            return false; // the token may still be good for other requests
        }
    }

    private final class Attempts {
        private final Invoker anonymous;
        private final CompletableFuture<AuthenticateResponse> result = new CompletableFuture<>();
        private volatile CallException lastFailure;

        Attempts(Invoker anonymous) {
            this.anonymous = anonymous;
            this.lastFailure = CallException.unavailable(anonymous.timeoutMessage() + " to the login", Stage.NOT_SENT);
        }

        CompletableFuture<AuthenticateResponse> start() {
            anonymous.timer().failOnClose(result);
            Future<?> timeout = runtime.schedule(anonymous.timeout(), () -> result.completeExceptionally(lastFailure));
            result.whenComplete((response, failure) -> timeout.cancel(false));
            attempt();
            return result;
        }

        private void attempt() {
            if (!result.isDone()) {
                runtime.runUrgent(this::send); // the supplier is application code, and may block
            }
        }

        private void send() {
            AuthenticateRequest request;
            try {
                Credentials credentials = supplier.get();
                request = Login.requestFor(credentials.user(), credentials.password());
            } catch (Throwable thrown) {
                // Only the type, because the message of a parser or a vault's client can quote the secret.
                retryOrFail(CallException.unavailable(
                        "the credentials supplier failed with "
                                + thrown.getClass().getName(),
                        Stage.UNROUTABLE));
                return;
            }
            anonymous.call(AuthGrpc.getAuthenticateMethod(), request).whenComplete((response, failure) -> {
                if (failure == null) {
                    user = request.getName();
                    result.complete(response);
                } else if (CallException.from(failure).error() == EtcdError.AUTH_FAILED) {
                    retryOrFail(CallException.from(failure));
                } else {
                    result.completeExceptionally(failure);
                }
            });
        }

        private void retryOrFail(CallException failure) {
            lastFailure = failure;
            if (user != null) {
                runtime.schedule(RETRY_PAUSE, this::attempt);
            } else {
                result.completeExceptionally(failure);
            }
        }
    }
}
