package io.metastore.server.internal.member;

import io.metastore.api.log.History;
import io.metastore.server.internal.base.data.StopMark;
import io.metastore.server.internal.member.SimulatedPod.Volume;
import io.metastore.server.internal.net.peer.TimelineClaim;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.state.Command;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Applies one seed's sequence of operator actions to a release of the chart, beside a release in another namespace and copies
 * in a third. Then the
 * faults end, and the cluster must heal with no more than the runbook's steps.
 */
final class SimulatedOperator {
    private static final int MAX_REPLICAS = 5;
    private static final int ACTIONS = 5;

    /** Covers a caller being forgotten, listening, and joining one after the other. */
    private static final int ROUNDS_TO_SETTLE = 14;

    private final long seed;
    private final Random random;
    private final SimulatedPods world;
    private final List<SimulatedPod> pods = new ArrayList<>();
    private final SimulatedPod neighbour = new SimulatedPod("other", 0);
    private final List<SimulatedPod> copies = new ArrayList<>();
    private int replicas;
    private int addresses;

    SimulatedOperator(long seed, PlantedFault fault) {
        this.seed = seed;
        this.random = new Random(seed * 0x9e3779b97f4a7c15L);
        this.world = new SimulatedPods(random, fault);
        for (int i = 0; i < MAX_REPLICAS; i++) {
            pods.add(new SimulatedPod("default", i));
            copies.add(new SimulatedPod("copy", i));
        }
        world.exchangesMarks = seed % 8 == 0; // enough to show that the marks stop no ordinary election
        world.pods.addAll(pods);
        world.pods.add(neighbour);
        world.pods.addAll(copies);
        world.network.forcesReportRemovals = random.nextBoolean();
    }

    /** Returns the first violation, with the steps that led to it. */
    Optional<String> run() {
        try {
            install();
            for (int i = 0; i < ACTIONS; i++) {
                act();
                world.rounds(random.nextInt(10) == 0 ? 9 : random.nextInt(3));
            }
            heal();
            if (replicas > 1) {
                stopCopies();
                actBesideAHealthyCluster();
                heal();
            }
            world.outcomes.checkWritesAreKept();
            return Optional.empty();
        } catch (AssertionError violation) {
            return Optional.of(violation.getMessage() + ", seed " + seed + "\n" + trace());
        }
    }

    /** The steps so far, one on each line. */
    String trace() {
        return world.trace.stream().map(Supplier::get).collect(Collectors.joining("\n"));
    }

    private void install() {
        replicas = List.of(1, 3, 3, 3).get(random.nextInt(4));
        world.pods.forEach(pod -> move(pod, true));
        neighbour.replicas = 1;
        neighbour.scheduled = true;
        preload(List.of(neighbour), 1, "etcd-cluster");
        if (random.nextInt(4) > 0) {
            preload(current(), replicas, "etcd-cluster");
            world.note("operator", "has " + replicas + " pods");
        }
        current().forEach(this::create);
        world.rounds(random.nextInt(3));
    }

    /** Gives the pods the same data, as a restore and a first start do. */
    private void preload(List<SimulatedPod> targets, int size, String token) {
        History history = History.newBuilder()
                .setId(world.newId())
                .setGeneration(1)
                .setRestoredRevision(1)
                .build();
        for (SimulatedPod pod : targets) {
            Bootstrap bootstrap = Bootstrap.forNewCluster(pod.initialCluster(size, token), List.of(pod.url));
            replaceVolume(pod, new Volume());
            pod.volume.identity = bootstrap.identity();
            pod.volume.log = SimulatedLog.first(history, bootstrap.founders(), Set.of(history.getId()));
            pod.volume.historyFile = new TimelineClaim(history, true);
            pod.volume.served = true;
        }
    }

