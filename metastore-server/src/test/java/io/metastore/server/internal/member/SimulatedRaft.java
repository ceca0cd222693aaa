package io.metastore.server.internal.member;

import io.metastore.raft.Leadership;
import io.metastore.raft.internal.storage.VoterMarks;
import io.metastore.raft.internal.storage.VoterMarks.Position;
import io.metastore.raft.internal.storage.VoterMarks.Report;
import io.metastore.server.internal.base.data.PeerUrlFile;
import io.metastore.server.internal.member.founding.JoinRule;
import io.metastore.server.internal.member.running.RunningMachine;
import io.metastore.server.internal.net.peer.PeerException;
import io.metastore.server.internal.replication.MembershipOrder;
import io.metastore.server.internal.replication.cluster.ChangeRule;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.state.Command;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A model of Raft for {@link SimulatedPods}, whose leader replicates at once. It admits changes with the real {@link JoinRule},
 * {@link ChangeRule} and {@link MembershipOrder}, and counts votes with the real {@link VoterMarks}.
 */
final class SimulatedRaft {
    private final SimulatedPods world;
    private long terms;

    /** By cluster ID, the only initial member or 0. */
    private final Map<Long, Long> founders = new HashMap<>();

    SimulatedRaft(SimulatedPods world) {
        this.world = world;
    }

    static long indexOf(SimulatedPod pod) {
        return pod.volume.log == null ? 0 : pod.volume.log.index();
    }

    static boolean reaches(SimulatedPod pod, long id) {
        return pod.id() == id || pod.process.links.containsKey(id);
    }

    static boolean hasQuorum(SimulatedPod leader, List<Member> voters) {
        return voters.stream().filter(voter -> reaches(leader, voter.id())).count() > voters.size() / 2;
    }

    void elect() {
        List<SimulatedPod> candidates =
                new ArrayList<>(world.pods.stream().filter(SimulatedPod::runs).toList());
        candidates.forEach(pod -> pod.process.leader = null);
        candidates.sort(Comparator.comparingLong(pod -> -indexOf(pod)));
        List<SimulatedPod> leaders = new ArrayList<>();
        candidates.stream().filter(this::campaign).forEachOrdered(leaders::add);
        // A new member's check must find the clusters that keep serving, whichever is elected first here.
        leaders.forEach(this::lead);
    }

    private boolean campaign(SimulatedPod pod) {
        if (pod.process.leader != null) {
            return false;
        }
        SimulatedLog log = pod.volume.log;
        List<Member> voters = log == null ? pod.volume.bootstrap.founders() : log.voters();
        List<SimulatedPod> followers = new ArrayList<>(List.of(pod));
        for (SimulatedPod peer : pod.process.links.values()) {
            boolean listed = pod.volume.members().stream().anyMatch(member -> member.id() == peer.id());
            if (listed && peer.process.leader == null && indexOf(peer) <= indexOf(pod)) {
                followers.add(peer);
            }
        }
        long votes = countVotes(pod, followers, voters.stream().map(Member::id).collect(Collectors.toSet()));
        if (votes <= voters.size() / 2 || voters.stream().noneMatch(voter -> voter.id() == pod.id())) {
            return false;
        }
        followers.forEach(follower -> follower.process.leader = pod);
        SimulatedLog current = log == null
                ? SimulatedLog.first(pod.process.history.keeper.founding().orElseThrow(), voters, Set.of())
                : log;
        followers.stream()
                .filter(follower -> follower.volume.log == null)
                .forEach(joiner -> world.network.replayOldList(joiner, current));
        // The configuration entry and the recovery entry.
        boolean recovers = world.exchangesMarks && pod.process.marks.recoveryIndex(terms) > 0;
        commit(pod, recovers ? current.next().next() : current);
        return true;
    }

