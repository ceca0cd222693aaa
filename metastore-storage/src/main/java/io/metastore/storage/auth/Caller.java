package io.metastore.storage.auth;

/**
 * The identity behind a request.
 * @param revision the unsigned auth revision at which the user was authenticated; 0 if anonymous
 */
public record Caller(String user, long revision) {
    /**
     * The anonymous caller.
     */
    public static final Caller NOBODY = new Caller("", 0);

    /**
     * The caller of a member's own key changes: root, with an auth revision that never becomes
     * stale.
     */
    public static final Caller MEMBER = new Caller(Names.ROOT, -1);

    public boolean isNobody() {
        return user.isEmpty();
    }
}
