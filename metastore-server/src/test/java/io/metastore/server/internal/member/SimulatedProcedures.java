package io.metastore.server.internal.member;

import static io.metastore.server.internal.member.SimulatedCluster.exitOf;
import static io.metastore.server.internal.member.SimulatedCluster.waitOf;

import io.metastore.server.internal.member.SimulatedPod.InitialState;
import io.metastore.server.internal.net.peer.PeerUrls;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

/**
 * Applies one seed's sequence of documented procedures to a cluster on machines, with either engine and any {@code
 * --initial-cluster-state}. After each, every member must serve the acknowledged writes. A member that waits or exits must give a
 * true reason, and the remedy that it names must make it serve.
 */
final class SimulatedProcedures {
    private static final int PROCEDURES = 3;

    private final long seed;
    private final Random random;
    private final SimulatedCluster cluster;
    private final SimulatedPods world;
    private final List<SimulatedPod> members = new ArrayList<>();
    private final boolean automatic;
    private final boolean memoryEngine;
    private final boolean checks;
    private final int secret;

    /** Whether all members still have the flags with which they founded the cluster. */
    private boolean asFounded = true;

    SimulatedProcedures(long seed, PlantedFault fault) {
        this.seed = seed;
        this.random = new Random(seed * 0x9e3779b97f4a7c15L);
        this.cluster = new SimulatedCluster(random, fault);
        this.world = cluster.world;
        this.automatic = random.nextInt(3) == 0;
        this.memoryEngine = random.nextBoolean();
        this.checks = automatic || random.nextInt(3) > 0;
        this.secret = automatic || random.nextBoolean() ? 1 : SimulatedPod.NO_SECRET;
    }

    /** Returns the first violation, with the steps that led to it. */
    Optional<String> run() {
        try {
            found(1 + random.nextInt(3));
            for (int i = 0; i < PROCEDURES; i++) {
                cluster.put();
                Collections.shuffle(members, random);
                Set<Long> writes = act(members.get(0), List.copyOf(members.subList(1, members.size())));
                applyRemedies();
                requireService(writes);
            }
            requireQuietNetwork();
            return Optional.empty();
        } catch (AssertionError violation) {
            return Optional.of(violation.getMessage() + ", seed " + seed + ", auto " + automatic + ", memory engine "
                    + memoryEngine + ", checks " + checks + ", secret " + secret + "\n" + cluster.trace());
        }
    }

    private void found(int size) {
        while (members.size() < size) {
            members.add(machine());
        }
        cluster.configure(automatic ? InitialState.AUTO : InitialState.NEW, members);
        members.forEach(cluster::start);
        cluster.settle();
    }

    private SimulatedPod machine() {
        SimulatedPod pod = cluster.machine();
        pod.memoryEngine = memoryEngine;
        pod.checks = checks;
        pod.secret = secret;
        return pod;
    }

    // Procedures

    /** Returns the writes that the cluster must have afterwards. */
    private Set<Long> act(SimulatedPod pod, List<SimulatedPod> others) {
        Set<Long> writes = cluster.leader().orElseThrow().volume.writes();
        boolean spare = others.size() > 1; // the others are a quorum
        switch (random.nextInt(12)) {
            case 0 -> restartWithoutInitialFlags();
            case 1 -> moveBeforeTheUpdate(pod);
            case 2 -> {
                if (spare) {
                    moveAfterTheUpdate(pod, others);
                } else {
                    moveBesideALearner(pod);
                }
            }
            case 3 -> {
                if (spare) {
                    removeAndAddButKeepTheDirectory(pod);
                }
            }
            case 4 -> {
                // Without the checks, an empty member that lists only itself founds a cluster, as in etcd.
                if (spare && (checks || pod.initialMembers.size() > 1)) {
                    cluster.wipe(pod);
                    cluster.start(pod);
                    asFounded = false;
                }
            }
            case 5 -> {
                if (spare && asFounded && !automatic) {
                    loseTwoDisks(pod, others);
                } else if (others.isEmpty() && asFounded && automatic) {
                    growAndRemoveTheFirstMember(pod);
                } else if (others.isEmpty() && asFounded && checks) {
                    growAndLoseTheFirstDisk(pod);
                }
            }
            case 7 -> {
                if (spare) {
                    putBackBesideALaggingMember(pod, others.get(0), others.get(1));
                }
            }
            case 8 -> putAllBack();
            case 10 -> {
                if (checks && secret != SimulatedPod.NO_SECRET && !others.isEmpty()) {
                    forceWithAnotherSecret(pod);
                } else if (checks && secret != SimulatedPod.NO_SECRET && asFounded) {
                    growAndRebuildWithAnotherSecret(pod);
                }
            }
            case 9 -> {
                if (spare) {
                    return restoreBesideTheOldMembers(pod, others);
                }
            }
            case 6 -> {
                others.forEach(cluster::wipe);
                recoverWith(pod, others);
            }
            default -> {
                others.forEach(cluster::wipe);
                members.removeAll(others);
                recoverWith(pod, List.of());
            }
        }
        return writes;
    }

