package io.metastore.server.internal.member;

import io.metastore.server.internal.base.data.StopMark;
import io.metastore.server.internal.member.BootstrapStep.Exit;
import io.metastore.server.internal.member.SimulatedPod.Volume;
import io.metastore.server.internal.net.peer.TimelineClaim;
import io.metastore.storage.cluster.Member;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The outcomes that an operator wants of {@link SimulatedPods}. It judges by what really runs, not by what a member believes. */
final class SimulatedOutcomes {
    /** Rounds in which a second cluster must be found: an interval between polls, the introduction, and the alarm. */
    private static final int ROUNDS_TO_REFUSE = 5;

    private final SimulatedPods world;
    private final Set<Long> acknowledged = new HashSet<>();
    private final Map<String, Integer> roundsWithTwo = new HashMap<>();

    /** The members of a cluster that nobody acts on, which must accept writes after every round. */
    List<SimulatedPod> bystanders = List.of();

    SimulatedOutcomes(SimulatedPods world) {
        this.world = world;
    }

    void acknowledged(long write) {
        acknowledged.add(write);
    }

    void checkRound() {
        bystanders.forEach(pod -> world.require(pod.isWritable(), pod, "a healthy cluster stopped serving"));
        Map<String, Integer> before = new HashMap<>(roundsWithTwo);
        roundsWithTwo.clear();
        for (SimulatedPod pod : world.pods) {
            for (SimulatedPod other : pod.isWritable() ? world.pods : List.<SimulatedPod>of()) {
                if (isRival(pod, other) && sees(pod, other)) {
                    String pair = pod + " and " + other;
                    roundsWithTwo.put(pair, before.getOrDefault(pair, 0) + 1);
                    world.require(roundsWithTwo.get(pair) <= ROUNDS_TO_REFUSE, pair, "accepts writes beside another");
                }
            }
        }
    }

    void checkStartOfService(SimulatedPod pod) {
        TimelineClaim committed = new TimelineClaim(pod.volume.log.history(), true);
        world.require(committed.equals(pod.volume.historyFile), pod, "serves before it has stored its history");
        boolean clusterServes =
                world.pods.stream().anyMatch(peer -> peer.serves() && peer.process.leader == pod.process.leader);
        for (SimulatedPod other : clusterServes ? List.<SimulatedPod>of() : world.pods) {
            boolean established =
                    isRival(pod, other) && other.process.servingSince < world.now && !other.isProvisional(world.now);
            world.require(!established || !sees(pod, other), pod, "began to serve beside another");
        }
    }

    /** The reason of an exit must be true. */
    void checkExit(SimulatedPod pod, Exit exit) {
        if (exit.reason().contains("so they were started empty")) {
            List<Member> voters = pod.volume.log.voters();
            long others = voters.stream()
                    .map(voter -> world.network.dns.get(voter.peerUrls().get(0)))
                    .filter(address -> world.pods.stream()
                            .anyMatch(other -> other.address == address
                                    && other.volume.log != null
                                    && other.volume.log.historyId() != pod.volume.log.historyId()))
                    .count();
            world.require(voters.size() - others <= voters.size() / 2, pod, "exited with a false reason");
        } else if (exit.reason().contains("so this server is a copy")) {
            world.require(
                    world.pods.stream().anyMatch(other -> other != pod && other.serves() && other.id() == pod.id()),
                    pod,
                    "exited with a false reason");
        } else {
            checkYielding(pod, exit);
        }
    }

    /** Only a provisional cluster may stop while it serves, and only for a real rival. */
    void checkYielding(SimulatedPod pod, BootstrapStep step) {
        world.require(
                world.pods.stream().anyMatch(other -> isRival(pod, other) || hasTheOnlyKeys(other, pod)),
                pod,
                "yielded to nobody");
        world.require(
                !(step instanceof Exit) || pod.process.servingSince == 0 || pod.isProvisional(world.now),
                pod,
                "a serving cluster with data exited");
    }

    /** A member that has applied its own removal may stop on any report. */
    void checkRemoval(SimulatedPod pod, SimulatedPod reporter) {
        SimulatedLog log = pod.volume.log;
        SimulatedLog theirs = reporter.volume.log;
        boolean own = log == null
                || log.removed().contains(pod.id())
                || (theirs != null && theirs.historyId() == log.historyId());
        world.require(
                own,
                pod,
                reporter.namespace.equals(pod.namespace) ? "was removed by another history" : "was removed by a copy");
    }

    void checkReplication(SimulatedPod leader, SimulatedPod pod, SimulatedLog log) {
        world.require(leader.namespace.equals(pod.namespace), pod, "a copy and its original share a leader");
        SimulatedLog before = pod.volume.log;
        boolean keeps = before == null
                || (before.historyId() == log.historyId() && log.writes().containsAll(before.writes()));
        world.require(keeps, pod, "lost writes");
    }

    void checkSettingAside(SimulatedPod pod) {
        Volume volume = pod.volume;
        world.require(
                volume.log == null || (volume.mark == StopMark.LOST && volume.expendable), pod, "set its data aside");
    }

    void checkForce(SimulatedPod pod) {
        world.require(pod.forcedOnPurpose, pod, "forced by a leftover flag");
        for (SimulatedPod other : world.network.isReliable() && pod.checks ? world.pods : List.<SimulatedPod>of()) {
            boolean peer = other != pod
                    && other.runs()
                    && other.namespace.equals(pod.namespace)
                    && other.volume.log != null
                    && other.volume.log.historyId() == pod.volume.log.historyId();
            world.require(!peer || !pod.lists(other) || !isReached(other), pod, "forced beside a running member");
        }
    }

    void checkWritesAreKept() {
        Set<Long> missing = new HashSet<>(acknowledged);
        for (SimulatedPod pod : world.pods) {
            missing.removeAll(pod.volume.writes());
            pod.detached.forEach(volume -> missing.removeAll(volume.writes()));
            pod.setAside.forEach(volume -> missing.removeAll(volume.writes()));
        }
        world.require(missing.isEmpty(), missing, "writes are in no directory");
    }

    private static boolean hasTheOnlyKeys(SimulatedPod pod, SimulatedPod empty) {
        return empty.volume.writes().isEmpty()
                && hasOtherTimeline(empty, pod)
                && !pod.volume.writes().isEmpty();
    }

    private static boolean isRival(SimulatedPod pod, SimulatedPod other) {
        return other.serves()
                && other.namespace.equals(pod.namespace)
                && other.volume.log.historyId() != pod.volume.log.historyId();
    }

    private static boolean hasOtherTimeline(SimulatedPod pod, SimulatedPod other) {
        return other.runs()
                && other.namespace.equals(pod.namespace)
                && other.volume.log != null
                && other.volume.log.historyId() != pod.volume.log.historyId();
    }

    private boolean sees(SimulatedPod pod, SimulatedPod other) {
        return world.network.isReliable()
                && !pod.process.displaced
                && !other.process.displaced
                && isReached(pod)
                && isReached(other)
                && (pod.lists(other)
                        || (hasMemberAtInitialUrl(pod)
                                && hasMemberAtInitialUrl(other)
                                && other.ordinal < pod.process.flags.initial().size()));
    }

    private static boolean hasMemberAtInitialUrl(SimulatedPod pod) {
        return pod.listedNamespace.equals(pod.namespace)
                && pod.volume.members().stream()
                        .anyMatch(member -> pod.process.flags.initial().stream()
                                .anyMatch(initial -> MemberLists.overlap(initial, member)));
    }

    private boolean isReached(SimulatedPod pod) {
        return world.network.resolve(pod.url) == pod;
    }
}
