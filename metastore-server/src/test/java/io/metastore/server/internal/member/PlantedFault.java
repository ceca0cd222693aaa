package io.metastore.server.internal.member;

import io.metastore.raft.Leadership;
import io.metastore.raft.internal.storage.VoterMarks;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.base.data.StopMark;
import io.metastore.server.internal.member.BootstrapStep.Exit;
import io.metastore.server.internal.member.BootstrapStep.Poll;
import io.metastore.server.internal.member.BootstrapStep.Run;
import io.metastore.server.internal.member.copies.Placement;
import io.metastore.server.internal.member.founding.BootstrapMachine;
import io.metastore.server.internal.member.running.StopRules;
import io.metastore.server.internal.member.timeline.RelatedClusters;
import io.metastore.server.internal.member.timeline.TimelineKeeper;
import io.metastore.server.internal.net.peer.ClusterView;
import io.metastore.server.internal.net.peer.Handshake;
import io.metastore.server.internal.net.peer.PeerException;
import io.metastore.server.internal.net.peer.PeerHeaders;
import io.metastore.server.internal.net.peer.TimelineClaim;
import io.metastore.server.internal.replication.MembershipOrder;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.state.Command;
import java.net.URI;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A rule that the simulation can break, and the check that must then fail. */
enum PlantedFault {
    NONE(""),

    // Founding and joining
    ANY_CALLER_IS_A_CONTACT("joined a stranger"),
    ANY_EMPTY_SERVER_CONFIRMS("founded without agreement"),
    FOUNDERS_NEED_NO_CONFIRMATION("founded without agreement"),
    TWO_SILENT_SECONDS_SUFFICE("founded beside its running cluster"),
    LOST_MARK_IS_FINAL("does not heal"),
    /** {@link SimulatedRaft} applies this one. */
    DEAD_LEARNER_KEEPS_ITS_PLACE("does not heal"),
    HISTORY_IS_NOT_STORED("serves before it has stored its history"),

    // Two clusters
    SECOND_CLUSTER_IS_IGNORED("began to serve beside another"),
    BOTH_CLUSTERS_KEEP_WRITING("accepts writes beside another"),
    OLDER_CLUSTER_YIELDS_TO_THE_NEWCOMER("a serving cluster with data exited"),
    CLUSTER_WITH_DATA_YIELDS_TO_AN_EMPTY_ONE("a serving cluster with data exited"),
    LOSER_IS_ALWAYS_MARKED_LOST("set its data aside"),
    SUPERSEDED_MARK_IS_IGNORED("runs despite its mark"),

    // Forces and copies
    FLAG_ALWAYS_FORCES("forced by a leftover flag"),
    FORCE_IGNORES_RUNNING_MEMBERS("forced beside a running member"),
    /** {@link SimulatedPods} applies this one. */
    REFUSED_FORCE_IS_NOT_STORED("forced by a leftover flag"),
    COPY_RUNS_AS_THE_MEMBER("a copy and its original share a leader"),

    // Removals
    REMOVAL_IS_NOT_STORED("runs after its removal"),
    ANY_SERVER_CAN_REMOVE("was removed by a copy"),
    FORCED_SURVIVOR_CAN_REMOVE("was removed by another history"),
    CHANGES_ARE_CHECKED_ONLY_ON_ARRIVAL("changed away its quorum"),