    /** A pre-vote that reaches every peer, and then the vote of those whose logs are not newer. */
    private long countVotes(SimulatedPod candidate, List<SimulatedPod> willing, Set<Long> voters) {
        if (!world.exchangesMarks) {
            return willing.stream().filter(peer -> voters.contains(peer.id())).count();
        }
        VoterMarks own = candidate.process.marks;
        for (SimulatedPod peer : candidate.process.links.values()) {
            peer.process.marks.hear(candidate.id(), own.campaign(voters, world.now), world.now);
            own.hear(peer.id(), peer.process.marks.respond(), world.now);
            peer.volume.marks = peer.process.marks.stored();
        }
        Report request = own.campaign(voters, world.now);
        candidate.volume.marks = own.stored();
        long term = ++terms;
        return willing.stream()
                .filter(peer -> voters.contains(peer.id()))
                .filter(peer -> {
                    VoterMarks theirs = peer.process.marks;
                    if (peer == candidate) {
                        return true;
                    }
                    theirs.hear(candidate.id(), request, world.now);
                    return theirs.mayVoteFor(candidate.id(), request)
                            && own.mayCount(peer.id(), theirs.respond(), term, false, voters, world.now);
                })
                .count();
    }

    /** A heartbeat of a leader whose followers have acknowledged its whole log. */
    private void publishMarks(SimulatedPod leader, List<SimulatedPod> group) {
        Map<Long, Position> held = new HashMap<>();
        group.forEach(pod -> held.put(pod.id(), positionOf(pod)));
        Report report = leader.process.marks.lead(held);
        for (SimulatedPod pod : group) {
            pod.process.marks.leaderKnown();
            pod.process.marks.follow(report);
            var unused = pod.process.marks.respond(); // notices that it has caught up
            pod.volume.marks = pod.process.marks.stored();
        }
    }

    static Position positionOf(SimulatedPod pod) {
        return pod.volume.log == null ? Position.NONE : new Position(1, indexOf(pod));
    }

    private void lead(SimulatedPod leader) {
        for (SimulatedPod pod : List.copyOf(world.pods)) {
            if (pod.runs() && pod.process.leader == leader) {
                follow(leader, pod);
            }
        }
        if (leader.isWritable() && world.clientsWrite && world.random.nextBoolean()) {
            write(leader);
        }
    }

    void write(SimulatedPod leader) {
        long id = world.newId();
        commit(leader, leader.volume.log.write(id));
        world.outcomes.acknowledged(id);
    }

    private void follow(SimulatedPod leader, SimulatedPod pod) {
        Member self = pod.volume.log.find(pod.id()).orElseThrow();
        if (pod.process.servingSince == 0) {
            pod.volume.served = true;
            commit(leader, leader.volume.log.put(self.started(pod.name(), List.of("http://client:2379"))));
            world.compare(pod);
            if (pod.runs()) {
                world.outcomes.checkStartOfService(pod);
                pod.process.servingSince = world.now;
                pod.process.machine.advanceTo(RunningMachine.State.SERVING);
            }
        } else if (self.learner()) {
            commit(leader, leader.volume.log.put(self.promoted()));
        }
    }

    void commit(SimulatedPod leader, SimulatedLog log) {
        List<SimulatedPod> group = world.pods.stream()
                .filter(pod -> pod.runs() && pod.process.leader == leader)
                .toList();
        for (SimulatedPod pod : group) {
            world.outcomes.checkReplication(leader, pod, log);
            forgetOutdatedUrls(pod, log);
            pod.volume.log = log;
            log.members().stream()
                    .filter(member -> member.id()
                            == founders.computeIfAbsent(pod.volume.identity.clusterId(), cluster -> soleFounderOf(pod)))
                    .forEach(founder -> pod.volume.soleFounder = List.of(founder));
            pod.volume.soleFounder = PeerUrlFile.followFounder(pod.volume.soleFounder, log.members());
            pod.process.replayed = true;
            pod.process.history.replicated();
            pod.process.displaced = pod.process.seat.isDisplacedIn(log.members());
        }
        if (world.exchangesMarks && !group.isEmpty()) {
            publishMarks(leader, group);
        }
    }

