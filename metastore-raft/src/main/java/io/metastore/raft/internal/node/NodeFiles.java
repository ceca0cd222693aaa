package io.metastore.raft.internal.node;

import com.alipay.sofa.jraft.NodeManager;
import io.metastore.raft.DirectoryLock;
import io.metastore.raft.EntryTooLarge;
import io.metastore.raft.RaftConfig;
import io.metastore.raft.RaftObserver;
import io.metastore.raft.RaftStartException;
import io.metastore.raft.ReplicatedStateMachine;
import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.storage.Directories;
import io.metastore.raft.log.LogOptions;
import io.metastore.raft.log.LogScan;
import io.metastore.raft.log.SegmentedLog;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The locked directory and the open log of a node, after they have passed the {@link StartChecks}. */
public final class NodeFiles {

    private static final int FIRST_SEGMENT_BYTES = 8 << 20;

    private final DirectoryLock lock;
    private final SegmentedLog segments;
    private final long storedTerm;
    private final long snapshotIndex;

    private NodeFiles(DirectoryLock lock, SegmentedLog segments, StartChecks checks) {
        this.lock = lock;
        this.segments = segments;
        this.storedTerm = checks.term();
        this.snapshotIndex = checks.snapshotIndex();
    }

    /**
     * Opens the log and checks it against the vote, the snapshot and the state.
     *
     * @param lock the lock on the node's directory; released if this method throws an exception
     * @param scan null to scan the log now
     */
    public static NodeFiles open(
            DirectoryLock lock,
            RaftConfig config,
            ReplicatedStateMachine machine,
            RaftObserver observer,
            @Nullable LogScan scan)
            throws IOException, RaftStartException {
        SegmentedLog segments = null;
        try {
            if (NodeManager.getInstance().get(config.group(), PeerIds.of(config.memberId())) != null) {
                throw new RaftStartException("member " + Long.toHexString(config.memberId()) + " of " + config.group()
                        + " already runs in this JVM; start a copy of its data directory in another JVM");
            }
            StartChecks checks = StartChecks.read(config.dir(), machine);
            LogOptions options = new LogOptions(
                    config.segmentBytes(),
                    Math.min(config.segmentBytes(), FIRST_SEGMENT_BYTES),
                    config.fsync(),
                    observer,
                    Directories.highWaterMark(config.dir()));
            segments = SegmentedLog.open(Directories.log(config.dir()), options, checks.hasHistory(), scan);
            checks.run(segments);
            int largest = segments.largestEntryAfter(Math.max(machine.appliedIndex(), checks.snapshotIndex()));
            if (!machine.canReplay(largest)) {
                throw new EntryTooLarge(largest);
            }
            return new NodeFiles(lock, segments, checks);
        } catch (IOException | RaftStartException | RuntimeException e) {
            release(segments, lock);
            throw e;
        }
    }

    SegmentedLog segments() {
        return segments;
    }

    /** See {@link StartChecks#term}. */
    long storedTerm() {
        return storedTerm;
    }

    /** See {@link StartChecks#snapshotIndex}. */
    long snapshotIndex() {
        return snapshotIndex;
    }

    /** Closes the log and releases the lock after a failed start. */
    public void release() {
        release(segments, lock);
    }

    private static void release(@Nullable SegmentedLog segments, DirectoryLock lock) {
        NodeShutdown.closeQuietly("log", segments);
        NodeShutdown.closeQuietly("lock", lock);
    }

    /** Closes the files of a node that has run. */
    void close() {
        if (NodeShutdown.closeQuietly("log", segments)) {
            NodeShutdown.closeQuietly("lock", lock);
        } // otherwise keep the files locked: a write may still be in flight
    }
}
