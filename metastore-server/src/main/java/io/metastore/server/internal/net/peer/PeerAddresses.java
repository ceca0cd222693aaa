package io.metastore.server.internal.net.peer;

import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongPredicate;
import java.util.stream.Stream;

/**
 * The peer URLs of members: those in the member list or, for a member that is not in it yet, those that it has sent
 * itself or that {@code --initial-cluster} has. Thread-safe.
 *
 * <p>While a joining or forced member replays its log, it passes through earlier member lists. It dials none of those
 * members, because they may be running as another cluster.
 */
final class PeerAddresses {
    private final Map<Long, List<URI>> hints = new ConcurrentHashMap<>();
    private final Map<Long, List<URI>> configured = new ConcurrentHashMap<>();
    private final Map<Long, List<URI>> announced = new ConcurrentHashMap<>();
    private volatile Map<Long, List<URI>> listed = Map.of();

    /** Sets URLs from the committed member list. A member update outdates what that member has announced. */
    void set(Map<Long, List<URI>> members) {
        Map<Long, List<URI>> copy = new HashMap<>();
        members.forEach((id, urls) -> copy.put(id, List.copyOf(urls)));
        announced.keySet().removeIf(id -> !Objects.equals(listed.getOrDefault(id, copy.get(id)), copy.get(id)));
        listed = copy;
    }

    /** Sets provisional URLs, from the initial cluster flags or a stored member list. */
    void addHint(long member, List<URI> urls) {
        hints.put(member, List.copyOf(urls));
        configured.put(member, List.copyOf(urls));
    }

    /** Sets the URLs from a peer's latest accepted handshake. They reach a peer whose member update is not applied here yet. */
    void announced(long member, List<URI> urls) {
        hints.put(member, List.copyOf(urls));
        announced.put(member, List.copyOf(urls));
    }

    /** Leaves only the member list as a source of {@link #listed}, and drops the provisional URLs of servers that were never members. */
    void endHints(LongPredicate isOrWasMember) {
        configured.clear();
        hints.keySet().removeIf(id -> !isOrWasMember.test(id) && !announced.containsKey(id));
    }

    void forget(long member) {
        announced.remove(member);
        hints.remove(member);
        configured.remove(member);
    }

    /** Returns a member's URLs without those that only a caller has named. */
    List<URI> listed(long member) {
        return listed.getOrDefault(member, configured.getOrDefault(member, List.of()));
    }

    /** Returns the URLs to try in order, committed ones first. An announced URL cannot downgrade TLS to plaintext. */
    List<URI> of(long member) {
        List<URI> committed = listed.get(member);
        if (committed == null) {
            return hints.getOrDefault(member, List.of());
        }
        boolean needsTls = committed.stream().allMatch(PeerAddresses::isTls);
        Stream<URI> fallbacks =
                announced.getOrDefault(member, List.of()).stream().filter(url -> !needsTls || isTls(url));
        return Stream.concat(committed.stream(), fallbacks).distinct().toList();
    }

    private static boolean isTls(URI url) {
        return "https".equals(url.getScheme());
    }
}