    /** With auto, a server without a secret does not start at all. */
    private void giveAnotherSecret(SimulatedPod pod) {
        pod.secret = automatic || random.nextBoolean() ? secret + 1 : SimulatedPod.NO_SECRET;
        world.note(pod, "gets the secret " + pod.secret);
    }

    private void forceWithAnotherSecret(SimulatedPod pod) {
        cluster.stop(pod);
        giveAnotherSecret(pod);
        pod.volume.flagSeen = false;
        cluster.force(pod);
        world.rounds(1);
        world.require(exitOf(pod).contains("--peer-secret-file"), pod, "forced beside a running member");
        cluster.stop(pod);
        pod.forceFlag = false;
        pod.secret = secret;
        cluster.start(pod);
    }

    /** The first member still lists only itself, so only the calls of the others can keep it from founding a cluster. */
    private void growAndRebuildWithAnotherSecret(SimulatedPod first) {
        growToThree();
        cluster.wipe(first);
        giveAnotherSecret(first);
        cluster.start(first);
        cluster.settle();
        world.require(waitOf(first).contains("--peer-secret-file"), first, "founded beside its running cluster");
        world.require(
                automatic || waitOf(first).contains("--membership-checks=false"), first, "names no way past a probe");
        cluster.stop(first);
        first.secret = secret;
        cluster.start(first);
    }

    private void growToThree() {
        asFounded = false;
        for (int i = 0; i < 2; i++) {
            SimulatedPod pod = machine();
            members.add(pod);
            add(pod);
            cluster.start(pod);
            cluster.settle();
        }
    }

    private void restartWithoutInitialFlags() {
        world.note("operator", "removes the --initial-* flags, unless they say auto");
        for (SimulatedPod pod : members) {
            cluster.stop(pod);
            pod.dropsInitialFlags = !automatic && members.size() > 1;
            pod.resolvesItselfLocally = !automatic && random.nextInt(4) > 0;
            cluster.start(pod);
        }
        asFounded &= automatic;
        cluster.settle();
        members.forEach(pod -> world.require(waitOf(pod).isEmpty(), pod, "waits although nothing has moved"));
    }

    private void moveBeforeTheUpdate(SimulatedPod pod) {
        asFounded = false;
        cluster.move(pod);
        cluster.start(pod);
        cluster.settle();
        world.require(checks || pod.serves(), pod, "waits despite the flag");
        world.require(members.size() > 1 || pod.serves(), pod, "the only voter waits");
        if (pod.serves()) {
            cluster.memberUpdate(pod);
        }
    }

    /** Before the moved member starts, one peer restarts and the other fails. */
    private void moveAfterTheUpdate(SimulatedPod pod, List<SimulatedPod> others) {
        asFounded = false;
        cluster.move(pod);
        world.rounds(1);
        cluster.memberUpdate(pod);
        others.forEach(cluster::stop);
        cluster.start(others.get(0), pod);
        cluster.settle();
        // A peer that waits for its own place dials nobody.
        boolean witnessed = others.get(0).runs();
        world.require(!witnessed || pod.serves(), pod, "waits for an update that is committed");
        others.forEach(cluster::start);
    }

