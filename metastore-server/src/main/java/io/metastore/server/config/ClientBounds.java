package io.metastore.server.config;

/**
 * Client limits that etcd does not have. {@link Integer#MAX_VALUE} means unlimited.
 *
 * <p>These limits must not break legitimate use. 127.0.0.1 and ::1 are exempt from those per address, because they
 * represent many clients, and a local program can choose another source address anyway. IPv6 addresses count
 * individually, because a /64 is often a whole network. Excess logins are rejected, because a delay does not slow
 * concurrent guesses.
 *
 * <p>The lease limit is checked before a grant is proposed, because a check at apply time would make members with
 * different flags diverge. Grants that are already in flight can therefore exceed it.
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
