package io.metastore.server.internal.services.grpc.watch;

import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.api.WatchCancelReason;
import io.metastore.api.rpc.User;
import io.metastore.server.internal.base.auth.SimpleTokens;
import io.metastore.server.internal.services.grpc.auth.Access;
import io.metastore.server.internal.services.grpc.auth.Credentials;
import io.metastore.storage.auth.AuthFeed;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.auth.Caller;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.watch.WatchGuard;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes the watches of one stream. The credentials are checked when a watch is created. The watch
 * then lasts until the first log entry after which its user may not read the range, even if the token expires. A new password
 * or a logout ends a stream that has a token, and a Raft snapshot one that has a simple token.
 *
 * <p>The apply thread checks the watched ranges at each change, so a later grant cannot hide a revocation from the stream's lane.
 * The guard keeps no permissions, because a copy for each stream would outgrow the heap.
 *
 * <p>A change marks the stream as unchecked, and so does the install of a Raft snapshot. An unchecked stream rejects
 * events as if its outbox were full, until its lane has canceled the watches that lost their permission. The others
 * then resume at their cursors.
 */
final class AccessGuard implements WatchGuard, AuthFeed.Subscriber {
    private static final Map<EtcdError, WatchCancelReason> REASONS = Map.of(
            EtcdError.INVALID_AUTH_TOKEN, WatchCancelReason.INVALID_AUTH_TOKEN,
            EtcdError.AUTH_OLD_REVISION, WatchCancelReason.AUTH_OLD_REVISION,
            EtcdError.USER_EMPTY, WatchCancelReason.USER_EMPTY);

    private final Access access;
    private final AuthFeed feed;
    private final Credentials credentials;

    // Guarded by this. The user is null until it is identified while auth is on, and after its deletion.
    private @Nullable String user;
    private boolean needsLogin;
    // By identity, which takes a third of the memory. Each watch has a range object of its own.
    private final Set<KeyRange> watched = Collections.newSetFromMap(new IdentityHashMap<>(1));
    private final Set<KeyRange> denied = Collections.newSetFromMap(new IdentityHashMap<>(1));

    // Written under this; false if the lane has taken all changes.
    private volatile boolean pending;

    private volatile Runnable onLogout = () -> {};

    private AccessGuard(Access access, Credentials credentials) {
        this.access = access;
        this.feed = access.feed();
        this.credentials = credentials;
    }

    static AccessGuard open(Access access, Credentials credentials) {
        AccessGuard guard = new AccessGuard(access, credentials);
        guard.feed.subscribe(guard);
        return guard;
    }

    /** A guard that checks a watch only when it is created, as etcd does. */
    static WatchGuard atCreation(Access access, Credentials credentials) {
        AccessGuard unsubscribed = new AccessGuard(access, credentials);
        return unsubscribed::check;
    }

    /** Whether {@link #refusal} can return this reason. */
    static boolean isRefusal(String reason) {
        return reason.equals(WatchCancelReason.PERMISSION_DENIED.text())
                || REASONS.values().stream().anyMatch(known -> known.text().equals(reason));
    }

    @Override
    public void onLogout(Runnable recheck) {
        onLogout = recheck;
    }

    @Override
    public void tokenEnded(String token) {
        String own = credentials.token();
        if (own != null && SimpleTokens.logoutEnds(token, own)) {
            requireLogin();
            onLogout.run();
        }
    }

    @Override
    public void close() {
        feed.unsubscribe(this);
    }

    // ---- lane

    @Override
    public synchronized @Nullable String refusal(KeyRange range) {
        String refusal = check(range);
        if (refusal == null) {
            watched.add(range);
        }
        return refusal;
    }

    @Override
    public synchronized void release(KeyRange range) {
        watched.remove(range);
        denied.remove(range);
    }

