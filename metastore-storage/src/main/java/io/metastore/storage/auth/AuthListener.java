package io.metastore.storage.auth;

/**
 * Notified of auth changes on the apply thread; must not block or throw. Token changes are reported
 * when applied, and a new state when it is published.
 */
public interface AuthListener {
    /**
     * A user has logged in.
     * @param token the replicated part of the token
     * @param index the index of its log entry, which is the same on every member
     */
    default void loggedIn(String user, String token, long index) {}

    /**
     * All tokens of this user are invalidated.
     */
    default void loggedOut(String user) {}

    /** A token is logged out. It includes the index of its login. Called on any thread. */
    default void tokenEnded(String token) {}

    default void allLoggedOut() {}

    default void published(AuthState state) {}
}
