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
import io.metastore.api.rpc.MemberAddRequest;
import io.metastore.api.rpc.MemberListRequest;
import io.metastore.api.rpc.MemberRemoveRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FileTrees;
import io.metastore.server.process.ProcessMember;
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
final class DamageFaults {

    private static final Duration BOUND = Duration.ofSeconds(60);
    private static final int ANSWER_SECONDS = 5;
    private static final String READY = "ready to serve client requests";
    /** Logged only when a newer snapshot with valid checksums has replaced all state files. */
    private static final String STATE_REPLACED = "snapshot loaded";

    private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

    private final Scene scene;

    DamageFaults(Scene scene) {
        this.scene = scene;
    }

    String flipInLog(FaultStep step, int victim) {
        Path log = scene.member(victim).dataDir().resolve("member/raft/log");
        long[] applied = new long[1];
        Eventually.await(Scene.WORK_BOUND, () -> step + ": synced and committed entries in " + log, () -> {
            applied[0] = scene.appliedIndex(victim);
            return !LogBits.of(log, applied[0]).isEmpty();
        });
        scene.kill(Set.of(victim));
        List<BitFlips.Range> frames = LogBits.of(log, applied[0]);
        Scene.require(!frames.isEmpty(), step, "no synced and committed entry in " + log);
        BitFlips flips = LogBits.choose(frames, step.random());
        flips.inflict();
        return flips + ", " + noticedAndReplaced(step, victim, "(?s).*raft log is damaged: .*", logged -> false);
    }

    String flipInState(FaultStep step, int victim) {
        Path state = scene.member(victim).dataDir().resolve("member/state");
        Eventually.await(Scene.WORK_BOUND, () -> step + ": tables in " + state, () -> !StateBits.tables(state)
                .isEmpty());
        scene.kill(Set.of(victim));
        BitFlips flips = StateBits.choose(state, step.random());
        flips.inflict();
        return flips + ", "
                + noticedAndReplaced(
                        step,
                        victim,
                        "(?s).*(Corruption|checksum mismatch|MANIFEST-[0-9]+ is damaged).*",
                        logged -> logged.contains(STATE_REPLACED));
    }

    /** @param isGone whether the member's output shows that the corrupt data no longer exists */
    private String noticedAndReplaced(FaultStep step, int victim, String complaint, Predicate<String> isGone) {
        ProcessMember member = scene.member(victim);
        member.launch();
        Eventually.await(
                BOUND,
                () -> step + ": member " + victim + " neither serves nor ends",
                () -> !member.isAlive() || member.logOfThisStart().contains(READY));
        String effect = "refused to start";
        if (member.isAlive()) {
            effect = "served until it met them";
            Eventually.holds(Scene.EFFECT_BOUND, () -> {
                if (member.isAlive()) {
                    readEverything(scene.load().channel(victim));
                }
                return !member.isAlive() || isGone.test(member.logOfThisStart());
            });
        }
        if (member.isAlive()) {
            if (isGone.test(member.logOfThisStart())) {
                effect = "got the leader's state before it met them";
            } else {
                scene.violated(
                        Rule.DAMAGE_IS_REPORTED,
                        "%s: member %d serves from damaged files:%n%s".formatted(step, victim, member.logTail()));
            }
            scene.kill(Set.of(victim));
        } else {
            if (member.exitCode() == 0 || !member.logOfThisStart().matches(complaint)) {
                scene.violated(
                        Rule.DAMAGE_IS_REPORTED,
                        "%s: member %d ended with exit code %d and does not say why:%n%s"
                                .formatted(step, victim, member.exitCode(), member.logTail()));
            }
        }
        effect += ", exit code " + member.exitCode();
        scene.last(step, Set.of(victim));
        long began = System.nanoTime();
        removeAndAdd(step, victim);
        scene.restart(step, Set.of(victim));
        return "%s, replaced in %d ms".formatted(effect, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began));
    }

    /** Reads everything that a client can. Any request may hit the corruption and fail. */
    static void readEverything(Channel channel) {
        List<Runnable> questions = List.of(
                () -> KVGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(ANSWER_SECONDS, TimeUnit.SECONDS)
                        .range(RangeRequest.newBuilder()
                                .setKey(ALL)
                                .setRangeEnd(ALL)
                                .setSerializable(true)
                                .build()),
                () -> MaintenanceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(ANSWER_SECONDS, TimeUnit.SECONDS)
                        .hashKV(HashKVRequest.getDefaultInstance()),
                () -> MaintenanceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(ANSWER_SECONDS, TimeUnit.SECONDS)
                        .defragment(DefragmentRequest.getDefaultInstance()));
        for (Runnable question : questions) {
            try {
                question.run();
            } catch (StatusRuntimeException failed) {
                // Expected: the caller waits for the member to exit.
            }
        }
    }

    /** Removes and re-adds a stopped member, which joins as a new member at its next start. */
    void removeAndAdd(FaultStep step, int victim) {
        ProcessMember member = scene.member(victim);
        Set<Integer> others = scene.othersThan(Set.of(victim));
        // A request without a response may have been applied, so each attempt reads the member list first.
        long[] removed = new long[1];
        Eventually.await(BOUND, () -> step + ": member " + victim + " is removed and added", () -> {
            int other = others.stream()
                    .filter(each -> scene.load().answers(each, false))
                    .findFirst()
                    .orElseThrow();
            ClusterGrpc.ClusterBlockingStub cluster = ClusterGrpc.newBlockingStub(
                            scene.load().channel(other))
                    .withDeadlineAfter(ANSWER_SECONDS, TimeUnit.SECONDS);
            List<Member> same =
                    cluster
                            .memberList(MemberListRequest.newBuilder()
                                    .setLinearizable(true)
                                    .build())
                            .getMembersList()
                            .stream()
                            .filter(each -> each.getPeerURLsList().contains(member.peerUrl()))
                            .toList();
            if (same.isEmpty()) {
                cluster.memberAdd(MemberAddRequest.newBuilder()
                        .addPeerURLs(member.peerUrl())
                        .build());
                return false;
            }
            long id = same.get(0).getID();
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
