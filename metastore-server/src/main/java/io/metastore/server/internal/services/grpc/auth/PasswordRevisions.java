package io.metastore.server.internal.services.grpc.auth;

import io.metastore.api.rpc.User;
import io.metastore.storage.auth.AuthFeed;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.auth.Caller;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The auth revision at which each user was created or got its password. A JWT from before that revision is void.
 *
 * <p>The revisions are not stored. After a start, every password counts as set at the auth revision of that start, so a client
 * with an older JWT logs in again. Thread-safe.
 */
final class PasswordRevisions implements AuthFeed.Subscriber {
    private final Map<String, Long> changedAt = new ConcurrentHashMap<>();
    private volatile long startedAt = -1;

    private PasswordRevisions() {}

    static PasswordRevisions following(AuthFeed feed) {
        PasswordRevisions revisions = new PasswordRevisions();
        feed.subscribe(revisions);
        revisions.startedAt = feed.latest().revision();
        return revisions;
    }

    /** Whether the caller's user has been deleted, or has got another password, since the caller logged in. */
    boolean isVoid(Caller caller, AuthState auth) {
        if (Long.compareUnsigned(caller.revision(), auth.revision()) >= 0) {
            return false;
        }
        return !auth.users().containsKey(caller.user())
                || Long.compareUnsigned(caller.revision(), changedAt.getOrDefault(caller.user(), startedAt)) < 0;
    }

    @Override
    public void changed(AuthState before, AuthState after, boolean skipped) {
        changedAt.keySet().retainAll(after.users().keySet());
        after.users().forEach((name, user) -> {
            User old = before.users().get(name);
            if (old == null || !old.getPassword().equals(user.getPassword())) {
                changedAt.put(name, after.revision());
            }
        });
    }
}
