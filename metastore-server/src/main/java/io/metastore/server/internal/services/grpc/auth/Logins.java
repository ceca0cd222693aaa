package io.metastore.server.internal.services.grpc.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Context;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AuthenticateResponse;
import io.metastore.api.rpc.User;
import io.metastore.server.internal.base.auth.Passwords;
import io.metastore.server.internal.replication.Requester;
import io.metastore.server.internal.services.grpc.auth.LoginBackoff.Guess;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.internal.Refusal;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.Outcome;
import java.net.InetAddress;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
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
     * A login is retried if its user's password changed meanwhile. After this many attempts the client
     * must retry.
     */
    private static final int MAX_LOGIN_ATTEMPTS = 10;
    /** Bounds the logins that wait for a password check. Each counts 1 KiB and its name. */
    private static final int MAX_WAITING_BYTES = 10 << 20;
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

    private final Semaphore waitingBytes = new Semaphore(MAX_WAITING_BYTES);

    /** The unit of fairness. It includes the name, because all clients behind a proxy have one address. */
    private record Client(@Nullable InetAddress address, String name) {}

    Logins(AuthService.Parts parts) {
        this.parts = parts;
    }

    /**
     * Logs a user in. The caller must first wait for the read index, as for a linearizable read.
     * @param from the client's address; null for a non-network client
     * @param password the password's {@link Passwords#beginning}, which is retained while the login
     * waits
     * @param call its cancellation drops a check that has not started
     */
    CompletableFuture<AuthenticateResponse> logIn(
            @Nullable InetAddress from, String name, String password, Context call) {
        Guess guess = new Guess(name, password, parts.access().state().revision());
        return switch (parts.backoff().judge(from, guess)) {
            case COMPARE -> logIn(from, name, password, call, MAX_LOGIN_ATTEMPTS);
            case WRONG_AGAIN -> CompletableFuture.failedFuture(EtcdError.AUTH_FAILED.exception());
            case TOO_SOON ->
                CompletableFuture.failedFuture(Refusal.WRONG_PASSWORDS.refuse().exception());
        };
    }

    private CompletableFuture<AuthenticateResponse> logIn(
            @Nullable InetAddress from, String name, String password, Context call, int attempts) {
        AuthState auth = parts.access().state();
        return checkPassword(from, name, password, auth, call).thenCompose(right -> {
            if (!right) {
                parts.backoff().wrong(from, new Guess(name, password, auth.revision()));
                LOG.warn(
                        "invalid authentication was requested user={}",
                        name.substring(0, Math.min(name.length(), MAX_LOGGED_NAME_LENGTH)));
                return CompletableFuture.failedFuture(EtcdError.AUTH_FAILED.exception());
            }
            // A JWT is valid only at its auth revision, which may have advanced during the check.
            AuthState latest = parts.access().state();
            AuthState issuing = hasSamePassword(name, auth, latest) ? latest : auth;
            return issue(call, name, issuing).thenCompose(response -> {
                if (hasSamePassword(name, auth, parts.access().state())) {
                    return CompletableFuture.completedFuture(response);
                }
                // The password was changed while it was compared with the old hash.
                return attempts > 1
                        ? logIn(from, name, password, call, attempts - 1)
                        : CompletableFuture.failedFuture(EtcdError.AUTH_OLD_REVISION.exception());
            });
        });
    }

    /** Changes to roles and to other users do not affect a login. */
    private static boolean hasSamePassword(String name, AuthState checked, AuthState now) {
        return now.enabled()
                && now.user(name)
                        .filter(user -> !user.getOptions().getNoPassword())
                        .map(User::getPassword)
                        .equals(checked.user(name).map(User::getPassword));
    }

    private CompletableFuture<Boolean> checkPassword(
            @Nullable InetAddress from, String name, String password, AuthState auth, Context call) {
        if (!auth.enabled()) {
            return CompletableFuture.failedFuture(EtcdError.AUTH_NOT_ENABLED.exception());
        }
        Optional<User> user = auth.user(name);
        if (user.isPresent() && user.get().getOptions().getNoPassword()) {
            return CompletableFuture.failedFuture(EtcdError.NO_PASSWORD_USER.exception());
        }
        int bytes = 1024 + name.length();
        if (!waitingBytes.tryAcquire(bytes)) {
            return CompletableFuture.failedFuture(Refusal.LOGIN_QUEUE.refuse().exception());
        }
        ByteString hash = user.map(User::getPassword).orElse(ByteString.EMPTY);
        return compare(new Client(from, name), new Guess(name, password, auth.revision()), hash, call)
                .whenComplete((right, failure) -> waitingBytes.release(bytes))
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        failure.getCause() instanceof CancellationException ? whySkipped(call) : failure));
    }

    private CompletableFuture<Boolean> compare(Client client, Guess guess, ByteString hash, Context call) {
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        CompletableFuture<Boolean> inFlight = comparing.putIfAbsent(guess, result);
        if (inFlight != null) {
            // The login that began the shared check may have been skipped.
            return inFlight.exceptionallyCompose(
                    failure -> failure.getCause() instanceof CancellationException && !isSkipped(client, guess, call)
                            ? compare(client, guess, hash, call)
                            : CompletableFuture.failedFuture(failure));
        }
        parts.passwords()
                .matches(guess.password(), hash, client, () -> isSkipped(client, guess, call))
                .whenComplete((right, failure) -> {
                    comparing.remove(guess);
                    if (failure == null) {
                        result.complete(right);
                    } else {
                        result.completeExceptionally(failure);
                    }
                });
        return result;
    }

    private static RuntimeException whySkipped(Context call) {
        return call.isCancelled()
                ? Status.CANCELLED.asRuntimeException()
                : Refusal.WRONG_PASSWORDS.refuse().exception();
    }

    /** Checked again in the login's turn, because a burst arrives before any of its failures is recorded. */
    private boolean isSkipped(Client client, Guess guess, Context call) {
        return call.isCancelled() || parts.backoff().judge(client.address(), guess) == LoginBackoff.Verdict.TOO_SOON;
    }

    private CompletableFuture<AuthenticateResponse> issue(Context call, String user, AuthState auth) {
        String token;
        try {
            token = Credentials.isFromConsole(call)
                    ? parts.tokens().issueForConsole(user, auth)
                    : parts.tokens().issue(user, auth.revision());
        } catch (RuntimeException refused) {
            return CompletableFuture.failedFuture(refused);
        }
        if (!parts.tokens().needAgreement()) {
            return CompletableFuture.completedFuture(AuthenticateResponse.newBuilder()
                    .setHeader(parts.headers().at(parts.revision().getAsLong()))
                    .setToken(token)
                    .build());
        }
        return parts.submit()
                .apply(Requester.of(call), new Command.LogIn(user, token))
                .thenApply(outcome -> {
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
