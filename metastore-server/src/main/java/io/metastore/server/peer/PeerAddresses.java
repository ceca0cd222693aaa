package io.metastore.server.peer;

import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The peer URLs of members: those in the member list or, for a member that is not in it yet, those that it has sent
 * itself or that {@code --initial-cluster} has. Thread-safe.
 */
final class PeerAddresses {
    private final Map<Long, List<URI>> heard = new ConcurrentHashMap<>();
    private volatile Map<Long, List<URI>> listed = Map.of();

    /** Sets URLs from the committed member list. */
    void set(Map<Long, List<URI>> members) {
        Map<Long, List<URI>> copy = new HashMap<>();
        members.forEach((id, urls) -> copy.put(id, List.copyOf(urls)));
        listed = copy;
    }

    /** Sets provisional URLs, from the peer itself or the initial cluster flags. */
    void heard(long member, List<URI> urls) {
        heard.put(member, List.copyOf(urls));
    }

    void forget(long member) {
        heard.remove(member);
    }

    /** Empty if unknown. */
    List<URI> of(long member) {
        List<URI> committed = listed.get(member);
        return committed != null ? committed : heard.getOrDefault(member, List.of());
    }

    Set<Long> listed() {
        return listed.keySet();
    }
}
