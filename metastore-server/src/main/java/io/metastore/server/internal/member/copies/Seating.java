package io.metastore.server.internal.member.copies;

import static io.metastore.server.internal.member.MemberLists.union;

import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.member.Bootstrap;
import io.metastore.server.internal.member.BootstrapFlags;
import io.metastore.server.internal.member.BootstrapStep.Poll;
import io.metastore.server.internal.member.BootstrapStep.Run;
import io.metastore.server.internal.member.MemberReport;
import io.metastore.server.internal.member.Seat;
import io.metastore.server.internal.net.peer.PeerUrls;
import io.metastore.storage.cluster.ClusterIds;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.util.List;
import java.util.stream.Stream;

/**
 * Decides with which ID and peer URLs a server runs, once {@link Placement} has let it. It does no I/O.
 *
 * @param stored as for {@link Placement}
 * @param removed whether the directory is that of a removed member
 */
public record Seating(BootstrapFlags flags, Placement.Flagged flagged, MemberReport stored, boolean removed) {

    public Seat resumed(Run run) {
        Identity identity = new Identity(stored.clusterId(), stored.id());
        if (run.moved()) {
            // If m1 is listed at A and runs at B, it announces both. Without A, m2 would refuse it as a copy while it
            // lags. Without B, m2 could not dial it.
            List<URI> own = flags.checks() ? flagged.advertised() : union(flagged.listening(), flagged.advertised());
            List<URI> announced = orFallback(own.isEmpty() ? run.listed() : own);
            Seat.Place place = run.listed().isEmpty() ? new Seat.AtItsPlace(List.of()) : new Seat.Moved(run.listed());
            return new Seat(identity, stored.members(), announced, place, stored.former());
        }
        // If m1 is listed at A and B, a clone may advertise A and C. It announces only A, or m2 would dial it at C.
        boolean onlyListed =
                !run.confirmed().isEmpty() && (run.copy() || !run.confirmed().containsAll(run.listed()));
        List<URI> own = onlyListed ? run.confirmed() : ownUrls(run);
        // A listener at a confirmed address may have turned TLS on.
        List<URI> announced = union(
                own,
                flagged.listening().stream()
                        .filter(url -> PeerUrls.overlap(List.of(url), run.confirmed()))
                        .toList());
        List<URI> withheld = flagged.advertised().stream()
                .filter(url -> !PeerUrls.overlap(List.of(url), announced))
                .toList();
        Seat.Place place = runsElsewhere(run) ? new Seat.Displaced(run.listed()) : new Seat.AtItsPlace(withheld);
        return new Seat(identity, stored.members(), announced, place, stored.former());
    }

    public Seat forced(Run run) {
        // The directory of a removed member may not have its URLs any more.
        boolean copy = run.copy()
                || (removed
                        && !flagged.advertised().isEmpty()
                        && run.confirmed().isEmpty());
        Identity identity = new Identity(stored.clusterId(), removed ? successorId() : stored.id());
        List<URI> announced = ownUrls(run);
        Member self =
                new Member(identity.memberId(), flags.self().name(), Bootstrap.texts(announced), List.of(), false);
        return new Seat(identity, List.of(self), announced, placeAfterForce(run, announced), formerAfterForce(copy));
    }

    private Seat.Place placeAfterForce(Run run, List<URI> announced) {
        if (removed || (runsElsewhere(run) && !flagged.advertised().isEmpty() && flags.checks())) {
            return new Seat.Forced(announced);
        }
        return runsElsewhere(run) && flags.checks() ? new Seat.Displaced(run.listed()) : new Seat.AtItsPlace(List.of());
    }

    private List<URI> ownUrls(Run run) {
        return orFallback(union(run.confirmed(), flagged.advertised()));
    }

    private List<URI> orFallback(List<URI> urls) {
        return urls.isEmpty() ? flagged.fallback() : urls;
    }

    private static boolean runsElsewhere(Run run) {
        return run.confirmed().isEmpty() && !run.listed().isEmpty();
    }

    /** A copy must never call the members of its original, so it keeps no URLs for them. */
    private List<Member> formerAfterForce(boolean copy) {
        return Stream.concat(stored.members().stream(), stored.former().stream())
                .filter(member -> member.id() != stored.id())
                .map(member -> new Member(member.id(), "", copy ? List.of() : member.peerUrls(), List.of(), false))
                .distinct()
                .limit(Poll.MAX_CONTACTS)
                .toList();
    }

    /** IDs are not reused. It is not random, so that a force that crashes before it has stored the new ID can be repeated. */
    private long successorId() {
        return ClusterIds.ofInitialMember(List.of(), "forced from " + Long.toHexString(stored.id()));
    }
}
