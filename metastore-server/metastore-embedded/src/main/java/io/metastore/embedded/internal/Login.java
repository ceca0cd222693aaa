package io.metastore.embedded.internal;

import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthenticateRequest;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RejectedException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** A user's credentials and current token. Concurrent requests share one Authenticate call. */
final class Login {
    static final String NO_TOKEN = "";

    private final AuthenticateRequest request;
    private final AtomicReference<@Nullable CompletableFuture<String>> current = new AtomicReference<>();

    Login(String user, String password) {
        request = AuthenticateRequest.newBuilder()
                .setName(user)
                .setPassword(password)
                .build();
    }

    /** Returns the token, or {@link #NO_TOKEN} while authentication is disabled. */
    CompletableFuture<String> token(Rpc rpc) {
        CompletableFuture<String> fresh = new CompletableFuture<>();
        CompletableFuture<String> existing = current.compareAndExchange(null, fresh);
        if (existing != null) {
            return existing;
        }
        rpc.send(AuthGrpc.getAuthenticateMethod(), request, NO_TOKEN).whenComplete((response, failure) -> {
            if (failure == null) {
                fresh.complete(response.getToken());
            } else if (Errors.is(failure, EtcdError.AUTH_NOT_ENABLED)) {
                fresh.complete(NO_TOKEN);
            } else {
                invalidate(fresh);
                // The request that needs the token was never sent, whatever became of the login.
                fresh.completeExceptionally(
                        failure instanceof RejectedException
                                ? failure
                                : new RejectedException(Reason.UNAVAILABLE, "login failed: " + failure.getMessage()));
            }
        });
        return fresh;
    }

    void invalidate(CompletableFuture<String> token) {
        current.compareAndSet(token, null);
    }
}
