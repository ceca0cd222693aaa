package io.metastore.raft.internal.node;

import io.metastore.raft.CommittedEntry;
import io.metastore.raft.internal.runtime.ApplyLag;
import io.metastore.raft.internal.runtime.NodeStatus;
import io.metastore.raft.internal.workaround.PatchedNode;
import io.metastore.raft.log.SegmentedLog;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;

/** Reads the log's indexes and entries for the {@code RaftNode} methods of the same names. Thread-safe. */
public record LogStatus(PatchedNode node, NodeStatus nodeStatus, SegmentedLog segments, ApplyLag lag) {
    public long committedIndex() {
        return whileActive(node::commitIndex);
    }

    public long appliedIndex() {
        return whileActive(() -> node.getLastAppliedLogIndex());
    }

    public long lastLogIndex() {
        return whileActive(() -> node.getLastLogIndex());
    }

    public boolean isBehind(long entries) {
        return segments.durableIndex() - nodeStatus.applied() > entries && committedIndex() - appliedIndex() > entries;
    }

    public Duration applyLag() {
        long now = System.nanoTime();
        lag.committed(node.lastQuorumIndex(), now); // no peer tells the leader
        return Duration.ofNanos(lag.nanos(now));
    }

    public Duration applyBacklog() {
        long writeNanos = Math.max(segments.writingNanos(), segments.lastWriteNanos());
        return Duration.ofNanos(Math.max(0, applyLag().toNanos() - 2 * writeNanos));
    }

    public OptionalLong readCommitted(long afterIndex, ObjLongConsumer<ByteBuffer> visitor) {
        OptionalLong committed = node.leaderCommitIndex();
        for (long index = afterIndex + 1; index <= committed.orElse(0); index++) {
            ByteBuffer data = node.dataAt(index);
            if (data != null) {
                visitor.accept(data, index);
            }
        }
        return committed;
    }

    public Optional<CommittedEntry> readEntry(long index) {
        return Optional.ofNullable(node.entryAt(index))
                .map(entry -> new CommittedEntry(
                        index,
                        entry.getId().getTerm(),
                        entry.getData() == null
                                ? ByteBuffer.allocate(0)
                                : entry.getData().duplicate(),
                        null));
    }

    private long whileActive(LongSupplier index) {
        try {
            return index.getAsLong();
        } catch (IllegalStateException notActive) {
            return nodeStatus.applied();
        }
    }
}
