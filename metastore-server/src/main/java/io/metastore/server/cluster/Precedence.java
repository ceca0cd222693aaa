package io.metastore.server.cluster;

import static io.metastore.server.cluster.BootstrapFlags.overlap;
import static io.metastore.server.cluster.PeerResponses.history;
import static io.metastore.server.cluster.PeerResponses.responder;

import io.metastore.api.log.History;
import io.metastore.api.peer.MembersResponse;
import io.metastore.server.peer.ClusterIdentityClaim;
import io.metastore.storage.cluster.Member;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;

/**
 * The rule of {@link BootstrapMachine} for two writable clusters under one configuration.
 *
 * <ol>
 *   <li>A provisional cluster yields to one that is not.
 *   <li>A newcomer yields to a cluster that has served for clearly longer, because clients have been using that one. A
 *       cluster keeps its age through a pause if the other had already served beside it for longer than that pause.
 *       Otherwise the other has probably replaced it.
 *   <li>Otherwise both apply the same order, which prefers the latest recovery.
 * </ol>
 *
 * <p>A member yields if it should at the start or at the end of its poll. At the edge of the second rule, both may
 * therefore yield, but never neither.
 */
final class Precedence {
    /** Members that start together differ by less, even with slow disks. */
    static final long CLEARLY_LONGER_MILLIS = 30_000;

    /** A recovery usually has fewer members than the cluster that it replaces, and so has an accidental founding. */
    private static final Comparator<MembersResponse> ORDER = Comparator.comparing(Precedence::isRecovery)
            .thenComparing(cluster -> historyOf(cluster).getGeneration())
            .thenComparing(cluster -> isRecovery(cluster) ? -cluster.getMembersCount() : cluster.getMembersCount())
            .thenComparing(cluster -> historyOf(cluster).getId())
            .thenComparing(MembersResponse::getClusterId);

    private Precedence() {}

    /** Only automatic members take part. A copy that runs at other URLs does not compete with its original. */
    static boolean competes(BootstrapFlags flags, MembersResponse own) {
        return flags.automatic()
                && flags.seatIn(own)
                        .filter(seat -> seat.id() == own.getResponder().getID())
                        .isPresent()
                && flags.initial().stream()
                        .noneMatch(member -> member.id() == flags.self().id() && !overlap(member, flags.self()));
    }

    /**
     * A member of a cluster that this one must yield to.
     *
     * @param pollMillis the time since {@code own}
     * @param removed whether this cluster has removed a member
     */
    static Optional<Member> winner(
            BootstrapFlags flags,
            MembersResponse own,
            long pollMillis,
            Collection<MembersResponse> responses,
            LongPredicate removed) {
        List<MembersResponse> others = responses.stream()
                .filter(other -> !PeerResponses.isWaiting(other) && !PeerResponses.haveSameHistory(own, other))
                .toList();
        if (others.stream().anyMatch(flags::isAtOwnUrls)) {
            return Optional.empty(); // this is a copy, which the configuration's clients do not reach
        }
        List<MembersResponse> rivals = others.stream()
                .filter(other -> other.getServingMillis() > 0 && flags.isSharedBy(other))
                .filter(other ->
                        !evicts(own, other, removed) || flags.seatIn(other).isEmpty())
                .toList();
        // A member that has restarted or joined is as old as its cluster.
        boolean peerPrevails = responses.stream()
                .filter(peer -> peer.getServingMillis() > 0)
                .filter(peer -> PeerResponses.haveSameHistory(own, peer) && !flags.isAtOwnUrls(peer))
                .anyMatch(peer -> rivals.stream().noneMatch(other -> yieldsTo(own, peer, pollMillis, other)));
        return rivals.stream()
                .filter(other -> !peerPrevails && yieldsTo(own, own, pollMillis, other))
                .map(PeerResponses::responder)
                .findFirst();
    }

    /** @param elder the member whose times of service count for its cluster */
    private static boolean yieldsTo(
            MembersResponse own, MembersResponse elder, long pollMillis, MembersResponse other) {
        if (own.getProvisional() != other.getProvisional()) {
            return own.getProvisional();
        }
        return LongStream.of(0, pollMillis)
                .map(elapsed -> lead(
                        other.getServingMillis() - elder.getServingMillis() - elapsed,
                        elder.getEarlierMillisList(),
                        other.getEarlierMillisList()))
                .anyMatch(lead -> Math.abs(lead) > CLEARLY_LONGER_MILLIS ? lead > 0 : ORDER.compare(own, other) < 0);
    }

    /**
     * For how much longer the other has served, given its lead in the current service. If it has served for 60 s, and this one
     * for 5 s after a pause of 10 s, then it served beside this one for 45 s before the pause, and this one's earlier service counts.
     */
    private static long lead(long lead, List<Long> ours, List<Long> theirs) {
        if (lead < 0) {
            return -lead(-lead, theirs, ours);
        }
        if (ours.size() >= 2 && lead > 2 * ours.get(0)) {
            return lead(lead - ours.get(0) - ours.get(1), ours.subList(2, ours.size()), theirs);
        }
        // The other may have restarted too, and have served beside this one before that.
        if (theirs.size() >= 2 && lead > Math.max(CLEARLY_LONGER_MILLIS, theirs.get(0))) {
            return lead(lead + theirs.get(0) + theirs.get(1), ours, theirs.subList(2, theirs.size()));
        }
        return lead;
    }

    private static boolean isRecovery(MembersResponse cluster) {
        History history = historyOf(cluster);
        return history.getRestoredRevision() != 0 || history.getForcedFrom() != 0;
    }

    private static History historyOf(MembersResponse cluster) {
        ClusterIdentityClaim claim = history(cluster);
        return claim == null ? History.getDefaultInstance() : claim.history();
    }

    /** Whether this cluster was forced from the other, whose member learns of its removal as soon as it calls. */
    private static boolean evicts(MembersResponse own, MembersResponse other, LongPredicate removed) {
        ClusterIdentityClaim ours = history(own);
        ClusterIdentityClaim theirs = history(other);
        return own.getClusterId() == other.getClusterId()
                && ours != null
                && theirs != null
                && ours.continues(theirs)
                && removed.test(responder(other).id());
    }
}
