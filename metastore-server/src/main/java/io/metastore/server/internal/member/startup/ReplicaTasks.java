package io.metastore.server.internal.member.startup;

import io.metastore.internal.concurrent.GuardedWorker;
import io.metastore.server.internal.base.data.SpaceGuard;
import io.metastore.server.internal.base.data.StartMarks;
import io.metastore.server.internal.base.memory.HeapSizer;
import io.metastore.server.internal.member.peers.SecretKeeper;
import io.metastore.server.internal.member.running.MemberRemovalMonitor;
import io.metastore.server.internal.member.running.RunningDriver;
import io.metastore.server.internal.member.timeline.TimelineDriver;
import io.metastore.server.internal.net.peer.PeerDialer;
import io.metastore.server.internal.net.tls.SecretTls;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.replication.cluster.MemberListFlusher;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The periodic tasks that run from the moment that Raft does, before the member has caught up. */
final class ReplicaTasks {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaTasks.class);

    /** An apply that takes this long is a large request, not a batch of small ones. */
    private static final Duration LONG_APPLY = Duration.ofMillis(200);

    private final MemberThreads threads;
    private final StateMachine state;
    private final RunningDriver exits;
    private final PeerDialer dialer;
    private final StartContext context;
    private final StartMarks marks;
    private final SpaceGuard stateDisk;
    private final MemberListFlusher members;

    /** Must run before Raft replays the log, so that the flusher notices the replayed membership changes. */
    ReplicaTasks(Identified identified) throws IOException {
        this.threads = identified.context().threads();
        this.state = identified.opened().state();
        this.exits = identified.exits();
        this.context = identified.context();
        this.marks = identified.opened().data().marks();
        this.dialer = identified.opened().locked().dialer();
        this.stateDisk = SpaceGuard.of(identified.context().config().dataDir());
        this.members =
                new MemberListFlusher(state.members(), stateDisk::hasRoomNow, state::prepareSave, threads.admin());
    }

    void start(Replica replica) {
        exits.raftStarted(replica, dialer);
        MemberRemovalMonitor removalMonitor =
                new MemberRemovalMonitor(replica.memberId(), new RemovalHost(replica, exits));
        threads.repeat(MemberRemovalMonitor.INTERVAL, removalMonitor::tick);
        GuardedWorker exitWorker = threads.worker("other-cluster");
        threads.repeat(RunningDriver.INTERVAL, () -> exits.tick(exitWorker));
        GuardedWorker identityWorker = threads.worker("history");
        threads.repeat(TimelineDriver.INTERVAL, () -> exits.timeline().tick(replica, identityWorker));
        SecretTls secret = dialer.secret();
        if (secret != null) {
            SecretKeeper keeper = new SecretKeeper(context.config(), secret, dialer, marks, replica);
            GuardedWorker secretWorker = threads.worker("peer-secret");
            threads.repeat(
                    SecretKeeper.INTERVAL,
                    () -> secretWorker.offer(
                            () -> keeper.tick(context.caughtUp().isDone())));
        }
        threads.repeat(MemberListFlusher.INTERVAL, members::tick);
        HeapSizer.ofProcess(
                        () -> replica.applier().hasWorkedFor(LONG_APPLY),
                        state.store()::unusedMemoryBytes,
                        this::releaseNativeMemory)
                .ifPresent(sizer -> threads.repeat(HeapSizer.INTERVAL, sizer::tick));
    }

    private void releaseNativeMemory() {
        state.store().releaseUnusedMemory();
        var _ = CompletableFuture.completedFuture(null)
                .thenRunAsync(
                        () -> {
                            if (stateDisk.hasRoomNow()) {
                                state.prepareSave();
                            }
                        },
                        threads.admin())
                .exceptionally(failure -> {
                    LOG.warn("failed to flush idle write buffers", failure);
                    return null;
                });
    }
}
