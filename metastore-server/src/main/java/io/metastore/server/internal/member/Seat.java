package io.metastore.server.internal.member;

import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.net.peer.PeerUrls;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.util.List;
import java.util.stream.Stream;

/**
 * The member that this server runs as.
 *
 * @param identity differs from the stored one if a removed member is forced, because IDs are not reused
 * @param members its cluster, as far as it knows before it replays the log
 * @param announced the peer URLs that it sends to peers
 * @param place how its flags relate to the peer URLs that the member list has for it
 * @param former the members that it has dropped by a restore or a force, including the force of this start
 */
public record Seat(Identity identity, List<Member> members, List<URI> announced, Place place, List<Member> former) {

    public sealed interface Place {}

    /**
     * The server runs at a listed URL, or its directory lists none. This is the usual case.
     *
     * @param withheld further URLs of its flags, which it claims only after a member update. If m1 is listed at A and
     *     advertises A and B, it may be a clone, so m2 must not learn of B from it
     */
    public record AtItsPlace(List<URI> withheld) implements Place {}

    /**
     * The server runs as the member although its flags name no listed URL. For example, m1 is listed at A and starts
     * without its {@code --initial-*} flags, and m2 has reached it by dialing A. {@code --membership-checks=false} needs
     * no such proof.
     *
     * @param listed it announces these until it has caught up, and from then on those of the current list
     */
    public record Moved(List<URI> listed) implements Place {
        public Moved {
            assert !listed.isEmpty();
        }
    }

    /**
     * The only voter runs at no listed URL, so it may be a copy. For example, m1 is listed at A and starts at B. It serves
     * clients, but neither dials its learner m2 nor adds a member, because they would follow a copy.
     */
    public record Displaced(List<URI> listed) implements Place {
        public Displaced {
            assert !listed.isEmpty();
        }
    }

    /**
     * The force of this start gives the member new URLs. For example, a copy of m1 is forced at B. If it kept the URL A,
     * a new member m2 would dial the original. A force that keeps the URLs is at its place, or displaced.
     */
    public record Forced(List<URI> newUrls) implements Place {
        public Forced {
            assert !newUrls.isEmpty();
        }
    }

    /** The listed URLs of a {@link Displaced} server; otherwise none. */
    public List<URI> displacedFrom() {
        return place instanceof Displaced displaced ? displaced.listed : List.of();
    }

    /** The listed URLs of a {@link Moved} server; otherwise none. */
    public List<URI> listedIfMoved() {
        return place instanceof Moved moved ? moved.listed : List.of();
    }

    /** Whether the server is {@link Displaced}, and no member update in this list has ended that. */
    public boolean isDisplacedIn(List<Member> list) {
        return place instanceof Displaced displaced && PeerUrls.overlap(ownUrlsIn(list), displaced.listed);
    }

    /** The peer URLs at which this server says that it runs, given a member list. */
    public List<URI> claimedUrls(List<Member> list) {
        List<URI> own = ownUrlsIn(list);
        return switch (place) {
            case Moved(var listed) -> MemberLists.union(announced, own.isEmpty() ? listed : own);
            case AtItsPlace(var withheld) ->
                Stream.concat(announced.stream(), withheld.stream().filter(url -> PeerUrls.overlap(List.of(url), own)))
                        .toList();
            case Displaced _, Forced _ -> announced;
        };
    }

    private List<URI> ownUrlsIn(List<Member> list) {
        return list.stream()
                .filter(member -> member.id() == identity.memberId())
                .flatMap(member -> PeerUrls.of(member).stream())
                .toList();
    }
}
