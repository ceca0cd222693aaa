package io.metastore.server.process.faults;

import io.metastore.server.process.ProcessCluster;
import io.metastore.server.process.Program;
import io.metastore.server.process.history.Violation;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Injects each scheduled fault, verifies its effect, heals it and checks that the cluster serves again. */
final class Nemesis {

    private final FaultContext context;
    private final PeerNetwork network;
    private final KillFaults kills;
    private final NetworkFaults links;
    private final CombinedFaults combined;
    private final DiskFaults disks;
    private final ProcessFaults processes;
    private final OfflineCorruptionFaults offlineCorruption;
    private final FailpointFaults failpoints;
    private final LiveCorruptionFaults liveCorruption;
    private final ValueFileFaults valueFiles;
    private final RestartFaults restarts;
    private final MaintenanceFaults maintenance;
    private final LeaderChangeFaults leaderChanges;
    private final Program program;
    private final Path directory;

    /** The program and the directory are for faults that start a separate cluster. */
    Nemesis(FaultContext context, PeerNetwork network, MemberMachines machines, Program program, Path directory) {
        this.context = context;
        this.network = network;
        this.kills = new KillFaults(context);
        this.links = new NetworkFaults(context, network);
        this.combined = new CombinedFaults(context, kills, links, network);
        this.disks = new DiskFaults(context, machines.disks());
        this.processes = new ProcessFaults(context, machines.preloads());
        this.offlineCorruption = new OfflineCorruptionFaults(context);
        this.failpoints = new FailpointFaults(context, network, offlineCorruption, machines.traps());
        this.liveCorruption = new LiveCorruptionFaults(context, offlineCorruption);
        this.valueFiles = new ValueFileFaults(context);
        this.restarts = new RestartFaults(context);
        this.maintenance = new MaintenanceFaults(context, offlineCorruption);
        this.leaderChanges = new LeaderChangeFaults(context, network, maintenance);
        this.program = program;
        this.directory = directory;
    }

    /** Returns the violations that are visible only during or just after a fault. */
    List<Violation> violations() {
        return context.violations();
    }

    /** See {@link KillFaults#killed}. */
    int killed() {
        return kills.killed();
    }

    /** See {@link MaintenanceFaults#holdLeader}. */
    void holdLeader() {
        maintenance.holdLeader();
    }

    /** Injects and heals one fault. Returns the evidence that it took effect. */
    String run(FaultStep step) {
        try {
            String effect = inject(step);
            context.errors().recover();
            return effect;
        } catch (IOException failure) {
            throw new UncheckedIOException(step.toString(), failure);
        }
    }

    private String inject(FaultStep step) throws IOException {
        int leader = context.load().leadership().await();
        int follower = (leader + 1 + step.which()) % context.voters().size();
        int either = step.reset() ? leader : follower;
        context.errors().begin(step, hitBy(step, leader, follower));
        context.errors().wakeClients();
        return switch (step.kind()) {
            case KILL_LEADER -> kills.kill(step, minority(leader), leader);
            case KILL_FOLLOWER -> kills.kill(step, minority(follower), leader);
            case KILL_ALL -> kills.kill(step, context.voters(), leader);
            case PAUSE_LEADER -> kills.pause(step, leader, leader);
            case PAUSE_FOLLOWER -> kills.pause(step, follower, leader);
            case HICCUP -> leaderChanges.hiccup(step, leader);
            case LEADER_ELECTED_AGAIN -> leaderChanges.electAgain(step, leader, follower);
            case LATE_FORWARDS -> leaderChanges.delayForwards(step, leader, follower);
            case CALLERS_LEAVE -> new AbandonedWrites(context, network, links).run(step, follower);
            case LEADER_ALONE -> isolateEach(step, minority(leader), leader);
            case FOLLOWER_ALONE -> isolateEach(step, minority(follower), leader);
            case ALL_ALONE -> isolateEach(step, context.voters(), leader);
            case LEADER_IN_MINORITY -> isolateGroup(step, minority(leader), leader);
            case FOLLOWERS_IN_MINORITY -> isolateGroup(step, minority(follower), leader);
            case BRIDGE -> links.overlap(step, network.between(minority(leader), minority(leader + 3)));
            case RING ->
                links.overlap(step, network.acrossTheRing(context.voters().size()));
            case LEADER_NOT_HEARD -> links.partition(step, network.outOf(leader), leader);
            case LEADER_HEARS_NOTHING -> links.partition(step, network.into(leader), leader);
            case LEADER_NOT_CALLED -> links.blockInbound(step, leader);
            case LEADER_SEEMS_DEAD -> links.simulateExit(step, leader);
            case FOLLOWER_NOT_HEARD -> links.partition(step, network.outOf(follower), follower);
            case FOLLOWER_HEARS_NOTHING -> links.partition(step, network.into(follower), follower);
            case LEADER_AND_FOLLOWER_APART ->
                links.partition(step, network.between(Set.of(leader), Set.of(follower)), follower);
            case CLIENTS_CUT -> links.cutClients(step, step.which() == 0 ? leader : follower);
            case SLOW_LEADER -> links.slow(step, network.around(Set.of(leader)));
            case SLOW_NETWORK -> links.slow(step, network.all());
            case KILL_AGAIN_AT_START -> combined.killAgainAtStart(step, either);
            case KILL_NEXT_LEADER_TOO -> combined.killNextLeaderToo(step, leader);
            case KILL_LEADER_ON_SLOW_NETWORK -> combined.killLeaderOnSlowNetwork(step, leader);
            case KILL_LEADER_WHILE_FOLLOWER_LAGS -> combined.killLeaderWhileFollowerLags(step, leader, follower);
            case POWER_CUT_LEADER -> disks.cutPower(step, minority(leader), leader);
            case POWER_CUT_FOLLOWER -> disks.cutPower(step, minority(follower), leader);
            case POWER_CUT_ALL -> disks.cutPower(step, context.voters(), leader);
            case DISK_FAILS -> disks.fail(step, either);
            case DISK_NEARLY_FULL, DISK_FULL -> disks.fill(step, either);
            case LOG_SYNC_FAILS -> processes.failSync(step, either, "/raft/log/");
            case STATE_SYNC_FAILS -> processes.failSync(step, either, "/state/");
            case CLOCK_OF_ONE_JUMPS -> processes.jump(step, either);
            case CLOCKS_JUMP_APART -> processes.jumpApart(step, leader);
            case LOG_BIT_FLIPS -> offlineCorruption.flipInLog(step, either);
            case STATE_BITS_FLIP -> offlineCorruption.flipInState(step, either);
            case LIVE_LOG_CORRUPTION -> liveCorruption.corruptLog(step, leader, follower);
            case LIVE_SNAPSHOT_CORRUPTION -> liveCorruption.corruptSnapshot(step, leader, follower);
            case LIVE_SST_CORRUPTION -> liveCorruption.corruptTables(step, either);
            case LIVE_BLOB_CORRUPTION ->
                onSeparateCluster(step, 1, separate -> valueFiles.corruptBlobs(step, separate.member(0)));
            case LIVE_SPILL_CORRUPTION ->
                onSeparateCluster(step, 1, separate -> valueFiles.corruptSpillFile(step, separate.member(0)));
            case OLDER_LOG -> restarts.olderLog(step, either);
            case OLDER_DIRECTORY -> restarts.olderDirectory(step, either, minority(either + 1));
            case FOREIGN_LOCALE -> restarts.foreignLocale(step, leader);
            case UNREACHABLE_NOTIFY_SOCKET -> restarts.unreachableNotifySocket(step, either);
            case TRANSFER_LEADERSHIP -> maintenance.transferLeadership(step, follower);
            case ROLLING_RESTART -> maintenance.restartEach(step);
            case REPLACE_MEMBER -> maintenance.replace(step, either);
            case INSTALL_SNAPSHOT -> maintenance.installSnapshot(step, leader, follower);
            case KILL_LEARNER -> kills.killLearner(step);
            case KILL_IDLE_LEARNER -> onSeparateCluster(step, 1, IdleClusterFaults::killLearnerOfSoleVoter);
            case MISSED_PROMOTION -> onSeparateCluster(step, 3, IdleClusterFaults::missPromotion);
            case KILL_AT_FAILPOINT, POWER_CUT_AT_FAILPOINT -> crashAtFailpoint(step, leader);
        };
    }

