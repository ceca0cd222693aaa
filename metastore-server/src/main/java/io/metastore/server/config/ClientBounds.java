package io.metastore.server.config;

/**
 * Client limits that etcd does not have. {@link Integer#MAX_VALUE} means unlimited.
 *
 * @param connectionsPerAddress maximum open connections per IP address
 * @param leases cluster-wide lease count at which this member rejects grants
 * @param wrongPasswords distinct wrong passwords per address or user before logins are rate-limited
 * @param connections maximum open client connections; 0 derives the limit from the memory budget
 * @param concurrentRequests maximum unary requests in flight on this member
 */
public record ClientBounds(
        int connectionsPerAddress, int leases, int wrongPasswords, int connections, int concurrentRequests) {

    static ClientBounds from(TypedOptions typed) {
        return new ClientBounds(
                bound(typed, Flag.MAX_CONNECTIONS_PER_ADDRESS),
                bound(typed, Flag.MAX_LEASES),
                bound(typed, Flag.MAX_WRONG_PASSWORDS),
                (int) typed.between(Flag.MAX_CONNECTIONS, 0, Integer.MAX_VALUE),
                bound(typed, Flag.MAX_CONCURRENT_REQUESTS));
    }

    private static int bound(TypedOptions typed, Flag flag) {
        int limit = (int) typed.between(flag, 0, Integer.MAX_VALUE);
        return limit == 0 ? Integer.MAX_VALUE : limit;
    }
}
