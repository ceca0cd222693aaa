package io.metastore.server.internal.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.raft.RaftConfig;
import io.metastore.raft.RaftNode;
import io.metastore.server.internal.base.metrics.Metrics;
import io.metastore.server.internal.base.metrics.RequestMetrics;
import io.metastore.server.internal.base.metrics.slowlog.SlowApplies;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.Outcome;
import io.metastore.storage.state.StateMachine;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests proposals on a real Raft node whose only peer is down. {@link ProposerTest} covers timing without Raft. */
@Timeout(60)
class ProposerWithRaftTest {
    private static final long SELF = 1;
    private static final long OFFLINE_PEER = 2;
    private static final int MIB = 1 << 20;
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    @TempDir
    Path dir;

    private final RequestMetrics metrics = new RequestMetrics(new Metrics());
    private final OwnProposals own = new OwnProposals(SELF, 64L << 20);

    private RaftNode start(StateMachine state) throws Exception {
        SlowApplies slow = new SlowApplies(Duration.ofSeconds(1));
        return RaftNode.start(
                RaftConfig.of("two", SELF, List.of(SELF, OFFLINE_PEER), dir, new OfflinePeers()),
                new Applier(state, own, slow, metrics, Long.MAX_VALUE),
                (what, cause) -> {});
    }

    /** Creates a proposer without a leader, which therefore calls no peer. */
    private Proposer proposer(RaftNode raft, StateMachine state) {
        return new Proposer(
                raft,
                null,
                own,
                new TimeoutCause(raft, null, SELF, Duration.ofSeconds(1)),
                SELF,
                1,
                2 * MIB,
                LoopContext.shared(Runnable::run),
                TIMEOUT,
                metrics,
                GlobalEventExecutor.INSTANCE,
                new ProposalGate(state),
                new MembershipOrder());
    }

    /** After a wait, the command would be proposed by another leader or in a later term. */
    @Test
    void termBoundProposalDoesNotWaitForALeader() throws Exception {
        try (MemoryEngine engine = new MemoryEngine();
                StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT);
                RaftNode raft = start(state);
                Proposer proposer = proposer(raft, state)) {
            assertThat(proposer.submitAsLeader(new Command.NoOp(), 1)).isCompletedExceptionally();
            assertThat(proposer.submitOnce(new Command.NoOp())).isCompletedExceptionally();
        }
    }

    /** A member whose Raft node has failed stays up until its process exits. */
    @Test
    void requestsTimeOutAfterRaftHasStopped() throws Exception {
        try (MemoryEngine engine = new MemoryEngine();
                StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT)) {
            RaftNode raft = start(state);
            try (Proposer proposer = proposer(raft, state)) {
                raft.close();

                CompletableFuture<Outcome> outcome = proposer.submit(new Command.RemoveMember(OFFLINE_PEER));
                proposer.expire(System.nanoTime() + TIMEOUT.toNanos());

                assertThatThrownBy(outcome::get)
                        .cause()
                        .isInstanceOfSatisfying(
                                EtcdException.class,
                                failure -> assertThat(failure.error()).isEqualTo(EtcdError.TIMEOUT));
            }
        }
    }

    /** The member's timers stop after Raft, and an exception in one would turn the shutdown into a failure. */
    @Test
    void submitAfterShutdownReportsAnErrorWithoutThrowing() throws Exception {
        try (MemoryEngine engine = new MemoryEngine();
                StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT)) {
            RaftNode raft = start(state);
            Proposer proposer = proposer(raft, state);
            proposer.close();
            raft.close();

            CompletableFuture<Outcome> outcome = proposer.submit(new Command.RemoveMember(OFFLINE_PEER));
            assertThatThrownBy(outcome::get)
                    .cause()
                    .isInstanceOfSatisfying(
                            EtcdException.class,
                            failure -> assertThat(failure.error()).isEqualTo(EtcdError.STOPPED));
        }
    }
}
