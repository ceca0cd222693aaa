package io.metastore.server.internal.member.running;

import io.metastore.server.internal.base.data.StopMark;
import io.metastore.server.internal.member.BootstrapStep;
import io.metastore.server.internal.member.BootstrapStep.Exit;
import io.metastore.server.internal.member.MemberLists;
import io.metastore.server.internal.member.MemberReport;
import io.metastore.server.internal.net.peer.TimelineClaim;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** How a running member's own cluster can stop it, and which mark each reason leaves. It does no I/O. */
public class StopRules {

    /**
     * Whether to believe a server that has reported this member's removal. It must run at a URL in this member's list,
     * because any server can be dialed by mistake. It must also have the same timeline: if m2 was forced, it has dropped
     * m1, but m1 is still a member of the old cluster.
     *
     * @param own this member's description
     * @param reporter the response from that URL
     */
    public boolean confirmsRemoval(MemberReport own, URI url, MemberReport reporter) {

        return MemberLists.urlsOf(own.members()).contains(url)
                && own.hasTimelineOf(reporter)
                && !reporter.members().isEmpty()
                && reporter.find(own.id()).isEmpty();
    }

    /**
     * A clone of a whole machine has the original's flags, so {@code Placement} lets it pass. It never finds a leader, which
     * dials the original.
     *
     * @param own the description of a member that does not serve
     * @param response from one of its own peer URLs
     */
    Optional<Exit> duplicated(MemberReport own, URI url, MemberReport response) {
        boolean original = response.serving()
                && own.hasTimelineOf(response)
                && response.id() == own.id()
                && response.urls().contains(url);
        return original
                ? Optional.of(
                        new Exit(
                                StopMark.NONE,
                                "another process serves as this member at " + url
                                        + ", so this server is a copy. To use it as a"
                                        + " cluster of its own, give it other --initial-advertise-peer-urls and --force-new-cluster"))
                : Optional.empty();
    }

    /**
     * The cluster has removed this member.
     *
     * @param needed whether Raft may still need the member to commit its removal, after a restart
     */
    public Exit removed(boolean needed) {
        return Exit.removed(needed ? StopMark.NONE : StopMark.REMOVED);
    }

    /**
     * A peer knows that this member has served, but the directory does not.
     *
     * @param lasting whether the next start would otherwise serve without asking a peer, or resume instead of joining
     */
    public Exit lostData(long memberId, boolean lasting) {
        return Exit.dataLost(lasting ? StopMark.LOST : StopMark.NONE, memberId, "");
    }

    /** The leader would later overwrite the state with a snapshot, so the member must stay out. */
    Exit contradicted(String contradiction) {
        return Exit.mismatch(
                StopMark.SUPERSEDED,
                "writes that its leader lacks (" + contradiction
                        + "), probably because an older copy of a member has formed a quorum");
    }

    /**
     * Suppose that m1's directory was copied while it was alone, m2 joined, and the copy was put back. Then m1 needs no vote,
     * and only m2 shows that it has gone back.
     *
     * @param young whether m1 has just started. A later peer may have been given up, so it counts only if it serves
     * @param peer a server whose ID m1 has never known
     */
    Optional<BootstrapStep> outgrown(MemberReport own, boolean young, MemberReport peer) {
        if (own.timeline() == null || !own.timeline().equals(peer.timeline()) || own.clusterId() != peer.clusterId()) {
            return Optional.empty();
        }
        String has = "an older copy of its data, from before " + peer.responder() + " joined";
        if (young) {
            return Optional.of(Exit.mismatch(StopMark.SUPERSEDED, has));
        }
        return peer.serving()
                ? Optional.of(
                        new BootstrapStep.RefuseWrites(
                                "history mismatch: this member has " + has
                                        + ", and both serve. Compare their keys, stop one side and move its data aside, and run etcdctl alarm disarm"))
                : Optional.empty();
    }

    /** @param others the voters at whose URLs a server with another timeline runs */
    Optional<Exit> outvoted(@Nullable TimelineClaim own, int voters, List<Long> others) {
        if (others.isEmpty() || voters - others.size() > voters / 2) {
            return Optional.empty();
        }
        List<String> ids = others.stream().map(Long::toHexString).sorted().toList();
        String advice = own != null && !own.committed() && own.history().getRestoredRevision() != 0
                ? ". If you have restored this member and the others from different snapshots, restore all of them from one file"
                : "";
        return Optional.of(Exit.mismatch(
                StopMark.NONE,
                own + ", but the members " + ids
                        + " have another, so they were started empty, restored or forced without it" + advice));
    }

    /**
     * The voters with another timeline that will not give way. For m1, m2 counts if it responds and its cluster is not
     * provisional. If m2 is silent or waits to join, it may have given way already.
     */
    public List<Long> established(List<Long> others, MemberReport own, Map<URI, MemberReport> reports) {
        return others.stream()
                .filter(voter -> own.urlsOf(voter).isEmpty()
                        || own.urlsOf(voter).stream()
                                .map(reports::get)
                                .anyMatch(
                                        report -> report != null && !report.provisional() && !report.waitsForCluster()))
                .toList();
    }
}
