package io.metastore.server.grpc.auth;

import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.metastore.server.transport.AddressLimit;
import java.net.InetAddress;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Slows down who guesses passwords. An address has an allowance of wrong ones, to which one is added each second, and so has the name
 * of a user, whether there is one or not. An address that has used up its own is refused. That of a user counts only for addresses that
 * have lately been wrong themselves: else anybody could lock out root.
 *
 * <p>A client with an outdated password sends it again and again, and must neither lock out its neighbours nor keep the comparisons
 * busy. So what was wrong is remembered, counts once, and need not be compared again. Any thread.
 */
public final class LoginBackoff {
    /** Of addresses, of users and of guesses. To push one out takes as many comparisons. */
    static final int REMEMBERED = 10_000;

    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** Also the longest that anybody waits. */
    private static final long LATELY_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final long allowanceNanos;
    private final LongSupplier nanoTime;
    /** With a key that nobody knows: neither is a password kept, nor can two be made to look alike. */
    private final HashFunction fingerprint;

    /** When the allowance of each is whole again. */
    @GuardedBy("this")
    private final Map<InetAddress, Long> addresses = new Latest<>();

    /** The same, by the fingerprints of their names. */
    @GuardedBy("this")
    private final Map<Long, Long> users = new Latest<>();

    @GuardedBy("this")
    private final Set<Long> wrongGuesses = Collections.newSetFromMap(new Latest<>());

    /** What is to become of a login. */
    enum Verdict {
        COMPARE,
        WRONG_AGAIN,
        TOO_SOON
    }

    /** A name and a password, and which state of the users they are compared with. */
    record Guess(String name, String password, long authRevision) {}

    /** Forgets what was used longest ago. */
    @SuppressWarnings("serial") // never written out
    private static final class Latest<K, V> extends LinkedHashMap<K, V> {
        Latest() {
            super(16, 0.75f, true);
        }

        @Override
        protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
            return size() > REMEMBERED;
        }
    }

    /**
     * @param allowance wrong passwords in a row, at least 1
     * @param random must not be guessed
     */
    public LoginBackoff(int allowance, LongSupplier nanoTime, RandomGenerator random) {
        this.allowanceNanos = allowance * PAUSE_NANOS;
        this.nanoTime = nanoTime;
        this.fingerprint = Hashing.sipHash24(random.nextLong(), random.nextLong());
    }

    /** @param from null for who comes by no network */
    Verdict judge(@Nullable InetAddress from, Guess guess) {
        if (from == null || !AddressLimit.isAccountable(from)) {
            return Verdict.COMPARE;
        }
        long user = userOf(guess);
        long known = fingerprintOf(user, guess);
        synchronized (this) {
            long now = nanoTime.getAsLong();
            Long its = addresses.get(from);
            if (its != null && now - its < LATELY_NANOS && (isUsedUp(its, now) || isUsedUp(users.get(user), now))) {
                return Verdict.TOO_SOON;
            }
            return wrongGuesses.contains(known) ? Verdict.WRONG_AGAIN : Verdict.COMPARE;
        }
    }

    private boolean isUsedUp(@Nullable Long wholeAt, long now) {
        return wholeAt != null && wholeAt - now > allowanceNanos - PAUSE_NANOS;
    }

    /** A comparison has failed. Those that were begun together all count, and the pause is so much longer. */
    void wrong(@Nullable InetAddress from, Guess guess) {
        if (from == null || !AddressLimit.isAccountable(from)) {
            return;
        }
        long user = userOf(guess);
        long known = fingerprintOf(user, guess);
        synchronized (this) {
            if (wrongGuesses.add(known)) {
                long now = nanoTime.getAsLong();
                addresses.put(from, afterOneMore(addresses.get(from), now));
                users.put(user, afterOneMore(users.get(user), now));
            }
        }
    }

    private long afterOneMore(@Nullable Long wholeAt, long now) {
        long used = wholeAt == null ? 0 : Math.max(0, wholeAt - now);
        return now + PAUSE_NANOS + Math.min(used, allowanceNanos - 2 * PAUSE_NANOS + LATELY_NANOS);
    }

    private long userOf(Guess guess) {
        return fingerprint.hashUnencodedChars(guess.name).asLong();
    }

    private long fingerprintOf(long user, Guess guess) {
        return fingerprint
                .newHasher()
                .putLong(user)
                .putLong(guess.authRevision)
                .putUnencodedChars(guess.password)
                .hash()
                .asLong();
    }
}
