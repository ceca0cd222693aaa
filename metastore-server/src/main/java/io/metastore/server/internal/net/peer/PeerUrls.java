package io.metastore.server.internal.net.peer;

import io.metastore.server.config.value.HostPort;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** Compares peer URLs without DNS, whose stale records would make two names equal. */
public final class PeerUrls {
    private PeerUrls() {}

    /** Whether both have a URL with the same host and port. A member that turns TLS on has not moved. */
    public static boolean overlap(Collection<URI> these, Collection<URI> those) {
        return these.stream()
                .anyMatch(one -> those.stream()
                        .anyMatch(other ->
                                String.valueOf(one.getRawAuthority()).equalsIgnoreCase(other.getRawAuthority())));
    }

    /** The member's peer URLs without invalid ones: committed data must never crash a member. */
    public static List<URI> of(Member member) {
        return member.peerUrls().stream()
                .flatMap(url -> urlOf(url).stream())
                .filter(url -> HostPort.of(url).isPresent())
                .toList();
    }

    private static Optional<URI> urlOf(String text) {
        try {
            return Optional.of(new URI(text));
        } catch (URISyntaxException malformed) {
            return Optional.empty();
        }
    }
}