    // Procedures that must end with a serving cluster. {@link SimulatedProcedures} finds these.
    A_PEERS_CALL_PROVES_NOTHING("waits although nothing has moved"),
    WAITING_MEMBERS_DO_NOT_GREET("waits although nothing has moved"),
    PEER_WITHOUT_A_LIST_IS_NO_WITNESS("waits for an update that is committed"),
    LEARNERS_COUNT_AS_VOTERS("the only voter waits"),
    REMOVAL_IS_SEEN_ONLY_AT_THE_LISTED_URL("a removed member waits"),
    ONLY_A_SERVING_MEMBER_HAS_DATA("serves an empty store"),
    SURVIVOR_YIELDS_TO_EMPTY_VOTERS("the survivor exited"),
    REMOVED_FIRST_MEMBER_IS_NOT_CALLED("founded a second cluster"),
    POLLS_DO_NOT_BACK_OFF("polls a silent address too often"),
    UNCHECKED_MEMBER_WAITS("waits despite the flag"),
    UNCHECKED_FORCE_ACTS_ONCE("ignores a force despite the flag"),
    OLDER_COPY_VOTES("serves without an acknowledged write"),
    NEWEST_OF_ALL_NEEDS_A_TRUSTED_QUORUM("does not return"),
    NEW_IGNORES_SILENT_PEERS("founded without agreement"),
    SOLE_MEMBER_WITH_NEW_DOES_NOT_LISTEN("founded beside its running cluster"),
    ONLY_AUTO_CALLS_THE_REMOVED_FOUNDER("founded a second cluster"),

    CALLER_WITH_ANOTHER_SECRET_IS_IGNORED("founded beside its running cluster"),
    FORCE_IGNORES_MEMBERS_WITH_ANOTHER_SECRET("forced beside a running member"),
    /** {@link SimulatedProcedures} applies this one. */
    RESTORE_FORGETS_THE_OLD_MEMBERS("serves beside the old cluster"),

    /** {@link SimulatedPods} applies this one. */
    RESTORED_MEMBER_DOES_NOT_WAIT("a restored member does not wait");

    final String violation;

    PlantedFault(String violation) {
        this.violation = violation;
    }

    boolean needsProcedures() {
        return compareTo(A_PEERS_CALL_PROVES_NOTHING) >= 0;
    }

    BootstrapFlags flags(BootstrapFlags flags) {
        boolean alone = flags.initial().size() == 1;
        return new BootstrapFlags(
                flags.self(),
                flags.initial(),
                flags.clusterId(),
                flags.token(),
                flags.automatic(),
                flags.mayFound() && this != (alone ? SOLE_MEMBER_WITH_NEW_DOES_NOT_LISTEN : NEW_IGNORES_SILENT_PEERS),
                flags.forces(),
                flags.checks() || this == (flags.forces() ? UNCHECKED_FORCE_ACTS_ONCE : UNCHECKED_MEMBER_WAITS),
                flags.verifiesCallers());
    }

    VoterMarks voterMarks(SimulatedPod pod) {
        PlantedFault fault = this;
        return new VoterMarks(
                pod.id(), pod.volume.marks, () -> SimulatedRaft.positionOf(pod), SimulatedPods.ROUND_MILLIS) {
            @Override
            protected Position markOf(long member) {
                return fault == OLDER_COPY_VOTES ? Position.NONE : super.markOf(member);
            }

            @Override
            protected boolean isNewestOf(Set<Long> voters, long now) {
                return fault != NEWEST_OF_ALL_NEEDS_A_TRUSTED_QUORUM && super.isNewestOf(voters, now);
            }
        };
    }

