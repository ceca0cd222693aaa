package io.metastore.server.internal.base.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.MapMaker;
import com.google.common.hash.Hashing;
import io.metastore.storage.auth.AuthListener;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.auth.Caller;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Tokens that members keep in memory: random letters, a dot, and the index of the log entry that
 * replicated the token. A member drops a token that has been idle on that member for the TTL, and
 * all tokens when it stops (etcd: server/auth/simple_token.go).
 *
 * <p>The tokens of a user's console logins begin with the same tag and a hyphen, and a logout of one ends them all. The tag
 * is part of the token because a member that has dropped the token no longer knows its user.
 */
public final class SimpleTokens implements Tokens, AuthListener {
    private static final String LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    private static final int RANDOM_LETTERS = 16;
    private static final int TAG_DIGITS = 24;
    private static final Pattern FORMAT =
            Pattern.compile("([0-9a-f]{" + TAG_DIGITS + "}-)?[a-zA-Z]{" + RANDOM_LETTERS + "}\\.[0-9]{1,20}");
    /** The minimum interval between refreshes of a token's TTL. */
    private static final long RESOLUTION_NANOS = Duration.ofSeconds(1).toNanos();

    /** The estimated size of a token and its map entry. */
    static final int TOKEN_BYTES = 192;

    private volatile long maxTokens = Long.MAX_VALUE;
    private volatile Runnable onEviction = () -> {};
    private final long ttlNanos;
    private final LongSupplier nanoTime;
    private final SecureRandom random = new SecureRandom();
    private final Map<String, Login> logins = new ConcurrentHashMap<>();
    private final Map<String, Session> sessions = new ConcurrentHashMap<>();
    /** By token. An open stream keeps its entry, so a logout reaches it after the token has idled out. */
    private final Map<String, Session> streamSessions =
            new MapMaker().weakValues().makeMap();

    private static final class Login {
        private final Session session;
        private volatile long expiryNanos;
        private volatile Caller caller;

        Login(Session session, long expiryNanos) {
            this.session = session;
            this.expiryNanos = expiryNanos;
            this.caller = new Caller(session.user(), 0);
        }

        Caller caller(long authRevision) {
            Caller last = caller;
            if (last.revision() != authRevision) {
                last = new Caller(session.user(), authRevision);
                caller = last;
            }
            return last;
        }
    }

    public SimpleTokens(Duration ttl, LongSupplier nanoTime) {
        this.ttlNanos = ttl.toNanos();
        this.nanoTime = nanoTime;
    }

    /**
     * Each use refreshes the TTL. Permissions come from the current auth state, so a simple token
     * is never stale.
     */
    @Override
    public @Nullable Caller callerOf(String token, AuthState auth) {
        Login login = logins.get(token);
        if (login == null) {
            return null;
        }
        long now = nanoTime.getAsLong();
        if (login.expiryNanos - now < 0) {
            return null;
        }
        if (now + ttlNanos - login.expiryNanos > RESOLUTION_NANOS) {
            login.expiryNanos = now + ttlNanos;
        }
        return login.caller(auth.revision());
    }

    @Override
    public @Nullable Session sessionOf(String token) {
        Login login = logins.get(token);
        if (login == null || login.expiryNanos - nanoTime.getAsLong() < 0) {
            return null;
        }
        Session session = streamSessions.computeIfAbsent(token, _ -> login.session.child());
        // A concurrent logout may have missed the new session.
        return logins.containsKey(token) ? session : null;
    }

    /** Whether some member could have issued this token. */
    public static boolean isWellFormed(String token) {
        return FORMAT.matcher(token).matches();
    }

    /**
     * The index of the log entry that replicates the token; 0 if the token contains none.
     */
    public static long entryOf(String token) {
        int dot = token.lastIndexOf('.');
        try {
            return dot < 0 ? 0 : Long.parseLong(token, dot + 1, token.length(), 10);
        } catch (NumberFormatException malformed) {
            return 0;
        }
    }

    @Override
    public boolean needAgreement() {
        return true;
    }

    @Override
    public String issue(String user, long authRevision) {
        StringBuilder letters = new StringBuilder(RANDOM_LETTERS);
        for (int i = 0; i < RANDOM_LETTERS; i++) {
            letters.append(LETTERS.charAt(random.nextInt(LETTERS.length())));
        }
        return letters.toString();
    }

    /**
     * The tag is a digest of the salted password hash, so nobody can derive it from the user's name. A token that has ended
     * can still log its user out of the console, until the password changes.
     */
    @Override
    public String issueForConsole(String user, AuthState auth) {
        String digest = Hashing.sha256()
                .newHasher()
                .putBytes(auth.user(user).orElseThrow().getPassword().toByteArray())
                .putString(user, UTF_8)
                .hash()
                .toString();
        return digest.substring(0, TAG_DIGITS) + "-" + issue(user, auth.revision());
    }

    /** Whether the logout of one token ends another, or the same. */
    public static boolean logoutEnds(String loggedOut, String token) {
        return isOfConsole(loggedOut) ? token.regionMatches(0, loggedOut, 0, TAG_DIGITS + 1) : token.equals(loggedOut);
    }

    private static boolean isOfConsole(String token) {
        return token.startsWith("-", TAG_DIGITS);
    }

    @Override
    public void loggedIn(String user, String token, long index) {
        if (logins.size() >= maxTokens) {
            evictIdlest();
        }
        Session session = sessions.computeIfAbsent(user, Session::new);
        logins.put(token + "." + Long.toUnsignedString(index), new Login(session, nanoTime.getAsLong() + ttlNanos));
    }

    /**
     * Bounds the memory of tokens. At the bound the least recently used ones expire early, and their clients log in
     * again. Refusing logins instead would let one user lock out all others.
     */
    public void limitTo(long maxBytes, Runnable evicted) {
        maxTokens = Math.max(1, maxBytes / TOKEN_BYTES);
        onEviction = evicted;
    }

    public long heapBytes() {
        return (long) logins.size() * TOKEN_BYTES;
    }

    /** Evicts an eighth, which amortizes the sort. */
    private void evictIdlest() {
        long now = nanoTime.getAsLong();
        long[] remaining = logins.values().stream()
                .mapToLong(login -> login.expiryNanos - now)
                .sorted()
                .toArray();
        if (remaining.length > 0) {
            long cutoff = remaining[remaining.length / 8];
            logins.values().removeIf(login -> login.expiryNanos - now <= cutoff);
            onEviction.run();
        }
    }

    @Override
    public void loggedOut(String user) {
        Session session = sessions.remove(user);
        if (session != null) {
            session.end();
            logins.values().removeIf(login -> login.session.hasEnded());
        }
    }

    @Override
    public void tokenEnded(String loggedOut) {
        logins.keySet().removeIf(token -> logoutEnds(loggedOut, token));
        streamSessions.forEach((token, session) -> {
            if (logoutEnds(loggedOut, token)) {
                session.end();
            }
        });
    }

    @Override
    public void allLoggedOut() {
        sessions.values().forEach(Session::end);
        sessions.clear();
        logins.clear();
    }

    /**
     * Removes expired tokens. Call it periodically.
     */
    public void expire() {
        long now = nanoTime.getAsLong();
        logins.values().removeIf(login -> login.expiryNanos - now < 0);
    }

    int size() {
        return logins.size();
    }
}