    private void act() {
        SimulatedPod pod = current().get(random.nextInt(replicas));
        switch (random.nextInt(19)) {
            case 0, 1 -> scaleUp();
            case 2 -> scaleDown();
            case 3, 4 -> {
                world.note(pod, "loses its volume");
                replaceVolume(pod, new Volume());
                move(pod, random.nextBoolean());
            }
            case 5 -> {
                world.note(pod, "gets a volume back");
                if (!pod.detached.isEmpty()) {
                    replaceVolume(pod, pod.detached.remove(random.nextInt(pod.detached.size())));
                }
            }
            case 6 -> restore();
            case 7 -> force(pod);
            case 8 -> {
                world.note(pod, "is rendered again");
                create(pod);
                move(pod, random.nextBoolean());
            }
            case 9 -> {
                world.note(pod, pod.scheduled ? "stops" : "starts");
                pod.scheduled = !pod.scheduled;
                world.stop(pod);
            }
            case 10 -> {
                world.note(neighbour, "gets the address of " + pod + ", and DNS is stale");
                int reused = pod.address;
                world.stop(pod);
                move(pod, false);
                neighbour.address = reused;
                publish(neighbour);
            }
            case 11 -> {
                world.network.losesMessages = !world.network.losesMessages;
                world.note("network", world.network.losesMessages ? "loses messages" : "is repaired");
            }
            case 12 -> {
                world.note("operator", "restarts all pods, and DNS is up to date");
                current().forEach(world::stop);
                world.pods.forEach(this::publish);
            }
            case 13 -> {
                world.note(pods.get(0), "loses its volume while the others are down");
                current().forEach(other -> other.scheduled = other.ordinal == 0);
                current().forEach(world::stop);
                replaceVolume(pods.get(0), new Volume());
                world.rounds(6);
                current().forEach(other -> other.scheduled = true);
            }
            case 14 -> forceCopy(pod);
            case 15 -> startCopies();
            case 16 -> changeMembersAtOnce();
            case 17 -> startSecondClusterUnseen(pod);
            default -> addForceFlag(pod);
        }
    }

    private void scaleUp() {
        int before = replicas;
        replicas = Math.min(MAX_REPLICAS, replicas + 1 + random.nextInt(2));
        boolean keepsArguments = random.nextBoolean();
        world.note("operator", (keepsArguments ? "kubectl" : "helm") + " scales to " + replicas);
        for (SimulatedPod pod : pods.subList(before, replicas)) {
            create(pod);
            pod.replicas = keepsArguments ? pods.get(0).replicas : replicas;
        }
    }

    private void scaleDown() {
        if (replicas == 1) {
            return;
        }
        SimulatedPod last = pods.get(--replicas);
        boolean removes = random.nextBoolean();
        world.note(last, removes ? "is removed and scaled away" : "is scaled away");
        if (removes) {
            leader().ifPresent(leader -> seatOf(last, leader).ifPresent(seat -> world.raft.remove(leader, seat.id())));
            world.rounds(1);
        }
        last.scheduled = false;
        world.stop(last);
    }

    private void restore() {
        replicas = 1 + random.nextInt(replicas);
        List<SimulatedPod> restored = current().subList(0, random.nextBoolean() ? replicas : 1);
        world.note("operator", "restores " + restored + " of " + replicas);
        for (SimulatedPod pod : pods) {
            pod.scheduled = false;
            world.stop(pod);
        }
        preload(restored, replicas, "restored-" + world.newId());
        current().forEach(this::create);
    }

    /** Follows the runbook, but may keep the other volumes, and leaves the flag in place. */
    private void force(SimulatedPod survivor) {
        Volume volume = survivor.volume;
        if (volume.log == null || volume.mark == StopMark.LOST) {
            return;
        }
        world.note(survivor, "is forced");
        for (SimulatedPod pod : pods) {
            pod.scheduled = pod == survivor;
            world.stop(pod);
        }
        volume.flagSeen = false;
        survivor.forceFlag = true;
        survivor.forcedOnPurpose = true;
        world.rounds(1);
        world.require(survivor.runs() && volume.log.members().size() == 1, survivor, "cannot be forced");
        boolean wipes = random.nextBoolean();
        for (SimulatedPod pod : current()) {
            if (pod != survivor && wipes) {
                replaceVolume(pod, new Volume());
            }
            pod.scheduled = true;
        }
    }