    BootstrapMachine machine(BootstrapFlags flags, BootstrapMachine.Disk stored, long start) {
        PlantedFault fault = this;
        BootstrapMachine.Disk disk = new BootstrapMachine.Disk(
                stored.identity(),
                stored.used(),
                fault == SUPERSEDED_MARK_IS_IGNORED && stored.mark() == StopMark.SUPERSEDED
                        ? StopMark.NONE
                        : stored.mark(),
                stored.flagSeen() && fault != FLAG_ALWAYS_FORCES,
                stored.peers());
        return new BootstrapMachine(flags, disk) {
            @Override
            public synchronized BootstrapStep open() {
                BootstrapStep step = super.open();
                return fault == LOST_MARK_IS_FINAL && disk.mark() == StopMark.LOST
                        ? new Exit(StopMark.LOST, "its data is gone")
                        : step;
            }

            @Override
            public synchronized BootstrapStep polled(Map<URI, MemberReport> responses, long now) {
                BootstrapStep step = super.polled(responses, now);
                boolean unconfirmed = step instanceof Poll poll && poll.reason().contains("have not confirmed");
                return fault == FOUNDERS_NEED_NO_CONFIRMATION && unconfirmed
                        ? new BootstrapStep.Start(new Bootstrap(
                                new Identity(flags.clusterId(), flags.self().id()), flags.initial(), flags.initial()))
                        : step;
            }

            @Override
            public void refusedCallerForSecret(long now) {
                if (fault != CALLER_WITH_ANOTHER_SECRET_IS_IGNORED) {
                    super.refusedCallerForSecret(now);
                }
            }

            @Override
            public boolean isOwnCluster(URI url, MemberReport response) {
                return fault == ANY_CALLER_IS_A_CONTACT || super.isOwnCluster(url, response);
            }

            @Override
            public boolean confirms(Member member, MemberReport response) {
                return fault == ANY_EMPTY_SERVER_CONFIRMS ? response.noData() : super.confirms(member, response);
            }

            @Override
            public Optional<String> whyNotListened(Map<URI, MemberReport> responses, long now) {
                return fault == TWO_SILENT_SECONDS_SUFFICE && now - start >= Callers.LISTEN
                        ? Optional.empty()
                        : super.whyNotListened(responses, now);
            }
        };
    }

    Placement placement(SimulatedPod pod, MemberReport stored, long process) {
        PlantedFault fault = this;
        boolean forces = pod.process.forces;
        return new Placement(
                pod.process.flags,
                pod.flagged(),
                stored,
                pod.volume.log == null ? 0 : pod.volume.log.index(),
                forces,
                process) {
            @Override
            public BootstrapStep open(long now) {
                return fault == COPY_RUNS_AS_THE_MEMBER && !forces
                        ? new Run(List.of(pod.url), List.of(pod.url))
                        : super.open(now);
            }

            @Override
            public void dialed(PeerHeaders caller, long now) {
                boolean hasNoList = caller.appliedIndex() == 0;
                if (fault != (hasNoList ? PEER_WITHOUT_A_LIST_IS_NO_WITNESS : A_PEERS_CALL_PROVES_NOTHING)) {
                    super.dialed(caller, now);
                }
            }

            @Override
            public Map<URI, PeerHeaders> greetingsTo(MemberReport newest, Map<URI, MemberReport> responses) {
                return fault == WAITING_MEMBERS_DO_NOT_GREET ? Map.of() : super.greetingsTo(newest, responses);
            }

            @Override
            public void lacksSecretOf(Set<URI> servers) {
                super.lacksSecretOf(fault == FORCE_IGNORES_MEMBERS_WITH_ANOTHER_SECRET ? Set.of() : servers);
            }

            @Override
            public boolean isOnlyVoter(MemberReport list) {
                return fault != LEARNERS_COUNT_AS_VOTERS && super.isOnlyVoter(list);
            }

            @Override
            public boolean showsRemoval(MemberReport newest, Map<URI, MemberReport> responses) {
                return fault != REMOVAL_IS_SEEN_ONLY_AT_THE_LISTED_URL && super.showsRemoval(newest, responses);
            }

            @Override
            public BootstrapStep guardForce(Run run, Collection<MemberReport> responses) {
                return fault == FORCE_IGNORES_RUNNING_MEMBERS ? run : super.guardForce(run, responses);
            }
        };
    }

    TimelineKeeper historyKeeper(TimelineKeeper.Host host, TimelineKeeper.Start start, TimelineClaim inFile) {
        PlantedFault fault = this;
        return new TimelineKeeper(host, start, inFile) {
            @Override
            public void caughtUp() {
                if (fault != HISTORY_IS_NOT_STORED) {
                    super.caughtUp();
                }
            }
        };
    }

