package io.metastore.raft.internal.node;

import io.metastore.raft.DiskReserve;
import io.metastore.raft.Leadership;
import io.metastore.raft.RaftConfig;
import io.metastore.raft.RaftMembers;
import io.metastore.raft.internal.runtime.NodeStatus;
import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.runtime.PeerProgress;
import io.metastore.raft.internal.snapshot.LogRetention;
import io.metastore.raft.internal.snapshot.SnapshotFiles;
import io.metastore.raft.internal.snapshot.SnapshotRateLimiter;
import io.metastore.raft.internal.storage.Directories;
import io.metastore.raft.internal.workaround.PatchedNode;
import io.metastore.raft.log.SegmentedLog;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/** The leader's view of its followers, and of the log entries and snapshots that they still need. Thread-safe. */
public final class Followers {
    /** A snapshot is replaced before it is sent if this fraction of the snapshot interval has passed. */
    private static final int OUTDATED_SNAPSHOT_DIVISOR = 16;

    private final RaftConfig config;
    private final PatchedNode node;
    private final NodeStatus nodeStatus;
    private final PeerProgress progress;
    private final SegmentedLog segments;
    private final SnapshotFiles snapshotFiles;
    private final SnapshotRateLimiter snapshotLimiter;
    private final LogRetention retention;

    /** As of the last poll of the disk. The apply thread compares it with the log, which can grow fast between polls. */
    private volatile long maxLogBytes = Long.MAX_VALUE;

    public Followers(
            RaftConfig config,
            PatchedNode node,
            NodeStatus nodeStatus,
            PeerProgress progress,
            SegmentedLog segments,
            SnapshotFiles snapshotFiles,
            SnapshotRateLimiter snapshotLimiter) {
        this.config = config;
        this.node = node;
        this.nodeStatus = nodeStatus;
        this.progress = progress;
        this.segments = segments;
        this.snapshotFiles = snapshotFiles;
        this.snapshotLimiter = snapshotLimiter;
        this.retention = new LogRetention(config.maxInFlightBytes());
    }

    /** See {@code RaftNode#isFollowerRecovering}. */
    public boolean isAnyRecovering() {
        Leadership now = nodeStatus.leadership();
        return snapshotLimiter.isSending()
                || (now.self() && progress.isAnyRecovering(snapshotFiles.newestIndex(), now.term(), this::isConnected));
    }

    /** See {@code RaftNode#lastLogIndexOf}. */
    public OptionalLong lastLogIndexOf(long member) {
        return isConnected(member)
                ? progress.lastLogIndex(member, nodeStatus.leadership().term())
                : OptionalLong.empty();
    }

    public boolean isConnected(long member) {
        return node.getRpcService().isConnected(PeerIds.of(member).getEndpoint());
    }

    /** Whether automatic snapshots wait for a recovering follower. They stop waiting before the disk runs short. */
    public boolean postponesSnapshots() {
        return isAnyRecovering() && isLogAffordable();
    }

    /** Whether the disk has the space to keep the log for a follower. May block on the disk. */
    public boolean canKeepLog() {
        pollDisk();
        return isLogAffordable();
    }

    private boolean isLogAffordable() {
        return segments.bytesAfter(0) < maxLogBytes;
    }

    /** Whether automatic snapshots wait, because the next one would truncate entries that a follower needs. */
    public boolean retainsLog() {
        return retention.isNeeded(snapshotFiles.newestIndex()) && isLogAffordable();
    }

    /** A recovering follower needs the current snapshot to resume its download, and the entries after it. */
    public boolean isSnapshotOutdated() {
        long index = snapshotFiles.newestIndex();
        long maxBytes = config.snapshotEveryBytes() / OUTDATED_SNAPSHOT_DIVISOR;
        return index > 0 && maxBytes > 0 && segments.bytesAfter(index) > maxBytes && !isAnyRecovering();
    }

    public boolean isReplicated(long index) {
        return !nodeStatus.leadership().self()
                || (!isAnyRecovering()
                        && peers().allMatch(member -> lastLogIndexOf(member).orElse(index) >= index));
    }

    /** Called once per election timeout. The executor may block on the disk. */
    public void checkRetention(Executor executor) {
        boolean leads = nodeStatus.leadership().self();
        if (leads) {
            executor.execute(this::pollDisk);
        }
        if (leads && snapshotFiles.newestBytes() >= LogRetention.MIN_SNAPSHOT_BYTES) {
            executor.execute(this::updateRetention);
        } else {
            retention.clear();
        }
    }

    private void updateRetention() {
        long term = nodeStatus.leadership().term();
        List<LogRetention.Follower> followers = peers().map(member -> new LogRetention.Follower(
                        member,
                        progress.lastLogIndex(member, term),
                        progress.isRecovering(member) && isConnected(member)))
                .toList();
        retention.update(
                new LogRetention.Sizes(
                        segments.firstIndex(),
                        segments.lastIndex(),
                        segments.bytesAfter(0),
                        snapshotFiles.newestBytes(),
                        spareBytes()),
                followers);
    }

    private void pollDisk() {
        maxLogBytes = LogRetention.maxLogBytes(segments.bytesAfter(0), spareBytes());
    }

    private long spareBytes() {
        return DiskReserve.spareBytes(Directories.log(config.dir()), config.dir());
    }

    private Stream<Long> peers() {
        RaftMembers members = PeerIds.members(node.getCurrentConf());
        return Stream.concat(members.voters().stream(), members.learners().stream())
                .filter(member -> member != config.memberId());
    }
}
