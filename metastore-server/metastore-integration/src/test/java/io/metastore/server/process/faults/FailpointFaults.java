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
import io.metastore.server.process.Requests;
import io.metastore.server.process.failpoints.Failpoint;
import io.metastore.server.process.failpoints.Trap;
import io.metastore.server.process.failpoints.Trigger;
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

    private static final Duration REACH_TIMEOUT = Duration.ofSeconds(15);
    private static final int DEADLINE_SECONDS = 5;

    private final FaultContext context;
    private final PeerNetwork network;
    private final OfflineCorruptionFaults offlineCorruption;
    private final List<Trap> traps;

    FailpointFaults(
            FaultContext context, PeerNetwork network, OfflineCorruptionFaults offlineCorruption, List<Trap> traps) {
        this.context = context;
        this.network = network;
        this.offlineCorruption = offlineCorruption;
        this.traps = traps;
    }

    /** Returns the member that is blocked at the step's failpoint and must now be crashed. */
    int hold(FaultStep step) {
        Failpoint failpoint = step.failpoint().orElseThrow();
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            int leader = context.load().leadership().await();
            int follower = (leader + 1 + step.which()) % context.voters().size();
            int victim = driveTo(step, failpoint, leader, follower);
            Trap trap = traps.get(victim);
            if (awaitReached(trap)) {
                LockSupport.parkNanos(step.delay().toNanos());
                return victim;
            }
            trap.disarm();
            System.out.printf("%s: member %d did not reach the failpoint%n", step, victim);
            context.awaitAllServe(step);
            cleanUp(step);
        }
        throw new AssertionError("%s had no effect: not reached in %d attempts".formatted(step, ATTEMPTS));
    }

    /**
     * The timeout starts once all members serve, because startup and a snapshot download can exceed it on a busy
     * machine.
     */
    private boolean awaitReached(Trap trap) {
        BooleanSupplier allServe = context.load().allServeFromNow();
        Eventually.holds(FaultContext.WORK_TIMEOUT, () -> trap.isReached() || allServe.getAsBoolean());
        return Eventually.holds(REACH_TIMEOUT, trap::isReached);
    }

    /** Undoes the step's setup once all members serve again. */
    void cleanUp(FaultStep step) {
        if (step.failpoint().orElseThrow().trigger() != Trigger.ADDS_MEMBER) {
            return;
        }
        Eventually.await(FaultContext.WORK_TIMEOUT, () -> step + ": the learner is removed", () -> {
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
    private int driveTo(FaultStep step, Failpoint failpoint, int leader, int follower) {
        int either = step.reset() ? leader : follower;
        return switch (failpoint.trigger()) {
            case SERVES -> stallOnce(step, failpoint, either);
            case LEADS -> stallOnce(step, failpoint, leader);
            case RESTARTS -> {
                context.kill(Set.of(either));
                context.sustain(step, Set.of(either));
                yield armAndRun(failpoint, either, context.member(either)::launch);
            }
            case JOINS -> {
                context.kill(Set.of(follower));
                offlineCorruption.removeAndAdd(step, follower);
                yield armAndRun(failpoint, follower, context.member(follower)::launch);
            }
            case GETS_SNAPSHOT -> {
                makeFollowerNeedSnapshot(step, follower, leader);
                yield armAndRun(failpoint, follower, context.member(follower)::launch);
            }
            case SENDS_SNAPSHOT -> {
                makeFollowerNeedSnapshot(step, follower, leader);
                yield armAndRun(failpoint, leader, context.member(follower)::launch);
            }
            case BECOMES_LEADER -> armAndRun(failpoint, follower, () -> transferLeadership(leader, follower));
            case TRANSFERS_LEADERSHIP -> armAndRun(failpoint, leader, () -> transferLeadership(leader, follower));
            case WAS_DEPOSED -> armAndRun(failpoint, leader, () -> depose(step, leader));
            case ADDS_MEMBER -> armAndRun(failpoint, leader, () -> addLearner(step, leader));
            case SENDS_BACKUP -> armAndRun(failpoint, either, () -> requestBackup(either));
            case DEFRAGMENTS -> armAndRun(failpoint, either, () -> requestDefragment(either));
        };
    }

    private int armAndRun(Failpoint failpoint, int victim, Runnable cause) {
        traps.get(victim).arm(failpoint);
        cause.run();
        return victim;
    }

    /** At a failpoint that the load reaches constantly, first delays a thread and releases it, to provoke races. */
    private int stallOnce(FaultStep step, Failpoint failpoint, int victim) {
        Trap trap = traps.get(victim);
        trap.arm(failpoint);
        if (Eventually.holds(REACH_TIMEOUT, trap::isReached)) {
            LockSupport.parkNanos(step.delay().toNanos());
            trap.disarm();
            context.awaitAllServe(step);
            trap.arm(failpoint);
        }
        return victim;
    }

    /**
     * Three snapshots suffice: each truncates the log up to the previous one, and the first may already be in progress.
     */
    private void makeFollowerNeedSnapshot(FaultStep step, int follower, int leader) {
        context.kill(Set.of(follower));
        ProcessMember ahead = context.member(leader);
        int before = ahead.snapshotsTaken();
        Eventually.await(
                FaultContext.WORK_TIMEOUT,
                () -> step + ": snapshots of member " + leader,
                () -> ahead.snapshotsTaken() >= before + 3);
    }

    private void depose(FaultStep step, int leader) {
        List<Link> both = new ArrayList<>(network.outOf(leader));
        both.addAll(network.into(leader));
        network.set(both, Link.State.CUT, Duration.ZERO);
        context.awaitOtherLeader(step, leader);
        network.heal();
    }

    private void transferLeadership(int from, int to) {
        try {
            long id = MaintenanceGrpc.newBlockingStub(channel(to))
                    .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
                    .status(StatusRequest.getDefaultInstance())
                    .getHeader()
                    .getMemberId();
            var unused = MaintenanceGrpc.newFutureStub(channel(from))
                    .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
                    .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(id).build());
        } catch (StatusRuntimeException noResponse) {
            // The failpoint is then not reached, and the caller retries.
        }
    }

    /**
     * Adds a learner that never starts. The request is rejected until the members have been connected for some seconds.
     */
    private void addLearner(FaultStep step, int leader) {
        MemberAddRequest request = Requests.addMember("http://127.0.0.1:" + FreePorts.next(), true);
        Eventually.await(
                FaultContext.WORK_TIMEOUT,
                () -> step + ": a learner is added",
                () -> traps.get(leader).isReached()
                        || !learners(leader).isEmpty()
                        || cluster(leader).memberAdd(request).hasMember());
    }

    private void requestBackup(int member) {
        var unused = MaintenanceGrpc.newBlockingStub(channel(member))
                .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
                .snapshot(SnapshotRequest.getDefaultInstance());
    }

    private void requestDefragment(int member) {
        var unused = MaintenanceGrpc.newFutureStub(channel(member))
                .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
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
        return ClusterGrpc.newBlockingStub(channel(member)).withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
    }

    private Channel channel(int member) {
        return context.load().channel(member);
    }
}
