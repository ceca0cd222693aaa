package io.metastore.server.process.faults;

import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.DefragmentRequest;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.Member;
import io.metastore.api.rpc.MemberAddRequest;
import io.metastore.api.rpc.MemberListRequest;
import io.metastore.api.rpc.MemberRemoveRequest;
import io.metastore.api.rpc.MoveLeaderRequest;
import io.metastore.api.rpc.SnapshotRequest;
import io.metastore.api.rpc.StatusRequest;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FreePorts;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.failpoints.Failpoint;
import io.metastore.server.process.failpoints.Occasion;
import io.metastore.server.process.failpoints.Trap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Drives a member to a failpoint and blocks it there while its other threads continue. */
final class FailpointFaults {

    /** An attempt can miss the failpoint if the leader changes or a snapshot is sent instead of entries. */
    private static final int ATTEMPTS = 8;

    private static final Duration REACH_BOUND = Duration.ofSeconds(15);
    private static final int ANSWER_SECONDS = 5;

    private final Scene scene;
    private final PeerNetwork network;
    private final DamageFaults damage;
    private final List<Trap> traps;

    FailpointFaults(Scene scene, PeerNetwork network, DamageFaults damage, List<Trap> traps) {
        this.scene = scene;
        this.network = network;
        this.damage = damage;
        this.traps = traps;
    }