    /** During a partition, the pod is forced, or founds an empty cluster. Both sides then serve. */
    private void startSecondClusterUnseen(SimulatedPod pod) {
        world.network.cutOff = pod;
        if (pod.ordinal == 0 && random.nextBoolean()) {
            world.note(pod, "is cut off, and loses its volume while its flags name only itself");
            replaceVolume(pod, new Volume());
            pod.replicas = 1;
        } else {
            world.note(pod, "is cut off");
            addForceFlag(pod);
        }
        world.rounds(7);
        world.network.cutOff = null;
        world.note("network", "joins both sides");
        world.rounds(6);
    }

    private void addForceFlag(SimulatedPod pod) {
        world.note(pod, "gets the force flag, whatever the others do");
        world.stop(pod);
        pod.volume.flagSeen = false;
        pod.forceFlag = true;
        pod.forcedOnPurpose = true;
    }

    private void changeMembersAtOnce() {
        SimulatedPod leader = leader().orElse(null);
        if (leader == null) {
            return;
        }
        List<Command> changes = new ArrayList<>();
        leader.volume.log.members().forEach(member -> changes.add(new Command.RemoveMember(member.id())));
        SimulatedPod spare = pods.get(MAX_REPLICAS - 1);
        if (seatOf(spare, leader).isEmpty() && replicas < MAX_REPLICAS && random.nextBoolean()) {
            Member added = new Member(world.newId(), "", List.of(spare.url.toString()), List.of(), false);
            changes.add(new Command.AddMember(added, 1));
        }
        Collections.shuffle(changes, random);
        world.note("operator", "requests at once " + changes);
        world.raft.changeAtOnce(leader, changes);
        world.round();
    }

    // Copies

    private void stopCopies() {
        for (SimulatedPod copy : copies) {
            replaceVolume(copy, new Volume());
            copy.scheduled = false;
        }
    }

    private SimulatedPod startCopyOf(SimulatedPod original) {
        SimulatedPod copy = copies.get(original.ordinal);
        copy.volume = original.volume.copy();
        copy.listedNamespace = copy.namespace;
        create(copy);
        return copy;
    }

    private static boolean hasData(SimulatedPod pod) {
        return pod.volume.log != null && pod.volume.mark != StopMark.LOST;
    }

    /** As a restore of volume snapshots into a second namespace does. */
    private void startCopies() {
        stopCopies();
        List<SimulatedPod> originals = current().stream()
                .limit(random.nextBoolean() ? 1 : replicas)
                .filter(SimulatedOperator::hasData)
                .toList();
        world.note("operator", "starts copies of " + originals);
        originals.forEach(this::startCopyOf);
    }

    /** The copy keeps the original's {@code --initial-cluster}, or gets its own and a second member. */
    private void forceCopy(SimulatedPod original) {
        if (!hasData(original) || original.volume.log.find(original.id()).isEmpty()) {
            return;
        }
        stopCopies();
        SimulatedPod copy = startCopyOf(original);
        world.note(copy, "is forced");
        copy.forceFlag = true;
        copy.forcedOnPurpose = true;
        boolean grows = random.nextBoolean();
        copy.listedNamespace = grows ? copy.namespace : original.namespace;
        world.round();
        world.require(copy.isWritable() || (copy.serves() && original.volume.log.alarmed()), copy, "cannot be forced");
        if (grows) {
            SimulatedPod joiner = copies.get((original.ordinal + 1) % MAX_REPLICAS);
            joiner.listedNamespace = joiner.namespace;
            create(joiner);
            joiner.replicas = MAX_REPLICAS;
        }
    }

    // Actions that must leave a healthy cluster alone