    /** The first member to commit an entry is an initial one. */
    private static long soleFounderOf(SimulatedPod pod) {
        return pod.volume.identity.wasFoundedAloneBy(pod.id()) ? pod.id() : 0;
    }

    /** A member update outdates the URLs that the member has announced. */
    private static void forgetOutdatedUrls(SimulatedPod pod, SimulatedLog next) {
        for (Member member : pod.volume.members()) {
            if (next.find(member.id())
                    .filter(now -> !now.peerUrls().equals(member.peerUrls()))
                    .isPresent()) {
                pod.process.announced.remove(member.id());
            }
        }
    }

    // Membership changes

    long admit(SimulatedPod leader, Member joiner) {
        JoinRule.Decision decision = new JoinRule(true, true, false, 1, id -> reaches(leader, id), id -> true)
                .decide(leader.volume.log.members(), joiner);
        if (decision instanceof JoinRule.Reuse reuse) {
            return reuse.id();
        }
        if (leader.process.displaced
                || !(decision instanceof JoinRule.Add add)
                || (add.replaced() != 0 && !remove(leader, add.replaced()))) {
            return 0;
        }
        boolean full = leader.volume.log.members().stream().anyMatch(Member::learner);
        return world.fault == PlantedFault.DEAD_LEARNER_KEEPS_ITS_PLACE && full ? 0 : add(leader, joiner.peerUrls());
    }

    long add(SimulatedPod leader, List<String> urls) {
        long id = world.newId();
        commit(leader, leader.volume.log.put(new Member(id, "", urls, List.of(), true)));
        return id;
    }

    /** Refuses a removal that would cost the quorum. */
    boolean remove(SimulatedPod leader, long id) {
        SimulatedLog next = leader.volume.log.remove(id);
        if (id == leader.id() || !hasQuorum(leader, next.voters())) {
            return false;
        }
        commit(leader, next);
        return true;
    }

    /** All requests reach the leader before it has applied any. Those that it refuses as busy are repeated. */
    void changeAtOnce(SimulatedPod leader, List<Command> requests) {
        MembershipOrder order = world.fault.order();
        order.checkWith(new ChangeRule(new LeaderState(leader), true));
        List<List<Command>> pending = requests.stream().map(List::of).toList();
        while (!pending.isEmpty()) {
            List<List<Command>> appended = new ArrayList<>();
            List<List<Command>> busy = new ArrayList<>();
            for (List<Command> entry : pending) {
                PeerException refusal = order.refusal(entry, new Leadership(1, leader.id(), true, true));
                if (refusal == null) {
                    appended.add(entry);
                } else if (refusal.kind() == PeerException.Kind.BUSY) {
                    busy.add(entry);
                }
            }
            world.require(busy.size() < pending.size(), leader, "postpones every change");
            for (List<Command> entry : appended) {
                commit(leader, applied(leader.volume.log, entry.get(0)));
                order.ended(entry);
                world.require(hasQuorum(leader, leader.volume.log.voters()), leader, "changed away its quorum");
            }
            pending = busy;
        }
    }

    private static SimulatedLog applied(SimulatedLog log, Command change) {
        return change instanceof Command.AddMember add
                ? log.put(add.member())
                : log.remove(((Command.RemoveMember) change).id());
    }

    private static final class LeaderState implements ChangeRule.Leader {
        private final SimulatedPod pod;

        LeaderState(SimulatedPod pod) {
            this.pod = pod;
        }

        @Override
        public List<Member> members() {
            return pod.volume.log.members();
        }

        @Override
        public Set<Long> raftVoters() {
            return pod.volume.log.voters().stream().map(Member::id).collect(Collectors.toSet());
        }

        @Override
        public boolean isRemovalInFlight() {
            return false;
        }

        @Override
        public boolean reaches(long member) {
            return SimulatedRaft.reaches(pod, member);
        }
    }
}
