package io.metastore.server.internal.base.auth;

import io.metastore.storage.auth.AuthState;
import io.metastore.storage.auth.Caller;
import org.jspecify.annotations.Nullable;

/**
 * Issues and validates auth tokens. Thread-safe; never blocks.
 */
public interface Tokens {
    /**
     * Returns the token's user, or null if the token is invalid.
     */
    @Nullable
    Caller callerOf(String token, AuthState auth);

    /** Returns the session of a token that is valid now, or null. Only tokens that expire by being idle have one. */
    default @Nullable Session sessionOf(String token) {
        return null;
    }

    /**
     * Whether a new token must be committed through Raft before it is valid.
     */
    boolean needAgreement();

    /**
     * Returns a new token, or the part of it to commit.
     * @throws io.metastore.api.EtcdException if this member cannot issue tokens
     */
    String issue(String user, long authRevision);

    /** Like {@link #issue}, for a login to the web console. The user must exist. */
    default String issueForConsole(String user, AuthState auth) {
        return issue(user, auth.revision());
    }
}
