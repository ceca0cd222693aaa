package io.metastore.server.internal.base.auth;

import at.favre.lib.crypto.bcrypt.BCrypt;
import at.favre.lib.crypto.bcrypt.LongPasswordStrategies;
import com.google.protobuf.ByteString;
import io.metastore.api.EtcdError;
import io.metastore.server.internal.base.scheduler.FairLane;
import io.metastore.storage.internal.Refusal;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.Locale;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Hashes and verifies passwords with bcrypt, as etcd does. bcrypt is deliberately slow, so it runs
 * on dedicated threads, on which clients take turns.
 */
public final class Passwords {
    /** bcrypt ignores any further bytes of a password. */
    private static final int MAX_BYTES = 72;

    private static final BCrypt.Version VERSION = BCrypt.Version.VERSION_2A;

    private final int cost;
    private final Function<Object, Executor> hashing;
    private final SecureRandom random = new SecureRandom();
    // A dummy hash that matches no password. Rejecting an unknown user must take as long as rejecting a wrong password.
    private final ByteString dummyHash;

    /** @param hashing runs bcrypt, in order */
    public Passwords(int cost, Executor hashing) {
        this(client -> hashing, cost);
    }

    /** @param hashing runs bcrypt, in turns */
    public Passwords(int cost, FairLane hashing) {
        this(hashing::executorOf, cost);
    }

    private Passwords(Function<Object, Executor> hashing, int cost) {
        this.cost = cost;
        this.hashing = hashing;
        this.dummyHash = ByteString.copyFromUtf8(String.format(Locale.ROOT, "$2a$%02d$", cost) + "a".repeat(53));
    }

    /**
     * Rejects an invalid password before any hashing.
     * @throws io.metastore.api.EtcdException PASSWORD_TOO_LONG
     */
    public static void check(String password) {
        if (password.getBytes(StandardCharsets.UTF_8).length > MAX_BYTES) {
            throw EtcdError.PASSWORD_TOO_LONG.exception();
        }
    }

    /**
     * Returns a prefix that covers everything bcrypt compares, so that callers need not retain the
     * rest.
     */
    public static String beginning(String password) {
        return password.substring(0, Math.min(password.length(), 2 * MAX_BYTES));
    }

    /** The hash, in base64 as requests carry it. */
    public CompletableFuture<String> hash(String password) {
        byte[] bytes = password.getBytes(StandardCharsets.UTF_8);
        return onHashingThread(this, () -> {
            byte[] hash = BCrypt.with(VERSION, random, LongPasswordStrategies.strict(VERSION))
                    .hash(cost, bytes);
            return Base64.getEncoder().encodeToString(hash);
        });
    }

    /**
     * Verifies a password. An overlong one is truncated, as in Go's bcrypt. A malformed hash
     * matches nothing.
     */
    public CompletableFuture<Boolean> matches(String password, ByteString hash) {
        return matches(password, hash, this, () -> false);
    }

    /**
     * Verifies a password in the client's turn. An empty hash matches nothing, but takes the time of a real check, so that an
     * unknown user is indistinguishable from a wrong password.
     *
     * @param abandoned if true at that time, the check is skipped and fails with a {@link CancellationException}
     */
    public CompletableFuture<Boolean> matches(
            String password, ByteString hash, Object client, BooleanSupplier abandoned) {
        byte[] bytes = password.getBytes(StandardCharsets.UTF_8);
        return onHashingThread(client, () -> {
            if (abandoned.getAsBoolean()) {
                throw new CancellationException();
            }
            boolean verified = BCrypt.verifyer(VERSION, LongPasswordStrategies.truncate(VERSION))
                    .verify(bytes, (hash.isEmpty() ? dummyHash : hash).toByteArray())
                    .verified;
            return verified && !hash.isEmpty() && !isBlank(bytes);
        });
    }

    /**
     * etcd stores the hash of the empty password for a user that was added with only a hash, so that password opens nothing.
     * bcrypt cannot tell it from zero bytes.
     */
    private static boolean isBlank(byte[] password) {
        return IntStream.range(0, Math.min(password.length, MAX_BYTES)).allMatch(at -> password[at] == 0);
    }

    private <T> CompletableFuture<T> onHashingThread(Object client, Supplier<T> work) {
        try {
            return CompletableFuture.supplyAsync(work, hashing.apply(client));
        } catch (RejectedExecutionException full) {
            return CompletableFuture.failedFuture(Refusal.LOGIN_QUEUE.refuse().exception());
        }
    }
}