    private void moveBesideALearner(SimulatedPod pod) {
        SimulatedPod learner = machine();
        add(learner);
        moveBeforeTheUpdate(pod);
        applyRemedies();
        cluster.memberRemove(learner);
    }

    private void removeAndAddButKeepTheDirectory(SimulatedPod pod) {
        asFounded = false;
        cluster.stop(pod);
        cluster.memberRemove(pod);
        cluster.move(pod);
        add(pod);
        cluster.start(pod);
        cluster.settle();
        world.require(exitOf(pod).equals(Bootstrap.REMOVED), pod, "a removed member waits");
        cluster.wipe(pod);
        cluster.start(pod);
    }

    private void loseTwoDisks(SimulatedPod survivor, List<SimulatedPod> others) {
        cluster.stop(survivor);
        others.forEach(cluster::wipe);
        others.forEach(cluster::start);
        cluster.settle();
        if (checks) {
            others.forEach(
                    pod -> world.require(waitOf(pod).contains("--membership-checks=false"), pod, "names no remedy"));
        }
        cluster.start(survivor);
        world.rounds(1);
        world.require(survivor.runs(), survivor, "the survivor exited");
        cluster.settle();
        for (SimulatedPod pod : others) {
            world.require(!pod.serves(), pod, "serves an empty store");
            String reason = waitOf(pod) + exitOf(pod);
            world.require(reason.contains("--force-new-cluster"), pod, "names no remedy");
        }
        others.forEach(cluster::wipe);
        recoverWith(survivor, others);
    }

    /** The new members keep the first one's flags, as after {@code kubectl scale}. */
    private void growAndRemoveTheFirstMember(SimulatedPod first) {
        asFounded = false;
        for (int i = 0; i < 2; i++) {
            SimulatedPod pod = machine();
            pod.initialMembers = first.initialMembers;
            members.add(pod);
            cluster.start(pod);
            cluster.settle();
        }
        cluster.stop(first);
        cluster.memberRemove(first);
        cluster.wipe(first);
        cluster.start(first);
        for (int i = 0; i < 9; i++) {
            world.rounds(1);
            world.require(!first.foundedAlone(), first, "founded a second cluster");
        }
    }

    /** The first member keeps an {@code --initial-cluster} of only itself, as with kubeadm or the library. */
    private void growAndLoseTheFirstDisk(SimulatedPod first) {
        growToThree();
        cluster.wipe(first);
        boolean removes = random.nextBoolean();
        if (removes) {
            cluster.memberRemove(first);
        }
        cluster.start(first);
        for (int i = 0; i < 9; i++) {
            world.rounds(1);
            world.require(!first.foundedAlone(), first, "founded a second cluster");
        }
        List<SimulatedPod> others = members.stream().filter(pod -> pod != first).toList();
        others.forEach(cluster::stop);
        cluster.settle();
        world.require(!first.foundedAlone(), first, "founded a cluster although it had met its own");
        others.forEach(cluster::start);
        cluster.stop(first);
        cluster.settle();
        if (!removes) {
            cluster.memberRemove(first);
        }
        add(first);
        cluster.start(first);
    }

    /** The lagging member has seen the copied one get further than its copy. */
    private void putBackBesideALaggingMember(SimulatedPod copied, SimulatedPod lagging, SimulatedPod third) {
        SimulatedPod.Volume copy = copied.volume.copy();
        cluster.put();
        cluster.stop(lagging);
        cluster.settle();
        cluster.put();
        Set<Long> writes = third.volume.writes();
        cluster.stop(third);
        cluster.putBack(copied, copy);
        cluster.start(copied, lagging);
        cluster.settle();
        world.require(!copied.serves() && !lagging.serves(), copied, "serves without an acknowledged write");
        cluster.start(third);
        cluster.settle();
        requireService(writes);
    }

    /** Each copy is from another time, so the newest knows that the others have gone back. */
    private void putAllBack() {
        Map<SimulatedPod, SimulatedPod.Volume> copies = new LinkedHashMap<>();
        for (SimulatedPod pod : members) {
            cluster.put();
            copies.put(pod, pod.volume.copy());
        }
        Set<Long> newest = cluster.leader().orElseThrow().volume.writes();
        cluster.put();
        copies.forEach(cluster::putBack);
        members.forEach(cluster::start);
        cluster.settle();
        requireService(newest);
    }

