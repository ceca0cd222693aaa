package io.metastore.server.internal.member;

import io.metastore.server.internal.net.peer.PeerUrls;
import io.metastore.server.internal.net.peer.TimelineClaim;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A server's description of itself and its cluster. The rules see peers, and their own member, only in this form. {@link
 * PeerResponses} converts it to and from the wire.
 *
 * @param clusterId 0 while the server waits to found or join a cluster
 * @param responder its ID, its name and the peer URLs at which it runs
 * @param members its member list; empty until it has applied one
 * @param initial its {@code --initial-cluster}, with the IDs that derive from its token; empty if unknown
 * @param former the members that it has dropped by a force or a restore
 * @param founder see {@link RelatedClusters#founderToCall}
 * @param history null until it is committed, and below feature level 4
 * @param appliedIndex the last log entry that its member list includes
 * @param automatic whether it runs with {@code --initial-cluster-state=auto}
 * @param noData whether it has no data, and knows of no member that has
 * @param restores whether it waits for a cluster, and would found that from a backup
 * @param serving whether it serves clients and has a leader
 * @param provisional whether its cluster has never stored a key, or its only member has just founded it
 * @param waitingProcess a random number while it has data, but {@link Placement} has not let it run yet; otherwise 0
 * @param join its part in adding members
 */
record MemberReport(
        long clusterId,
        Member responder,
        List<Member> members,
        List<Member> initial,
        List<Member> former,
        List<Member> founder,
        @Nullable TimelineClaim history,
        long appliedIndex,
        boolean automatic,
        boolean noData,
        boolean restores,
        boolean serving,
        boolean provisional,
        long waitingProcess,
        Join join) {

    /**
     * @param id after a request to join, the ID to start with; otherwise 0
     * @param refusal the reason why there is no ID yet
     */
    record Join(boolean leader, long id, String refusal) {}

    static Builder builder() {
        return new Builder();
    }

    Builder toBuilder() {
        return builder()
                .cluster(clusterId)
                .responder(responder)
                .members(members)
                .initial(initial)
                .former(former)
                .founder(founder)
                .history(history)
                .appliedIndex(appliedIndex)
                .automatic(automatic)
                .noData(noData)
                .restores(restores)
                .serving(serving)
                .provisional(provisional)
                .waitingProcess(waitingProcess)
                .join(join);
    }

    long id() {
        return responder.id();
    }

    List<URI> urls() {
        return PeerUrls.of(responder);
    }

    boolean waitsForCluster() {
        return clusterId == 0;
    }

    boolean waitsForPlace() {
        return waitingProcess != 0;
    }

    boolean isLeader() {
        return join.leader;
    }

    Optional<Member> find(long member) {
        return members.stream().filter(one -> one.id() == member).findFirst();
    }

    /** The peer URLs that its list has for a member; empty if it lacks the member. */
    List<URI> urlsOf(long member) {
        return find(member).map(PeerUrls::of).orElse(List.of());
    }

    List<Member> voters() {
        return members.stream().filter(member -> !member.learner()).toList();
    }

    /** Whether the responder runs where its own list has it. */
    boolean runsAtItsUrls() {
        return PeerUrls.overlap(urlsOf(id()), urls());
    }

    /** Whether its member list is older than the other's. */
    boolean isOlderThan(MemberReport other) {
        return appliedIndex < other.appliedIndex;
    }

    /** The entry of the other responder among the members that this one has dropped by a force. */
    Optional<Member> dropped(MemberReport other) {
        return former.stream()
                .filter(member -> member.id() == other.id() && !other.noData)
                .findFirst();
    }

    /** True unless the reports show a difference. Below feature level 4, only the former members show a force. */
    boolean hasHistoryOf(MemberReport other) {
        return isOfHistory(other.clusterId, other.history)
                && dropped(other).isEmpty()
                && other.dropped(this).isEmpty();
    }

    /** @param committed null if unknown */
    boolean isOfHistory(long cluster, @Nullable TimelineClaim committed) {
        return clusterId == cluster
                && (history == null
                        || committed == null
                        || history.history().getId() == committed.history().getId());
    }

    static final class Builder {
        private long clusterId;
        private Member responder = new Member(0, "", List.of(), List.of(), false);
        private List<Member> members = List.of();
        private List<Member> initial = List.of();
        private List<Member> former = List.of();
        private List<Member> founder = List.of();
        private @Nullable TimelineClaim history;
        private long appliedIndex;
        private boolean automatic;
        private boolean noData;
        private boolean restores;
        private boolean serving;
        private boolean provisional;
        private long waitingProcess;
        private Join join = new Join(false, 0, "");

        Builder cluster(long value) {
            clusterId = value;
            return this;
        }

        Builder responder(Member value) {
            responder = value;
            return this;
        }

        Builder members(List<Member> value) {
            members = value;
            return this;
        }

        Builder initial(List<Member> value) {
            initial = value;
            return this;
        }

        Builder former(List<Member> value) {
            former = value;
            return this;
        }

        Builder founder(List<Member> value) {
            founder = value;
            return this;
        }

        Builder history(@Nullable TimelineClaim value) {
            history = value != null && value.committed() ? value : null;
            return this;
        }

        Builder appliedIndex(long value) {
            appliedIndex = value;
            return this;
        }

        Builder automatic(boolean value) {
            automatic = value;
            return this;
        }

        Builder noData(boolean value) {
            noData = value;
            return this;
        }

        Builder restores(boolean value) {
            restores = value;
            return this;
        }

        Builder serving(boolean value) {
            serving = value;
            return this;
        }

        Builder provisional(boolean value) {
            provisional = value;
            return this;
        }

        Builder waitingProcess(long value) {
            waitingProcess = value;
            return this;
        }

        Builder join(Join value) {
            join = value;
            return this;
        }

        MemberReport build() {
            return new MemberReport(
                    clusterId,
                    responder,
                    members,
                    initial,
                    former,
                    founder,
                    history,
                    appliedIndex,
                    automatic,
                    noData,
                    restores,
                    serving,
                    provisional,
                    waitingProcess,
                    join);
        }
    }
}
