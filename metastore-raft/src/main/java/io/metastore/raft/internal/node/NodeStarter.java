package io.metastore.raft.internal.node;

import com.alipay.sofa.jraft.NodeManager;
import io.metastore.raft.RaftConfig;
import io.metastore.raft.RaftStartException;
import io.metastore.raft.internal.rpc.MemberNodeOptions;
import io.metastore.raft.internal.rpc.PeerCallMeter;
import io.metastore.raft.internal.runtime.ApplyLag;
import io.metastore.raft.internal.runtime.FatalErrors;
import io.metastore.raft.internal.runtime.RaftThreads;
import io.metastore.raft.internal.snapshot.ReplayPrefetcher;
import io.metastore.raft.internal.snapshot.SnapshotCheck;
import io.metastore.raft.internal.snapshot.SnapshotTrigger;
import io.metastore.raft.internal.storage.Directories;
import io.metastore.raft.internal.storage.VoteStorage;
import io.metastore.raft.internal.workaround.InstallSnapshotBackoff;
import io.metastore.raft.internal.workaround.MissingReplicatorWatchdog;
import io.metastore.raft.internal.workaround.PatchedNode;
import io.metastore.raft.internal.workaround.StalledReplicatorWatchdog;
import io.metastore.raft.log.SegmentedLog;
import java.util.concurrent.TimeUnit;

/** Starts the jraft node of assembled components, and then its watchdogs. */
public final class NodeStarter {

    /** Election timeouts for which a leader tolerates a stalled log write. */
    private static final int DISK_STALL_TIMEOUTS = 4;

    private final NodeComponents parts;
    private final RaftConfig config;
    private final PatchedNode node;
    private final SegmentedLog segments;
    private final RaftThreads threads;
    private final FatalErrors fatal;

    private NodeStarter(NodeComponents parts) {
        this.parts = parts;
        this.config = parts.config;
        this.node = parts.node;
        this.segments = parts.files.segments();
        this.threads = parts.threads;
        this.fatal = parts.fatal;
    }

    /**
     * Starts the node.
     *
     * @throws RaftStartException if jraft does not start; the components are then stopped
     */
    public static void start(NodeComponents parts) throws RaftStartException {
        new NodeStarter(parts).run();
    }

    private void run() throws RaftStartException {
        if (!initialize(nodeOptions()) || fatal.hasFailed()) {
            Throwable cause = fatal.cause();
            NodeShutdown.stop(parts);
            String failureReason = cause == null ? "the reason is in the log" : String.valueOf(cause.getMessage());
            RaftStartException failure =
                    new RaftStartException("raft cannot start in %s: %s".formatted(config.dir(), failureReason));
            if (cause != null) {
                failure.initCause(cause);
            }
            throw failure;
        }
        startWatchdogs();
        parts.failover.start();
        fatal.started();
    }

    private MemberNodeOptions nodeOptions() {
        var prefetcher = new ReplayPrefetcher(
                segments,
                parts.machine::prefetch,
                parts.machine::needsPrefetch,
                threads.names().factory("raft-prefetch"),
                System::nanoTime);
        ApplyLoop applyLoop = new ApplyLoop(
                parts.machine,
                parts.snapshotFiles,
                segments,
                prefetcher,
                config.memberId(),
                fatal,
                new ApplyEvents(parts));
        node.onElected(term -> parts.recoverIfNeeded(term, applyLoop));
        PeerCallMeter meter =
                new PeerCallMeter(parts.observer, config.heartbeatInterval().toNanos(), System::nanoTime);
        VoteStorage vote =
                new VoteStorage(Directories.meta(config.dir()), config.fsync(), fatal, parts.elections::aroundWrite);
        SnapshotTrigger snapshots = parts.snapshots;
        Runnable takeSnapshot = () -> {
            var _ = snapshots.request();
        };
        SnapshotCheck check = new SnapshotCheck(
                Directories.snapshot(config.dir()),
                parts.snapshotTaker.remedy(takeSnapshot, parts.reconfiguration::handOver));
        InstallSnapshotBackoff snapshotBackoff =
                new InstallSnapshotBackoff(threads.timer(), () -> threads.onSnapshotThread(check));
        MemberNodeOptions options = JraftSettings.nodeOptions(
                config,
                new JraftServices(parts.logStorage, vote, parts.snapshotFiles),
                applyLoop,
                new MemberNodeOptions.Rpc(
                        config.memberId(),
                        config.transport(),
                        parts.progress,
                        meter,
                        snapshotBackoff,
                        parts.snapshotRefresh,
                        parts.commitBroadcaster,
                        node::isAnyReplicatorBusy,
                        parts.voteGuard,
                        parts.leaderCheck::encode));
        options.setAppendEntriesExecutors(threads.senders());
        return options;
    }

    /** Returns whether jraft has started. */
    private boolean initialize(MemberNodeOptions options) {
        try {
            NodeManager.getInstance().addAddress(parts.self.getEndpoint());
            if (!node.init(options)) {
                return false;
            }
            ApplyLag lag = parts.lag;
            node.onApplied(parts.reads::applied);
            node.onApplied(index -> {
                lag.applied(index);
                lag.committed(node.lastQuorumIndex(), System.nanoTime());
            });
            config.transport().eventLoop().ifPresent(node::scheduleHeartbeatsOn);
            everyElectionTimeout(new StalledReplicatorWatchdog(node, threads::onSnapshotThread));
            return true;
        } catch (RuntimeException e) {
            fatal.report("raft cannot start", e);
            return false;
        }
    }

    private void startWatchdogs() {
        long diskTimeoutNanos = DISK_STALL_TIMEOUTS * config.electionTimeout().toNanos();
        everyElectionTimeout(new DiskStallWatchdog(
                node,
                parts.nodeStatus,
                segments,
                diskTimeoutNanos,
                parts.reconfiguration::handOver,
                threads::onOwnThread));
        everyElectionTimeout(new MissingReplicatorWatchdog(
                node, parts.progress, parts.reconfiguration::handOver, threads::onSnapshotThread));
        everyElectionTimeout(() -> parts.followers.checkRetention(threads::onSnapshotThread));
        var _ = threads.node()
                .scheduleWithFixedDelay(
                        parts.elections::repeatVoteRequests,
                        config.electionTimeout().toNanos(),
                        config.electionTimeout().toNanos(),
                        TimeUnit.NANOSECONDS);
    }

    private void everyElectionTimeout(Runnable check) {
        long timeout = config.electionTimeout().toNanos();
        var _ = threads.timer().scheduleWithFixedDelay(check, timeout, timeout, TimeUnit.NANOSECONDS);
    }
}