    private void actBesideAHealthyCluster() {
        List<SimulatedPod> members = new ArrayList<>(current());
        Collections.shuffle(members, random);
        SimulatedPod chosen = members.get(0);
        SimulatedPod leader = leader().orElseThrow();
        if (leader.volume.log.voters().size() != replicas) {
            return;
        }
        world.raft.write(leader);
        Set<Long> writes = leader.volume.writes();
        switch (random.nextInt(replicas < 3 ? 2 : 4)) {
            case 0 -> {
                startCopies();
                restartInTurn(members);
            }
            case 1 -> {
                forceCopy(chosen);
                restartInTurn(members);
            }
            case 2 -> repeatARefusedForce(chosen, members.subList(1, replicas));
            default -> abandonAForce(chosen, members.subList(1, replicas));
        }
        world.outcomes.bystanders = List.of();
        SimulatedPod survivor = leader().orElse(null);
        world.require(survivor != null && survivor.volume.writes().containsAll(writes), current(), "lost writes");
    }

    private void watch(List<SimulatedPod> bystanders, int rounds) {
        world.outcomes.bystanders = bystanders;
        world.rounds(rounds);
        world.outcomes.bystanders = List.of();
    }

    private void restartInTurn(List<SimulatedPod> members) {
        watch(members, 3);
        for (SimulatedPod pod : members) {
            world.note(pod, "restarts");
            pod.scheduled = false;
            world.stop(pod);
            watch(
                    replicas < 3
                            ? List.of()
                            : members.stream().filter(other -> other != pod).toList(),
                    1);
            pod.scheduled = true;
            watch(members, 1);
        }
    }

    /** The service manager repeats the start, also while the others are restarting. */
    private void repeatARefusedForce(SimulatedPod pod, List<SimulatedPod> others) {
        addForceFlag(pod);
        watch(others, 1);
        others.forEach(other -> other.scheduled = false);
        others.forEach(world::stop);
        world.round();
        others.forEach(other -> other.scheduled = true);
        watch(current(), 2);
    }

    /** The lost members return, so the operator stops the survivor. Later its machine boots. */
    private void abandonAForce(SimulatedPod survivor, List<SimulatedPod> others) {
        world.note(survivor, "is forced, and abandoned");
        current().forEach(pod -> pod.scheduled = pod == survivor);
        current().forEach(world::stop);
        survivor.forceFlag = true;
        survivor.forcedOnPurpose = true;
        world.round();
        world.stop(survivor);
        current().forEach(pod -> pod.scheduled = pod != survivor);
        watch(others, 2);
        create(survivor);
        watch(others, 4);
        world.require(!survivor.serves(), survivor, "began to serve beside another");
    }

    // Healing

    private void heal() {
        world.note("operator", "ends the faults");
        world.network.losesMessages = false;
        world.pods.forEach(this::publish);
        current().forEach(pod -> pod.scheduled = true);
        for (SimulatedPod pod : current()) {
            if (pod.replicas != replicas || pod.forceFlag) {
                create(pod);
            }
        }
        for (int remedies = 0; !settle(); remedies++) {
            world.require(remedies < 4 && applyRunbook(), current(), "does not heal");
        }
        world.require(neighbour.isWritable() && neighbour.volume.members().size() == 1, neighbour, "was disturbed");
    }

    private boolean settle() {
        for (int i = 0; i < ROUNDS_TO_SETTLE; i++) {
            world.round();
            SimulatedPod leader = leader().orElse(null);
            if (leader != null && current().stream().allMatch(pod -> votesUnder(pod, leader))) {
                return true;
            }
        }
        return false;
    }

    private static boolean votesUnder(SimulatedPod pod, SimulatedPod leader) {
        return pod.isWritable()
                && pod.process.leader == leader
                && pod.volume.log.find(pod.id()).filter(self -> !self.learner()).isPresent();
    }

