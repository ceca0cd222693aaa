package io.metastore.server.process.faults;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.DefragmentRequest;
import io.metastore.api.rpc.HashKVRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.Member;
import io.metastore.api.rpc.MemberListRequest;
import io.metastore.api.rpc.MemberRemoveRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FileTrees;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Requests;
import io.metastore.server.process.history.Violation.Rule;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Flips bits in a stopped member's files. The member must report the corruption and refuse to start, or exit as soon as
 * it reads the bits. It is then replaced as an operator would: removed, wiped, added and started.
 */
final class OfflineCorruptionFaults {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int DEADLINE_SECONDS = 5;
    private static final String READY = "ready to serve client requests";
    /** Logged only when a newer snapshot with valid checksums has replaced all state files. */
    private static final String STATE_REPLACED = "snapshot loaded";

    private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

    private final FaultContext context;

    OfflineCorruptionFaults(FaultContext context) {
        this.context = context;
    }

    String flipInLog(FaultStep step, int victim) {
        Path log = context.member(victim).dataDir().resolve("member/raft/log");
        long[] applied = new long[1];
        Eventually.await(FaultContext.WORK_TIMEOUT, () -> step + ": synced and committed entries in " + log, () -> {
            applied[0] = context.appliedIndex(victim);
            return !LogBits.of(log, applied[0]).isEmpty();
        });
        context.kill(Set.of(victim));
        List<BitFlips.Range> frames = LogBits.of(log, applied[0]);
        FaultContext.require(!frames.isEmpty(), step, "no synced and committed entry in " + log);
        BitFlips flips = LogBits.choose(frames, step.random());
        flips.apply();
        return flips + ", " + checkDetectionAndReplace(step, victim, "(?s).*raft log is damaged: .*", logged -> false);
    }

    String flipInState(FaultStep step, int victim) {
        Path state = context.member(victim).dataDir().resolve("member/state");
        Eventually.await(
                FaultContext.WORK_TIMEOUT,
                () -> step + ": tables in " + state,
                () -> !StateBits.tables(state).isEmpty());
        context.kill(Set.of(victim));
        BitFlips flips = StateBits.choose(state, step.random());
        flips.apply();
        return flips + ", "
                + checkDetectionAndReplace(
                        step,
                        victim,
                        "(?s).*(Corruption|checksum mismatch|MANIFEST-[0-9]+ is damaged).*",
                        logged -> logged.contains(STATE_REPLACED));
    }

    /** @param isRepaired whether the member's output shows that the corrupt data no longer exists */
    private String checkDetectionAndReplace(
            FaultStep step, int victim, String errorPattern, Predicate<String> isRepaired) {
        ProcessMember member = context.member(victim);
        member.launch();
        Eventually.await(
                TIMEOUT,
                () -> step + ": member " + victim + " becomes ready or exits",
                () -> !member.isAlive() || member.logOfThisStart().contains(READY));
        String effect = "refused to start";
        if (member.isAlive()) {
            effect = "served until it read the corrupt data";
            Eventually.holds(FaultContext.EFFECT_TIMEOUT, () -> {
                if (member.isAlive()) {
                    readEverything(context.load().channel(victim));
                }
                return !member.isAlive() || isRepaired.test(member.logOfThisStart());
            });
        }
        if (member.isAlive()) {
            if (isRepaired.test(member.logOfThisStart())) {
                effect = "installed the leader's snapshot before it read the corrupt data";
            } else {
                context.violated(
                        Rule.CORRUPTION_IS_REPORTED,
                        "%s: member %d serves from corrupt files:%n%s".formatted(step, victim, member.logTail()));
            }
            context.kill(Set.of(victim));
        } else {
            if (member.exitCode() == 0 || !member.logOfThisStart().matches(errorPattern)) {
                context.violated(
                        Rule.CORRUPTION_IS_REPORTED,
                        "%s: member %d exited with code %d and logged no cause:%n%s"
                                .formatted(step, victim, member.exitCode(), member.logTail()));
            }
        }
        effect += ", exit code " + member.exitCode();
        context.sustain(step, Set.of(victim));
        long began = System.nanoTime();
        removeAndAdd(step, victim);
        context.restart(step, Set.of(victim));
        return "%s, replaced in %d ms".formatted(effect, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began));
    }

    /** Reads everything that a client can. Any request may hit the corruption and fail. */
    static void readEverything(Channel channel) {
        List<Runnable> requests = List.of(
                () -> KVGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
                        .range(RangeRequest.newBuilder()
                                .setKey(ALL)
                                .setRangeEnd(ALL)
                                .setSerializable(true)
                                .build()),
                () -> MaintenanceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
                        .hashKV(HashKVRequest.getDefaultInstance()),
                () -> MaintenanceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
                        .defragment(DefragmentRequest.getDefaultInstance()));
        for (Runnable request : requests) {
            try {
                request.run();
            } catch (StatusRuntimeException failed) {
                // Expected: the caller waits for the member to exit.
            }
        }
    }

    /** Removes and re-adds a stopped member, which joins as a new member at its next start. */
    void removeAndAdd(FaultStep step, int victim) {
        ProcessMember member = context.member(victim);
        Set<Integer> peers = context.votersExcept(Set.of(victim));
        // A request without a response may have been applied, so each attempt reads the member list first.
        long[] removed = new long[1];
        Eventually.await(TIMEOUT, () -> step + ": member " + victim + " is removed and added", () -> {
            int peer = peers.stream()
                    .filter(each -> context.load().responds(each, false))
                    .findFirst()
                    .orElseThrow();
            ClusterGrpc.ClusterBlockingStub cluster = ClusterGrpc.newBlockingStub(
                            context.load().channel(peer))
                    .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
            List<Member> matching =
                    cluster
                            .memberList(MemberListRequest.newBuilder()
                                    .setLinearizable(true)
                                    .build())
                            .getMembersList()
                            .stream()
                            .filter(each -> each.getPeerURLsList().contains(member.peerUrl()))
                            .toList();
            if (matching.isEmpty()) {
                cluster.memberAdd(Requests.addMember(member.peerUrl(), false));
                return false;
            }
            long id = matching.get(0).getID();
            if (removed[0] == 0) {
                removed[0] = id;
            }
            if (id == removed[0]) {
                cluster.memberRemove(MemberRemoveRequest.newBuilder().setID(id).build());
                return false;
            }
            return true;
        });
        FileTrees.delete(member.dataDir().resolve("member"));
        member.joiningAgain();
    }
}