    /** Returns the member that is blocked at the step's failpoint and must now be crashed. */
    int hold(FaultStep step) {
        Failpoint failpoint = step.failpoint().orElseThrow();
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            int leader = scene.load().leadership().await();
            int follower = (leader + 1 + step.which()) % scene.everyone().size();
            int victim = bringAbout(step, failpoint, leader, follower);
            Trap trap = traps.get(victim);
            if (comesBy(trap)) {
                LockSupport.parkNanos(step.delay().toNanos());
                return victim;
            }
            trap.disarm();
            System.out.printf("%s: member %d has not come by%n", step, victim);
            scene.awaitAllServe(step);
            tidyUp(step);
        }
        throw new AssertionError("%s had no effect: not reached in %d attempts".formatted(step, ATTEMPTS));
    }

    /**
     * The timeout starts once all members serve, because startup and a snapshot download can exceed it on a busy
     * machine.
     */
    private boolean comesBy(Trap trap) {
        BooleanSupplier allServe = scene.allServeFromNow();
        Eventually.holds(Scene.WORK_BOUND, () -> trap.isReached() || allServe.getAsBoolean());
        return Eventually.holds(REACH_BOUND, trap::isReached);
    }

    /** Undoes the step's setup once all members serve again. */
    void tidyUp(FaultStep step) {
        if (step.failpoint().orElseThrow().occasion() != Occasion.ADDS_MEMBER) {
            return;
        }
        Eventually.await(Scene.WORK_BOUND, () -> step + ": the learner is removed", () -> {
            List<Member> learners = learners(0);
            for (Member learner : learners) {
                cluster(0)
                        .memberRemove(MemberRemoveRequest.newBuilder()
                                .setID(learner.getID())
                                .build());
            }
            return learners.isEmpty();
        });
    }

    /** Triggers the failpoint's situation and returns the member whose trap is armed. */
    private int bringAbout(FaultStep step, Failpoint failpoint, int leader, int follower) {
        int either = step.reset() ? leader : follower;
        return switch (failpoint.occasion()) {
            case SERVES -> stallOnce(step, failpoint, either);
            case LEADS -> stallOnce(step, failpoint, leader);
            case RESTARTS -> {
                scene.kill(Set.of(either));
                scene.last(step, Set.of(either));
                yield armed(failpoint, either, scene.member(either)::launch);
            }
            case JOINS -> {
                scene.kill(Set.of(follower));
                damage.removeAndAdd(step, follower);
                yield armed(failpoint, follower, scene.member(follower)::launch);
            }
            case GETS_SNAPSHOT -> {
                leaveBehind(step, follower, leader);
                yield armed(failpoint, follower, scene.member(follower)::launch);
            }
            case SENDS_SNAPSHOT -> {
                leaveBehind(step, follower, leader);
                yield armed(failpoint, leader, scene.member(follower)::launch);
            }
            case TAKES_THE_LEAD -> armed(failpoint, follower, () -> moveLead(leader, follower));
            case HANDS_OVER -> armed(failpoint, leader, () -> moveLead(leader, follower));
            case WAS_DEPOSED -> armed(failpoint, leader, () -> depose(step, leader));
            case ADDS_MEMBER -> armed(failpoint, leader, () -> addLearner(step, leader));
            case SENDS_BACKUP -> armed(failpoint, either, () -> requestBackup(either));
            case DEFRAGMENTS -> armed(failpoint, either, () -> requestDefragment(either));
        };
    }

    private int armed(Failpoint failpoint, int victim, Runnable cause) {
        traps.get(victim).arm(failpoint);
        cause.run();
        return victim;
    }

    /** At a failpoint that the load reaches constantly, first delays a thread and releases it, to provoke races. */
    private int stallOnce(FaultStep step, Failpoint failpoint, int victim) {
        Trap trap = traps.get(victim);
        trap.arm(failpoint);
        if (Eventually.holds(REACH_BOUND, trap::isReached)) {
            LockSupport.parkNanos(step.delay().toNanos());
            trap.disarm();
            scene.awaitAllServe(step);
            trap.arm(failpoint);
        }
        return victim;
    }

    /**
     * Three snapshots suffice: each truncates the log up to the previous one, and the first may already be in progress.
     */
    private void leaveBehind(FaultStep step, int follower, int leader) {
        scene.kill(Set.of(follower));
        ProcessMember ahead = scene.member(leader);
        int before = ahead.snapshotsTaken();
        Eventually.await(
                Scene.WORK_BOUND,
                () -> step + ": snapshots of member " + leader,
                () -> ahead.snapshotsTaken() >= before + 3);
    }

    private void depose(FaultStep step, int leader) {
        List<Link> both = new ArrayList<>(network.outOf(leader));
        both.addAll(network.into(leader));
        network.set(both, Link.State.CUT, Duration.ZERO);
        scene.awaitOtherLeader(step, leader);
        network.heal();
    }

    private void moveLead(int from, int to) {
        try {
            long id = MaintenanceGrpc.newBlockingStub(channel(to))
                    .withDeadlineAfter(ANSWER_SECONDS, TimeUnit.SECONDS)
                    .status(StatusRequest.getDefaultInstance())
                    .getHeader()
                    .getMemberId();
            var unused = MaintenanceGrpc.newFutureStub(channel(from))
                    .withDeadlineAfter(ANSWER_SECONDS, TimeUnit.SECONDS)
                    .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(id).build());
        } catch (StatusRuntimeException noAnswer) {
            // The failpoint is then not reached, and the caller retries.
        }
    }

    /**
     * Adds a learner that never starts. The request is rejected until the members have been connected for some seconds.
     */
    private void addLearner(FaultStep step, int leader) {
        MemberAddRequest request = MemberAddRequest.newBuilder()
                .addPeerURLs("http://127.0.0.1:" + FreePorts.next())
                .setIsLearner(true)
                .build();
        Eventually.await(
                Scene.WORK_BOUND,
                () -> step + ": a learner is added",
                () -> traps.get(leader).isReached()
                        || !learners(leader).isEmpty()
                        || cluster(leader).memberAdd(request).hasMember());
    }

    private void requestBackup(int member) {
        var unused = MaintenanceGrpc.newBlockingStub(channel(member))
                .withDeadlineAfter(ANSWER_SECONDS, TimeUnit.SECONDS)
                .snapshot(SnapshotRequest.getDefaultInstance());
    }

    private void requestDefragment(int member) {
        var unused = MaintenanceGrpc.newFutureStub(channel(member))
                .withDeadlineAfter(ANSWER_SECONDS, TimeUnit.SECONDS)
                .defragment(DefragmentRequest.getDefaultInstance());
    }

    private List<Member> learners(int via) {
        return cluster(via)
                .memberList(MemberListRequest.newBuilder().setLinearizable(true).build())
                .getMembersList()
                .stream()
                .filter(Member::getIsLearner)
                .toList();
    }

    private ClusterGrpc.ClusterBlockingStub cluster(int member) {
        return ClusterGrpc.newBlockingStub(channel(member)).withDeadlineAfter(ANSWER_SECONDS, TimeUnit.SECONDS);
    }

    private Channel channel(int member) {
        return scene.load().channel(member);
    }
}
