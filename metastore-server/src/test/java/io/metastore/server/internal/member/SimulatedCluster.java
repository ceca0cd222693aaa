package io.metastore.server.internal.member;

import io.metastore.api.log.History;
import io.metastore.server.config.InitialCluster;
import io.metastore.server.internal.features.backup.SnapshotMembers;
import io.metastore.server.internal.member.SimulatedPod.InitialState;
import io.metastore.server.internal.member.SimulatedPod.Volume;
import io.metastore.server.internal.net.peer.TimelineClaim;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The commands of an operator who runs a cluster on machines, in {@link SimulatedPods}. Time passes only in {@link #settle}. */
final class SimulatedCluster {
    /** Covers listening for callers, the longest pause between polls, and a join. */
    private static final int ROUNDS_TO_SETTLE = 9;

    final SimulatedPods world;
    private int addresses;

    SimulatedCluster(Random random, PlantedFault fault) {
        world = new SimulatedPods(random, fault);
        world.clientsWrite = false;
    }

    // Machines

    /** A stopped machine without data. */
    SimulatedPod machine() {
        SimulatedPod pod = new SimulatedPod("default", world.pods.size());
        world.pods.add(pod);
        connect(pod);
        return pod;
    }

    /** Gives each machine an {@code --initial-cluster} that lists them all. */
    void configure(InitialState state, List<SimulatedPod> machines) {
        for (SimulatedPod pod : machines) {
            pod.state = state;
            pod.initialMembers = urlsByName(machines);
        }
    }

    void start(SimulatedPod... machines) {
        for (SimulatedPod pod : machines) {
            world.note(pod, "starts");
            pod.scheduled = true;
        }
    }

    void stop(SimulatedPod... machines) {
        for (SimulatedPod pod : machines) {
            world.note(pod, "stops");
            pod.scheduled = false;
            pod.lastExit = null;
            world.stop(pod);
        }
    }

    void wipe(SimulatedPod... machines) {
        stop(machines);
        for (SimulatedPod pod : machines) {
            world.note(pod, "loses its disk");
            pod.detached.add(pod.volume);
            pod.volume = new Volume();
            pod.dropsInitialFlags = false; // an empty server needs them
        }
    }

    /** Stops the machine, and replaces its directory by an older copy. */
    void putBack(SimulatedPod pod, Volume copy) {
        stop(pod);
        world.note(pod, "gets an older copy");
        copy.flagSeen = pod.volume.flagSeen;
        pod.detached.add(pod.volume);
        pod.volume = copy;
    }

    /** Stops the machine, and restores the snapshot on it as a cluster of one, with a new token. */
    void restore(SimulatedPod pod, SimulatedLog snapshot, boolean keepsOldMembers) {
        wipe(pod);
        world.note(pod, "is restored");
        pod.initialMembers = urlsByName(List.of(pod));
        pod.forceFlag = false;
        Bootstrap bootstrap = Bootstrap.forNewCluster(
                new InitialCluster(pod.initialMembers, "restored-" + world.newId(), false, true), List.of(pod.url));
        History history = History.newBuilder()
                .setId(world.newId())
                .setGeneration(1)
                .setRestoredRevision(1)
                .build();
        pod.volume.identity = bootstrap.identity();
        pod.volume.log = SimulatedLog.first(history, bootstrap.founders(), snapshot.writes());
        pod.volume.historyFile = new TimelineClaim(history, true);
        pod.volume.former =
                keepsOldMembers ? new SnapshotMembers(snapshot.members()).droppedBy(bootstrap.founders()) : List.of();
        pod.volume.restored = true;
        pod.volume.served = true;
    }

    /** Stops the machine, and gives it another address and name. */
    void move(SimulatedPod pod) {
        stop(pod);
        moveTo(pod, URI.create("http://moved-" + (addresses + 1) + ".default:2380"));
    }

    /** Gives a stopped machine this peer URL. */
    void moveTo(SimulatedPod pod, URI url) {
        world.note(pod, "moves");
        pod.url = url;
        pod.alsoAdvertised = null;
        pod.dropsInitialFlags = false;
        connect(pod);
    }

    /** A stopped machine with a copy of another's directory and its flags, but its own peer URL. */
    SimulatedPod copyOf(SimulatedPod original) {
        SimulatedPod copy = machine();
        copy.volume = original.volume.copy();
        copy.state = original.state;
        copy.secret = original.secret;
        copy.initialMembers = original.initialMembers;
        return copy;
    }

    /** Restarts the machine with {@code --force-new-cluster}, which stays among its flags. */
    void force(SimulatedPod pod) {
        stop(pod);
        world.note(pod, "is forced");
        pod.forceFlag = true;
        pod.forcedOnPurpose = true;
        start(pod);
    }

    void settle() {
        world.rounds(ROUNDS_TO_SETTLE);
    }

    private void connect(SimulatedPod pod) {
        pod.address = ++addresses;
        world.network.dns.put(pod.url.toString(), pod.address);
        world.network.dns.put(pod.listenUrl().toString(), pod.address);
    }

    private static Map<String, List<URI>> urlsByName(List<SimulatedPod> machines) {
        Map<String, List<URI>> urls = new LinkedHashMap<>();
        machines.forEach(pod -> urls.put(pod.name(), List.of(pod.url)));
        return urls;
    }

    // etcdctl

    Optional<SimulatedPod> leader() {
        return world.pods.stream()
                .filter(pod -> pod.serves() && pod.process.leader == pod)
                .findFirst();
    }

    private SimulatedPod requireLeader() {
        world.require(leader().isPresent(), "the cluster", "has no leader");
        return leader().get();
    }

    void put() {
        world.raft.write(requireLeader());
    }

    void memberUpdate(SimulatedPod pod) {
        SimulatedPod leader = requireLeader();
        world.note(pod, "is updated");
        Member member = leader.volume.log.find(pod.id()).orElseThrow();
        world.raft.commit(leader, leader.volume.log.put(member.withPeerUrls(List.of(pod.url.toString()))));
    }

    /** Removes the stopped member at the machine's peer URL, or else that of its data. */
    void memberRemove(SimulatedPod pod) {
        world.rounds(1);
        SimulatedPod leader = requireLeader();
        world.note(pod, "is removed");
        long id = leader.volume.log.members().stream()
                .filter(pod::isAt)
                .findFirst()
                .map(Member::id)
                .orElseGet(pod::id);
        world.require(world.raft.remove(leader, id), pod, "cannot be removed");
    }

    /** Adds a learner, and gives its machine the flags that etcdctl prints. */
    void memberAdd(SimulatedPod pod) {
        SimulatedPod leader = requireLeader();
        world.note(pod, "is added");
        world.raft.add(leader, List.of(pod.url.toString()));
        List<SimulatedPod> members = new ArrayList<>(world.pods);
        members.removeIf(machine -> leader.volume.log.members().stream().noneMatch(machine::isAt));
        pod.initialMembers = urlsByName(members);
        pod.state = leader.state == InitialState.AUTO ? InitialState.AUTO : InitialState.EXISTING;
        pod.dropsInitialFlags = false;
        pod.forceFlag = false;
    }

    // Logs

    /** The reason why the server waits before it runs as a member; otherwise empty. */
    static String waitOf(SimulatedPod pod) {
        return pod.process == null || pod.process.poll == null ? "" : pod.process.poll.reason();
    }

    /** The reason of its latest exit, unless it has run since; otherwise empty. */
    static String exitOf(SimulatedPod pod) {
        return pod.lastExit == null ? "" : pod.lastExit.reason();
    }

    String trace() {
        return world.trace.stream().map(Supplier::get).collect(Collectors.joining("\n"));
    }
}
