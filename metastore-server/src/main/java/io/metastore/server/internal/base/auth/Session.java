package io.metastore.server.internal.base.auth;

import org.jspecify.annotations.Nullable;

/**
 * The time in which a user's logins are valid, apart from their TTL. It ends when the user is deleted, its password changes,
 * auth is disabled or the member installs a snapshot. The session of one token also ends with its logout. Thread-safe.
 */
public final class Session {
    private final String user;
    private final @Nullable Session parent;
    private volatile boolean ended;

    Session(String user) {
        this(user, null);
    }

    private Session(String user, @Nullable Session parent) {
        this.user = user;
        this.parent = parent;
    }

    /** A session that ends with this one, or earlier. */
    Session child() {
        return new Session(user, this);
    }

    public String user() {
        return user;
    }

    public boolean hasEnded() {
        return ended || (parent != null && parent.hasEnded());
    }

    void end() {
        ended = true;
    }
}
