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
 * Who logs in: compares the password, and has a token issued, or agreed on where members remember tokens (etcd: v3_server.go,
 * Authenticate). Any thread; never blocks.
 */
final class Logins {
    private static final Logger LOG = LoggerFactory.getLogger(Logins.class);
    /**
     * A login is repeated if users or roles changed meanwhile; after so many attempts the client has to try again itself.
     */
    private static final int MAX_LOGIN_ATTEMPTS = 10;
    /** Logins that wait for the comparison that another has begun. */
    private static final int MAX_COMPANIONS = 10_000;
    /** Who has a longer one does not wait for another's comparison: many could, and each would keep its name meanwhile. */
    private static final int LONGEST_SHARED_NAME = 1_000;
    /** Anybody can send one of a MiB. */
    private static final int LONGEST_LOGGED_NAME = 256;

    private final AuthService.Parts parts;

    /**
     * Comparisons under way, each for all who ask the same meanwhile: when a member comes back, all its clients log in at
     * once, and most of them as few users.
     */
    private final Map<Guess, CompletableFuture<Boolean>> comparing = new ConcurrentHashMap<>();

    private final Semaphore companions = new Semaphore(MAX_COMPANIONS);

    Logins(AuthService.Parts parts) {
        this.parts = parts;
    }

    /**
     * To be called behind the read gate.
     *
     * @param from the client's address; null for one who comes by no network
     * @param password {@link Passwords#beginning} of it, which is kept while it waits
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
                        name.substring(0, Math.min(name.length(), LONGEST_LOGGED_NAME)));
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
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        CompletableFuture<Boolean> underWay = comparing.putIfAbsent(guess, answer);
        if (underWay != null) {
            return name.length() <= LONGEST_SHARED_NAME && companions.tryAcquire()
                    ? underWay.whenComplete((right, failure) -> companions.release())
                    : CompletableFuture.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
        }
        compare(user, password).whenComplete((right, failure) -> {
            comparing.remove(guess);
            if (failure == null) {
                answer.complete(right);
            } else {
                answer.completeExceptionally(failure);
            }
        });
        return answer;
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
            Outcome.Applied agreed = outcome.orThrow();
            try {
                return AuthenticateResponse.newBuilder()
                        .mergeFrom(agreed.body().toByteArray())
                        .setHeader(parts.headers().at(agreed.revision()))
                        .build();
            } catch (InvalidProtocolBufferException ours) {
                throw new IllegalStateException(ours);
            }
        });
    }
}
