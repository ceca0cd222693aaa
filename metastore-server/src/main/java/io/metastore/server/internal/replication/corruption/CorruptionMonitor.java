package io.metastore.server.internal.replication.corruption;

import io.metastore.api.rpc.AlarmMember;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmType;
import io.metastore.raft.RaftNode;
import io.metastore.server.internal.replication.BlockingCalls;
import io.metastore.server.internal.replication.ReadGate;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.mvcc.KvHash;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * On the leader, periodically compares the members' hashes and raises CORRUPT for those that differ
 * (etcd: server/etcdserver/corrupt.go). Ticks come from the maintenance thread and never block; a
 * tick is skipped while a comparison is running.
 */
public final class CorruptionMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(CorruptionMonitor.class);

    private final long self;
    private final StateMachine state;
    private final RaftNode raft;
    private final PeerHashes hashes;
    private final Function<Command, CompletableFuture<?>> submit;
    private final BlockingCalls blocking;
    // Confined to the comparisons of compactions, which do not overlap.
    private long lastChecked;
    private long lastErased;
    // Confined to the maintenance thread.
    private CompletableFuture<?> states = CompletableFuture.completedFuture(null);
    private CompletableFuture<?> compactions = CompletableFuture.completedFuture(null);

    /**
     * @param submit proposes a command
     */
    public CorruptionMonitor(
            long self,
            StateMachine state,
            RaftNode raft,
            PeerHashes hashes,
            Function<Command, CompletableFuture<?>> submit,
            BlockingCalls blocking) {
        this.self = self;
        this.state = state;
        this.raft = raft;
        this.hashes = hashes;
        this.submit = submit;
        this.blocking = blocking;
    }

    /** Maintenance thread: starts a comparison of the current states, on the leader. */
    public void compareStates() {
        if (states.isDone()) {
            states = ifLeader("states", this::states);
        }
    }

    /**
     * Maintenance thread: starts a comparison of the compaction hashes, on the leader.
     */
    public void compareCompactions() {
        if (compactions.isDone()) {
            compactions = ifLeader("compactions", this::compactions);
        }
    }

    private CompletableFuture<?> ifLeader(String checkName, BlockingCalls.Task comparison) {
        if (!raft.leadership().self() || others().isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return blocking.run(comparison).exceptionally(failure -> {
            LOG.warn(
                    "corruption check did not complete what={} reason={}",
                    checkName,
                    String.valueOf(failure.getMessage()));
            return null;
        });
    }

    private List<Long> others() {
        return state.members().members().stream()
                .map(Member::id)
                .filter(id -> id != self)
                .toList();
    }

    /** All members hash at the same time, because a compaction between their hashes makes them incomparable. */
    private void states() throws InterruptedException, ExecutionException {
        long revision = state.store().currentRevision();
        CompletableFuture<KvHash> own = hashes.here(revision);
        List<PeerHash> peerHashes = hashes.ofState(others(), revision, true).get();
        KvHash before = own.get();
        ReadGate.passed(raft.reads()).get();
        Verdict verdict = Verdict.ofStates(self, before, againIfUnchanged(before), peerHashes);
        LOG.info(
                "finished peer corruption check revision={} complete={} accused={}",
                before.hashRevision(),
                verdict.complete(),
                verdict.accused().size());
        if (!verdict.complete()) {
            logIncomplete("states", before, peerHashes);
        }
        reportCorruption(verdict, before, peerHashes);
    }

    /** A hash of other revisions would be compared with nothing, so only the revisions are read then. */
    private KvHash againIfUnchanged(KvHash before) throws InterruptedException, ExecutionException {
        KvHash now = new KvHash(
                before.hash(), state.store().compactedRevision(), state.store().currentRevision());
        return now.equals(before) ? hashes.here(before.hashRevision()).get() : now;
    }

    private static void logIncomplete(String checkName, KvHash localHash, List<PeerHash> peerHashes) {
        LOG.warn(
                "corruption check did not run on all members what={} mine={} others={}",
                checkName,
                localHash,
                peerHashes);
    }

    private void compactions() throws InterruptedException, ExecutionException {
        long newest = state.store().compactedRevision();
        boolean isNewlyErased =
                newest > lastErased && state.store().compactor().erased(newest).isDone();
        List<KvHash> stored = state.store().compactionHashes();
        if (isNewlyErased) {
            lastErased = newest;
            if (stored.stream().noneMatch(hash -> hash.hashRevision() == newest)) {
                LOG.warn("compaction hash check did not run: this member stored no hash revision={}", newest);
            }
        }
        // The newest compaction comes first: if its hash matches on all members, the earlier ones match too.
        for (KvHash localHash : stored) {
            if (localHash.hashRevision() <= lastChecked || compareCompaction(localHash)) {
                return;
            }
        }
    }

    /** Returns whether the comparison was complete. */
    private boolean compareCompaction(KvHash localHash) throws InterruptedException, ExecutionException {
        List<PeerHash> peerHashes =
                hashes.ofCompaction(others(), localHash.hashRevision()).get();
        Verdict verdict = Verdict.ofCompaction(self, localHash, peerHashes);
        LOG.info(
                "finished compaction hash check revision={} complete={} accused={}",
                localHash.hashRevision(),
                verdict.complete(),
                verdict.accused().size());
        if (!verdict.complete()) {
            logIncomplete("compactions", localHash, peerHashes);
        } else if (verdict.accused().isEmpty()) {
            lastChecked = localHash.hashRevision();
        } else {
            reportCorruption(verdict, localHash, peerHashes);
        }
        return verdict.complete();
    }

    private void reportCorruption(Verdict verdict, KvHash localHash, List<PeerHash> peerHashes) {
        for (long member : verdict.accused()) {
            LOG.error(
                    "data of members differ accused={} reason=\"{}\" mine={} others={}",
                    Long.toHexString(member),
                    verdict.why(),
                    localHash,
                    peerHashes);
            if (!isActive(member)) {
                var _ = submit.apply(new Command.Alarm(AlarmRequest.newBuilder()
                                .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                                .setAlarm(AlarmType.CORRUPT)
                                .setMemberID(member)
                                .build()))
                        .exceptionally(failure -> {
                            LOG.warn(
                                    "failed to raise alarm type=CORRUPT reason={}",
                                    String.valueOf(failure.getMessage()));
                            return null;
                        });
            }
        }
    }

    private boolean isActive(long member) {
        return state.alarms().active(AlarmType.CORRUPT).stream()
                .mapToLong(AlarmMember::getMemberID)
                .anyMatch(accused -> accused == member);
    }
}
