package io.metastore.server.internal.member;

import io.metastore.server.internal.net.peer.PeerUrls;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Compares and combines members and their peer URLs. URLs are compared as text: stale DNS would make two names equal. */
public final class MemberLists {
    private MemberLists() {}

    public static List<URI> urlsOf(Collection<Member> members) {
        List<URI> urls = new ArrayList<>();
        members.forEach(member -> urls.addAll(PeerUrls.of(member)));
        return urls;
    }

    public static boolean overlap(Member first, Member second) {
        return first.peerUrls().stream()
                .anyMatch(url -> second.peerUrls().stream().anyMatch(url::equalsIgnoreCase));
    }

    /**
     * Whether an operator or an earlier request has added this member, and it has not started. Such a member has never
     * voted. An initial member may have, but it has a name from the beginning.
     */
    public static boolean isReservedFor(Member member, Member joiner) {
        return !member.hasStarted() && hasSameUrls(member, joiner);
    }

    public static boolean hasSameUrls(Member member, Member joiner) {
        return Set.copyOf(member.peerUrls()).equals(Set.copyOf(joiner.peerUrls()));
    }

    public static <T> List<T> union(List<T> first, List<T> second) {
        return Stream.concat(first.stream(), second.stream()).distinct().toList();
    }
}
