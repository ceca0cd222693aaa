package io.metastore.server.config;

/**
 * What clients may have of a member, where etcd lets them have any amount. Each is {@link Integer#MAX_VALUE} where there is no bound.
 *
 * @param connectionsPerAddress open at a time
 * @param leases of the whole cluster; with as many this member grants no other
 * @param wrongPasswords different ones in a row, of one address or for one user, after which logins are slowed down
 */
public record ClientBounds(int connectionsPerAddress, int leases, int wrongPasswords) {
    static ClientBounds from(TypedOptions typed) {
        return new ClientBounds(
                bound(typed, Flag.MAX_CONNECTIONS_PER_ADDRESS),
                bound(typed, Flag.MAX_LEASES),
                bound(typed, Flag.MAX_WRONG_PASSWORDS));
    }

    private static int bound(TypedOptions typed, Flag flag) {
        int most = (int) typed.between(flag, 0, Integer.MAX_VALUE);
        return most == 0 ? Integer.MAX_VALUE : most;
    }
}
