package io.metastore.server.grpc.auth;

import com.google.protobuf.InvalidProtocolBufferException;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AuthenticateResponse;
import io.metastore.api.rpc.User;
import io.metastore.server.auth.Passwords;
import io.metastore.server.grpc.auth.LoginBackoff.Guess;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.Outcome;
import java.net.InetAddress;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles logins: verifies the password and issues a token, through the Raft log if members store
 * tokens (etcd: v3_server.go, Authenticate). Thread-safe; never blocks.
 */
final class Logins {
    private static final Logger LOG = LoggerFactory.getLogger(Logins.class);
    /**
     * A login is retried if users or roles changed meanwhile. After this many attempts the client
     * must retry.
     */
    private static final int MAX_LOGIN_ATTEMPTS = 10;
    /**
     * The maximum number of logins waiting for another login's password check.
     */
    private static final int MAX_COALESCED_LOGINS = 10_000;
    /**
     * Logins with longer names do not share a password check, because each of many waiters would
     * retain its name.
     */
    private static final int MAX_COALESCED_NAME_LENGTH = 1_000;
    /**
     * An unauthenticated client can send a 1 MiB name.
     */
    private static final int MAX_LOGGED_NAME_LENGTH = 256;

    private final AuthService.Parts parts;

    /**
     * In-flight password checks, shared by identical logins. After a restart all clients log in at
     * once, mostly as a few users.
     */
    private final Map<Guess, CompletableFuture<Boolean>> comparing = new ConcurrentHashMap<>();

    private final Semaphore coalescedLogins = new Semaphore(MAX_COALESCED_LOGINS);

    Logins(AuthService.Parts parts) {
        this.parts = parts;
    }

    /**
     * Logs a user in. The caller must first wait for the read index, as for a linearizable read.
     * @param from the client's address; null for a non-network client
     * @param password the password's {@link Passwords#beginning}, which is retained while the login
     * waits
     */
    CompletableFuture<AuthenticateResponse> logIn(@Nullable InetAddress from, String name, String password) {
        Guess guess = new Guess(name, password, parts.access().state().revision());
        return switch (parts.backoff().judge(from, guess)) {
            case COMPARE -> logIn(from, name, password, MAX_LOGIN_ATTEMPTS);
            case WRONG_AGAIN -> CompletableFuture.failedFuture(EtcdError.AUTH_FAILED.exception());
            case TOO_SOON -> CompletableFuture.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
        };
    }

    private CompletableFuture<AuthenticateResponse> logIn(
            @Nullable InetAddress from, String name, String password, int attempts) {
        AuthState auth = parts.access().state();
        return checkPassword(name, password, auth).thenCompose(right -> {
            if (!right) {
                parts.backoff().wrong(from, new Guess(name, password, auth.revision()));
                LOG.warn(
                        "invalid authentication was requested user={}",
                        name.substring(0, Math.min(name.length(), MAX_LOGGED_NAME_LENGTH)));
                return CompletableFuture.failedFuture(EtcdError.AUTH_FAILED.exception());
            }
            return issue(name, auth).thenCompose(response -> {
                if (parts.access().state().revision() == auth.revision()) {
                    return CompletableFuture.completedFuture(response);
                }
                // The password may have been changed while it was compared with the old hash.
                return attempts > 1
                        ? logIn(from, name, password, attempts - 1)
                        : CompletableFuture.failedFuture(EtcdError.AUTH_OLD_REVISION.exception());
            });
        });
    }

    private CompletableFuture<Boolean> checkPassword(String name, String password, AuthState auth) {
        if (!auth.enabled()) {
            return CompletableFuture.failedFuture(EtcdError.AUTH_NOT_ENABLED.exception());
        }
        Optional<User> user = auth.user(name);
        if (user.isPresent() && user.get().getOptions().getNoPassword()) {
            return CompletableFuture.failedFuture(EtcdError.NO_PASSWORD_USER.exception());
        }
        Guess guess = new Guess(name, password, auth.revision());
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        CompletableFuture<Boolean> inFlight = comparing.putIfAbsent(guess, result);
        if (inFlight != null) {
            return name.length() <= MAX_COALESCED_NAME_LENGTH && coalescedLogins.tryAcquire()
                    ? inFlight.whenComplete((right, failure) -> coalescedLogins.release())
                    : CompletableFuture.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
        }
        compare(user, password).whenComplete((right, failure) -> {
            comparing.remove(guess);
            if (failure == null) {
                result.complete(right);
            } else {
                result.completeExceptionally(failure);
            }
        });
        return result;
    }

    private CompletableFuture<Boolean> compare(Optional<User> user, String password) {
        return user.isEmpty()
                ? parts.passwords().matchesNobody(password)
                : parts.passwords().matches(password, user.get().getPassword());
    }

    private CompletableFuture<AuthenticateResponse> issue(String user, AuthState auth) {
        String token;
        try {
            token = parts.tokens().issue(user, auth.revision());
        } catch (RuntimeException refused) {
            return CompletableFuture.failedFuture(refused);
        }
        if (!parts.tokens().needAgreement()) {
            return CompletableFuture.completedFuture(AuthenticateResponse.newBuilder()
                    .setHeader(parts.headers().at(parts.revision().getAsLong()))
                    .setToken(token)
                    .build());
        }
        return parts.submit().apply(new Command.LogIn(user, token)).thenApply(outcome -> {
            Outcome.Applied committed = outcome.orThrow();
            try {
                return AuthenticateResponse.newBuilder()
                        .mergeFrom(committed.body().toByteArray())
                        .setHeader(parts.headers().at(committed.revision()))
                        .build();
            } catch (InvalidProtocolBufferException malformed) {
                throw new IllegalStateException(malformed);
            }
        });
    }
}