    /** Returns the members whose calls may fail. The others keep a quorum and a working link to each leader. */
    private Set<Integer> hitBy(FaultStep step, int leader, int follower) {
        return switch (step.kind()) {
            case HICCUP, TRANSFER_LEADERSHIP, LEADER_ELECTED_AGAIN, KILL_LEARNER -> Set.of();
            case ROLLING_RESTART -> Set.of(); // each restart begins an outage of its own
            case KILL_LEADER, LEADER_ALONE, LEADER_IN_MINORITY, POWER_CUT_LEADER -> minority(leader);
            case KILL_FOLLOWER, FOLLOWER_ALONE, FOLLOWERS_IN_MINORITY, POWER_CUT_FOLLOWER -> minority(follower);
            case PAUSE_LEADER, LEADER_SEEMS_DEAD -> Set.of(leader);
            case PAUSE_FOLLOWER, LATE_FORWARDS, CALLERS_LEAVE -> Set.of(follower);
            default -> context.voters();
        };
    }

    private interface Scenario {
        String run(ProcessCluster cluster) throws IOException;
    }

    /** The round's clients are suspended meanwhile, to leave the CPU to the new cluster. */
    private String onSeparateCluster(FaultStep step, int size, Scenario scenario) throws IOException {
        Path separate = Files.createTempDirectory(directory, step.kind() + "-");
        context.load().pace().suspend();
        try (ProcessCluster cluster = new ProcessCluster(program, separate, size)) {
            return scenario.run(cluster.start());
        } finally {
            context.load().pace().resume();
        }
    }

    private String isolateEach(FaultStep step, Set<Integer> victims, int leader) {
        return links.cutOff(step, victims, network.around(victims), leader);
    }

    private String isolateGroup(FaultStep step, Set<Integer> victims, int leader) {
        return links.cutOff(step, victims, network.between(victims, context.votersExcept(victims)), leader);
    }

    private String crashAtFailpoint(FaultStep step, int leader) {
        int victim = failpoints.hold(step);
        String effect = step.kind() == FaultKind.KILL_AT_FAILPOINT
                ? kills.kill(step, Set.of(victim), leader)
                : disks.cutPower(step, Set.of(victim), leader);
        failpoints.cleanUp(step);
        return "member %d blocked at %s, %s".formatted(victim, step.failpoint().orElseThrow(), effect);
    }

    /** Returns a largest minority that includes the given member. */
    private Set<Integer> minority(int first) {
        int size = context.voters().size();
        return IntStream.range(0, (size - 1) / 2)
                .mapToObj(i -> (first + i) % size)
                .collect(Collectors.toSet());
    }
}