    /** One machine is restored as a cluster of one while the others run. They are stopped later, and join it. */
    private Set<Long> restoreBesideTheOldMembers(SimulatedPod pod, List<SimulatedPod> others) {
        asFounded = false;
        SimulatedLog snapshot = pod.volume.log;
        cluster.restore(pod, snapshot, world.fault != PlantedFault.RESTORE_FORGETS_THE_OLD_MEMBERS);
        cluster.start(pod);
        for (int i = 0; i < 9; i++) {
            world.rounds(1);
            world.require(!pod.isWritable(), pod, "serves beside the old cluster");
            others.forEach(old -> world.require(old.isWritable(), old, "a healthy cluster stopped serving"));
        }
        world.require(waitOf(pod).contains("Stop those members"), pod, "a restored member does not wait");
        others.forEach(cluster::wipe);
        cluster.settle();
        for (SimulatedPod empty : others) {
            add(empty);
            cluster.start(empty);
            cluster.settle();
        }
        return snapshot.writes();
    }

    /** The runbook's steps for a quorum loss. A tool that sets {@code --membership-checks=false} deletes no mark. */
    private void recoverWith(SimulatedPod survivor, List<SimulatedPod> empty) {
        asFounded = false;
        survivor.volume.flagSeen &= !checks;
        long history = survivor.volume.log.historyId();
        cluster.force(survivor);
        cluster.settle();
        world.require(
                survivor.serves() && survivor.volume.log.historyId() != history,
                survivor,
                checks ? "cannot be forced" : "ignores a force despite the flag");
        survivor.forceFlag = false;
        for (SimulatedPod pod : empty) {
            add(pod);
            cluster.start(pod);
            cluster.settle();
        }
    }

    // The cluster must return

    /** Does only what the members' logs say. */
    private void applyRemedies() {
        cluster.settle();
        for (SimulatedPod pod : members) {
            if (waitOf(pod).contains("etcdctl member update")) {
                update(pod);
            } else if (exitOf(pod).contains("remove it and add it again")
                    || exitOf(pod).contains("Remove that member if it is still listed")
                    || exitOf(pod).contains("add this member first")) {
                world.require(pod.volume.log == null, pod, "exited with a false reason");
                cluster.wipe(pod);
                cluster.memberRemove(pod);
                add(pod);
                cluster.start(pod);
                cluster.settle();
            }
        }
    }

    /** An only voter that cannot confirm its place refuses the request, and asks for its flag. */
    private void add(SimulatedPod pod) {
        cluster.leader().filter(leader -> leader.process.displaced).ifPresent(leader -> {
            cluster.stop(leader);
            leader.dropsInitialFlags = false;
            cluster.start(leader);
            cluster.settle();
        });
        cluster.memberAdd(pod);
    }

    private void update(SimulatedPod pod) {
        List<URI> listed = PeerUrls.of(pod.volume.log.find(pod.id()).orElseThrow());
        world.require(!listed.contains(pod.url), pod, "waits although nothing has moved");
        if (cluster.leader().isEmpty()) {
            world.require(waitOf(pod).contains("both URLs"), pod, "names no remedy");
            cluster.stop(pod);
            pod.alsoAdvertised = listed.get(0);
            cluster.start(pod);
            cluster.settle();
        }
        cluster.memberUpdate(pod);
        pod.alsoAdvertised = null;
        cluster.settle();
    }

    private void requireService(Set<Long> writes) {
        SimulatedPod leader = cluster.leader().orElse(null);
        for (SimulatedPod pod : members) {
            boolean follows =
                    pod.isWritable() && pod.process.leader == leader && SimulatedRaft.reaches(pod, leader.id());
            world.require(follows, pod, "does not return");
            world.require(pod.volume.writes().containsAll(writes), pod, "lost writes");
        }
    }

    /** At most every second round. */
    private void requireQuietNetwork() {
        cluster.settle();
        world.network.unanswered.clear();
        world.rounds(10);
        world.network.unanswered.forEach(
                (route, polls) -> world.require(polls <= 5, route, "polls a silent address too often"));
    }
}