    /** Returns false if the runbook has no step, because the members should have healed by themselves. */
    private boolean applyRunbook() {
        SimulatedPod leader = leader().orElse(null);
        if (leader != null) {
            // Only an operator may give up data, or the identity of a member that has no leader.
            List<SimulatedPod> outside = current().stream()
                    .filter(pod -> pod.volume.identity != null && pod.volume.mark != StopMark.LOST)
                    .filter(pod -> !pod.waits() && !isListedBy(leader, pod))
                    .toList();
            world.note("operator", "replaces " + outside);
            outside.forEach(pod -> replaceVolume(pod, new Volume()));
            boolean alarmed = leader.volume.log.alarmed();
            world.raft.commit(leader, leader.volume.log.alarm(false));
            return alarmed || !outside.isEmpty();
        }
        if (copyClusterKey()) {
            return true;
        }
        if (current().stream().anyMatch(this::hasQuorumOnVolumes)
                || current().stream().allMatch(pod -> pod.volume.identity == null)) {
            return false;
        }
        SimulatedPod survivor = current().stream()
                .filter(pod -> pod.volume.log != null && pod.volume.mark != StopMark.LOST)
                .max(Comparator.comparingInt(pod -> pod.volume.writes().size()))
                .orElse(null);
        world.note("operator", "recovers from quorum loss with " + survivor);
        current().stream().filter(pod -> pod != survivor).forEach(pod -> replaceVolume(pod, new Volume()));
        if (survivor != null) {
            force(survivor);
            create(survivor);
        }
        return true;
    }

    /** A member takes the key only from a peer that it lists. If all of those have lost their data, the operator must copy it. */
    private boolean copyClusterKey() {
        List<SimulatedPod> withData =
                current().stream().filter(SimulatedOperator::hasData).toList();
        for (SimulatedPod pod : withData) {
            for (SimulatedPod holder : withData) {
                if (pod.volume.key == null
                        && holder.volume.key != null
                        && isListedBy(holder, pod)
                        && withData.stream().noneMatch(peer -> peer != pod && isListedBy(pod, peer))) {
                    world.note("operator", "copies the cluster key to " + pod);
                    pod.volume.key = holder.volume.key;
                    create(pod);
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean isListedBy(SimulatedPod leader, SimulatedPod pod) {
        SimulatedLog log = pod.volume.log;
        return pod.volume.mark == StopMark.NONE
                && pod.volume.identity.clusterId() == leader.volume.identity.clusterId()
                && (log == null || log.historyId() == leader.volume.log.historyId())
                && leader.volume.log.find(pod.id()).isPresent();
    }

    private boolean hasQuorumOnVolumes(SimulatedPod pod) {
        SimulatedLog log = pod.volume.log;
        if (log == null || pod.volume.mark != StopMark.NONE) {
            return false;
        }
        long present = current().stream()
                .filter(peer ->
                        peer.volume.log != null && isListedBy(pod, peer) && peer.volume.log.index() <= log.index())
                .filter(peer -> log.voters().stream().anyMatch(voter -> voter.id() == peer.id()))
                .count();
        return present > log.voters().size() / 2 && log.voters().stream().anyMatch(voter -> voter.id() == pod.id());
    }

    // Kubernetes

    private List<SimulatedPod> current() {
        return pods.subList(0, replicas);
    }

    private Optional<SimulatedPod> leader() {
        return pods.stream()
                .filter(pod -> pod.serves() && pod.process.leader == pod)
                .findFirst();
    }

    private static Optional<Member> seatOf(SimulatedPod pod, SimulatedPod leader) {
        return leader.volume.log.members().stream().filter(pod::isAt).findFirst();
    }

    private void create(SimulatedPod pod) {
        world.stop(pod);
        pod.replicas = replicas;
        pod.forceFlag = false;
        pod.scheduled = true;
    }

    private void replaceVolume(SimulatedPod pod, Volume volume) {
        world.stop(pod);
        if (pod.volume.identity != null) {
            pod.detached.add(pod.volume);
        }
        pod.volume = volume;
        // The flag is one decision for each directory.
        pod.forcedOnPurpose = pod.forceFlag && !volume.flagSeen;
    }

    private void move(SimulatedPod pod, boolean published) {
        pod.address = ++addresses;
        if (published) {
            publish(pod);
        }
    }

    private void publish(SimulatedPod pod) {
        world.network.dns.put(pod.url.toString(), pod.address);
    }
}