    Handshake handshake(SimulatedPod pod, ClusterView view) {
        PlantedFault fault = this;
        return new Handshake(pod.volume.identity.clusterId(), pod.id(), pod.process.seat.announced(), view) {
            @Override
            protected boolean hasMovedAway(PeerHeaders caller) {
                return fault != COPY_RUNS_AS_THE_MEMBER && super.hasMovedAway(caller);
            }
        };
    }

    StopRules stopRules() {
        PlantedFault fault = this;
        return new StopRules() {
            @Override
            public boolean confirmsRemoval(MemberReport own, URI url, MemberReport reporter) {
                boolean listed = MemberLists.urlsOf(own.members()).contains(url);
                return fault == (listed ? FORCED_SURVIVOR_CAN_REMOVE : ANY_SERVER_CAN_REMOVE)
                        || super.confirmsRemoval(own, url, reporter);
            }

            @Override
            public List<Long> established(List<Long> others, MemberReport own, Map<URI, MemberReport> reports) {
                return fault == SURVIVOR_YIELDS_TO_EMPTY_VOTERS ? others : super.established(others, own, reports);
            }

            @Override
            public Exit removed(boolean needed) {
                return super.removed(needed || fault == REMOVAL_IS_NOT_STORED);
            }
        };
    }

    RelatedClusters relatedClusters(BootstrapFlags flags, List<Member> former, boolean restored, List<Member> founder) {
        PlantedFault fault = this;
        return new RelatedClusters(
                flags,
                former,
                restored,
                fault == ONLY_AUTO_CALLS_THE_REMOVED_FOUNDER || fault == REMOVED_FIRST_MEMBER_IS_NOT_CALLED
                        ? List.of()
                        : founder) {
            @Override
            public boolean isRelatedWithData(MemberReport own, MemberReport other) {
                return fault != ONLY_A_SERVING_MEMBER_HAS_DATA && super.isRelatedWithData(own, other);
            }

            @Override
            public boolean hasOutlivedInitialMembers(MemberReport own) {
                return fault != REMOVED_FIRST_MEMBER_IS_NOT_CALLED && super.hasOutlivedInitialMembers(own);
            }

            @Override
            public long pauseAfter(long last) {
                return super.pauseAfter(fault == POLLS_DO_NOT_BACK_OFF ? 0 : last);
            }

            @Override
            public Optional<BootstrapStep> decide(MemberReport own, boolean serves, MemberReport related) {
                Optional<BootstrapStep> right = super.decide(own, serves, related);
                Optional<BootstrapStep> exit = Optional.of(new Exit(StopMark.SUPERSEDED, "planted"));
                return switch (fault) {
                    case SECOND_CLUSTER_IS_IGNORED -> Optional.empty();
                    case BOTH_CLUSTERS_KEEP_WRITING -> right.filter(Exit.class::isInstance);
                    case OLDER_CLUSTER_YIELDS_TO_THE_NEWCOMER ->
                        right.flatMap(step -> serves ? exit : Optional.empty());
                    case CLUSTER_WITH_DATA_YIELDS_TO_AN_EMPTY_ONE ->
                        own.provisional() == related.provisional() ? right : exit.filter(step -> related.provisional());
                    case LOSER_IS_ALWAYS_MARKED_LOST ->
                        right.map(step -> step instanceof Exit ? new Exit(StopMark.LOST, "planted") : step);
                    default -> right;
                };
            }
        };
    }

    MembershipOrder order() {
        PlantedFault fault = this;
        return new MembershipOrder() {
            @Override
            public PeerException refusal(List<Command> entry, Leadership leader) {
                PeerException refusal = super.refusal(entry, leader);
                if (fault == CHANGES_ARE_CHECKED_ONLY_ON_ARRIVAL) {
                    ended(entry);
                }
                return refusal;
            }
        };
    }
}