    private synchronized @Nullable String check(KeyRange range) {
        AuthState auth = feed.latest();
        if (!auth.enabled()) {
            return null;
        }
        EtcdError refusal;
        try {
            Caller caller = access.callerOf(credentials, auth);
            refusal = auth.refusalToRead(caller, range);
            if (refusal == null) {
                user = caller.user();
            }
        } catch (EtcdException unknown) {
            refusal = unknown.error();
        }
        return refusal == null
                ? null
                : REASONS.getOrDefault(refusal, WatchCancelReason.PERMISSION_DENIED)
                        .text();
    }

    @Override
    public boolean isCurrent() {
        // In this order, because the feed reports a change before it stops being behind.
        return !feed.isBehind() && !pending;
    }

    @Override
    public synchronized boolean takeChanges() {
        boolean changed = pending;
        pending = false;
        return changed;
    }

    @Override
    public synchronized @Nullable String loginReason() {
        EtcdError reason = credentials.token() == null ? EtcdError.USER_EMPTY : EtcdError.INVALID_AUTH_TOKEN;
        return needsLogin ? reason.text() : null;
    }

    @Override
    public synchronized @Nullable String lost(KeyRange range) {
        return denied.contains(range) ? WatchCancelReason.PERMISSION_DENIED.text() : null;
    }

    // ---- apply thread

    @Override
    public synchronized void changed(AuthState before, AuthState after, boolean skipped) {
        if (user != null && credentials.token() != null && hasNewPassword(user, before, after)) {
            user = null; // while auth is off, the stream runs on until auth is enabled
            if (after.enabled()) {
                requireLogin();
            }
        }
        if (user != null && !isSameUser(user, before, after, skipped)) {
            user = null;
            deny(range -> after.enabled());
        }
        if (!after.enabled()) {
            return;
        }
        String token = credentials.token();
        // The skipped entries may hold a logout, so a Raft snapshot ends all simple tokens.
        if (skipped && user != null && token != null && SimpleTokens.entryOf(token) != 0 && identify(after) == null) {
            requireLogin();
        }
        if (user == null && !before.enabled()) {
            user = identify(after);
            if (user == null) {
                requireLogin();
            }
        }
        String name = user;
        if (name != null && !(before.enabled() && hasSameRoles(name, before, after))) {
            deny(range -> !after.mayRead(name, range));
        }
    }

    private synchronized void requireLogin() {
        needsLogin = true;
        pending = true;
    }

    private synchronized void deny(Predicate<KeyRange> isLost) {
        for (KeyRange range : watched) {
            if (isLost.test(range)) {
                denied.add(range);
                pending = true;
            }
        }
    }

    private static boolean hasNewPassword(String name, AuthState before, AuthState after) {
        User old = before.users().get(name);
        User current = after.users().get(name);
        return old != null && current != null && !old.getPassword().equals(current.getPassword());
    }

    /** Null if the stream has no valid credentials. */
    private @Nullable String identify(AuthState auth) {
        try {
            Caller caller = access.callerOf(credentials, auth);
            return Long.compareUnsigned(caller.revision(), auth.revision()) < 0 ? null : caller.user();
        } catch (EtcdException badToken) {
            return null;
        }
    }

    /** Across skipped changes, only the salted password hash tells a user from a later one of the same name. */
    private static boolean isSameUser(String name, AuthState before, AuthState after, boolean skipped) {
        return before.users().containsKey(name)
                && after.users().containsKey(name)
                && !(skipped && hasNewPassword(name, before, after));
    }

    @SuppressWarnings(
            "ReferenceEquality") // an unchanged role is the same object, and equals would read all its permissions
    private static boolean hasSameRoles(String name, AuthState before, AuthState after) {
        User old = before.users().get(name);
        User current = after.users().get(name);
        return old != null
                && current != null
                && old.getRolesList().equals(current.getRolesList())
                && old.getRolesList().stream()
                        .allMatch(role ->
                                before.roles().get(role) == after.roles().get(role));
    }
}
