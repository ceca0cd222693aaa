package io.metastore.server.internal.replication;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.api.rpc.PutRequest;
import io.metastore.raft.Leadership;
import io.metastore.raft.Proposal;
import io.metastore.raft.RaftException;
import io.metastore.server.internal.base.metrics.Metrics;
import io.metastore.server.internal.base.metrics.RequestMetrics;
import io.metastore.server.internal.net.peer.PeerException;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.mvcc.ResponseBody;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.EntryOrigin;
import io.metastore.storage.state.Outcome;
import io.metastore.storage.state.StateMachine;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests timeouts and retries on a manual clock, without Raft. The cluster starts without a leader. */
@Timeout(60)
class ProposerTest {
    private static final long SELF = 1;
    private static final long PEER = 2;
    private static final int MIB = 1 << 20;
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration RETRY_PAUSE = Duration.ofMillis(10);
    private static final Duration TICK = Duration.ofNanos(1);

    private final ManualClock clock = new ManualClock();
    private final FakeCluster cluster = new FakeCluster();
    private final MemoryEngine engine = new MemoryEngine();
    private final StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT);
    private final RequestMetrics metrics = new RequestMetrics(new Metrics());
    private final OwnProposals own = new OwnProposals(SELF, 64L << 20);
    private final TimeoutCause timeouts = new TimeoutCause(cluster, clock::nanoTime, SELF, ELECTION_TIMEOUT);
    private final Proposer proposer = new Proposer(
            cluster,
            clock::nanoTime,
            own,
            timeouts,
            SELF,
            1,
            2 * MIB,
            LoopContext.shared(Runnable::run),
            TIMEOUT,
            metrics,
            clock.timer.eventLoop(),
            new ProposalGate(state),
            new MembershipOrder());

    @AfterEach
    void close() {
        proposer.close();
        state.close();
        engine.close();
    }

    @Test
    void requestTimesOutExactlyAfterTheRequestTimeout() {
        CompletableFuture<Outcome> put = put(1);

        clock.advance(TIMEOUT.minus(TICK));
        assertThat(put).isNotDone();
        clock.advance(TICK);
        assertTimedOut(put);
    }

    /** Together these requests exceed the capacity for pending proposals, so each must release its share. */
    @Test
    void requestsTimeOutHoweverLongThereIsNoLeader() {
        for (int i = 0; i < 100; i++) {
            CompletableFuture<Outcome> put = put(MIB);

            clock.advance(TIMEOUT);

            assertTimedOut(put);
        }
    }

    /** The leader may have applied these requests long ago, for example while this member receives a snapshot. */
    @Test
    void laggingMemberLimitsPendingRequests() {
        CommandProposal waiting = new CommandProposal(
                ByteBuffer.allocate(64 * MIB),
                0,
                List.of(),
                List.of(),
                LoopContext.shared(Runnable::run),
                clock.nanoTime(),
                clock::nanoTime,
                (proposal, why) -> {},
                new LongAdder(),
                metrics);
        own.add(waiting);
        assertFailsWith(EtcdError.TOO_MANY_REQUESTS, proposer.submit(new Command.RemoveMember(PEER)));

        own.remove(waiting);
        assertThat(proposer.submit(new Command.RemoveMember(PEER))).isNotDone();
    }

    @Test
    void waitingRequestIsForwardedOnceALeaderIsElected() {
        CompletableFuture<Outcome> put = put(1);
        clock.advance(ELECTION_TIMEOUT);
        assertThat(cluster.forwarded).isEmpty();

        elect(PEER);
        clock.advance(RETRY_PAUSE);

        assertThat(cluster.forwarded).hasSize(1);
        assertThat(put).isNotDone();
    }

    @Test
    void forwardedRequestIsRetriedOnlyIfItHadNoEffect() {
        elect(PEER);
        CompletableFuture<Outcome> put = put(1);

        cluster.failLastForward(PeerException.Kind.NOT_SENT);
        clock.advance(RETRY_PAUSE);
        assertThat(cluster.forwarded).hasSize(2);

        cluster.failLastForward(PeerException.Kind.UNKNOWN);
        clock.advance(RETRY_PAUSE);
        assertThat(cluster.forwarded).hasSize(2);
        clock.advance(TIMEOUT);
        assertTimedOut(put);
    }

    @Test
    void busyLeaderIsRetriedForThreeQuartersOfTheTimeout() {
        elect(SELF);
        CompletableFuture<Outcome> put = put(1);
        clock.advance(TIMEOUT.multipliedBy(3).dividedBy(4).minus(RETRY_PAUSE));

        cluster.refuseLastProposal(RaftException.Reason.BUSY);
        clock.advance(RETRY_PAUSE);
        assertThat(cluster.proposed).hasSize(2);
        assertThat(put).isNotDone();

        cluster.refuseLastProposal(RaftException.Reason.BUSY);
        assertFailsWith(EtcdError.TOO_MANY_REQUESTS, put);
    }

    @Test
    void lostProposalIsProposedAgainAndKeepsItsDeadline() {
        elect(SELF);
        CompletableFuture<Outcome> put = put(1);
        clock.advance(TIMEOUT.minus(TICK));

        elect(SELF);
        own.applied(cluster.leadership.term());
        assertThat(cluster.proposed).extracting(Proposal::expectedTerm).containsExactly(2L, 3L);
        assertThat(put).isNotDone();

        clock.advance(TICK);
        assertTimedOut(put);
    }

    @Test
    void lateListenerReceivesTheOutcomeOfAForwardThatHasTimedOut() {
        elect(PEER);
        LateWrite write = new LateWrite(1);
        clock.advance(TIMEOUT);
        assertTimedOut(write.result);

        Outcome outcome = new Outcome.Applied(2, ResponseBody.EMPTY);
        requireNonNull(own.take(new EntryOrigin(SELF, 1))).deliver(List.of(outcome));

        assertThat(write.late).containsExactly(outcome);
    }

    /** Together these forwards exceed the capacity for pending proposals. */
    @Test
    void lostForwardsWithLateListenersAreBoundedAndRefuseNoWrite() {
        elect(PEER);
        for (int i = 0; i < 100; i++) {
            LateWrite write = new LateWrite(MIB);
            clock.advance(TIMEOUT);
            assertTimedOut(write.result);
        }

        assertThat(own.take(new EntryOrigin(SELF, 1))).isNull();
        assertThat(own.take(new EntryOrigin(SELF, 100))).isNotNull();
        own.applied(cluster.leadership.term() + 1);
        assertThat(own.take(new EntryOrigin(SELF, 99))).isNull();
        assertThat(cluster.forwarded).hasSize(100);
    }

    @Test
    void writesAreRefusedOnceApplyHasLaggedForARequestTimeout() {
        cluster.applyLags = true;
        assertThat(put(1)).isNotDone();
        clock.advance(TIMEOUT.minus(TICK));
        assertThat(put(1)).isNotDone();

        clock.advance(TICK);
        assertFailsWith(EtcdError.TOO_MANY_REQUESTS, put(1));

        cluster.applyLags = false;
        assertThat(put(1)).isNotDone();
    }

    @Test
    void timeoutOfARequestJustBeforeAnElectionReportsTheLeaderFailure() {
        CompletableFuture<Outcome> put = put(1);
        clock.advance(ELECTION_TIMEOUT);
        elect(PEER);

        clock.advance(TIMEOUT);

        assertFailsWith(EtcdError.TIMEOUT_LEADER_FAILED, put);
    }

    @Test
    void timeoutWithoutAConnectionToTheLeaderReportsTheLostConnection() {
        elect(PEER);
        CompletableFuture<Outcome> put = put(1);
        cluster.connected = false;

        clock.advance(TIMEOUT);

        assertFailsWith(EtcdError.TIMEOUT_CONNECTION_LOST, put);
    }

    private CompletableFuture<Outcome> put(int valueBytes) {
        return proposer.submit(putOf(valueBytes));
    }

    private static Command putOf(int valueBytes) {
        return new Command.Put(PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("key"))
                .setValue(ByteString.copyFrom(new byte[valueBytes]))
                .build());
    }

    /** Proposes a put whose outcome is needed even after its timeout. */
    private final class LateWrite implements OutcomeListener {
        final CompletableFuture<Outcome> result = new CompletableFuture<>();
        final List<Outcome> late = new ArrayList<>();

        LateWrite(int valueBytes) {
            proposer.submit(putOf(valueBytes), this);
        }

        @Override
        public boolean isWaiting() {
            return true;
        }

        @Override
        public Consumer<Outcome> lateListener() {
            return late::add;
        }

        @Override
        public void applied(Outcome outcome) {
            result.complete(outcome);
        }

        @Override
        public void failed(Throwable cause) {
            result.completeExceptionally(cause);
        }
    }

    /** Starts the next term with the given leader. */
    private void elect(long leader) {
        cluster.leadership = new Leadership(cluster.leadership.term() + 1, leader, leader == SELF, leader == SELF);
        timeouts.leadershipChanged(cluster.leadership);
    }

    private static void assertTimedOut(CompletableFuture<?> request) {
        assertFailsWith(EtcdError.TIMEOUT, request);
    }

    private static void assertFailsWith(EtcdError error, CompletableFuture<?> request) {
        assertThat(request).isDone();
        assertThatThrownBy(request::join)
                .cause()
                .isInstanceOfSatisfying(
                        EtcdException.class,
                        failure -> assertThat(failure.error()).isEqualTo(error));
    }

    /** Stands in for the member's clock and timer thread. */
    private final class ManualClock {
        private final EmbeddedChannel timer = new EmbeddedChannel();
        private long nowNanos = -123;

        ManualClock() {
            timer.freezeTime();
        }

        long nanoTime() {
            return nowNanos;
        }

        /** Moves the time in one step, then expires proposals and runs a retry that is due. */
        void advance(Duration by) {
            nowNanos += by.toNanos();
            proposer.expire(nowNanos);
            timer.advanceTimeBy(by.toNanos(), TimeUnit.NANOSECONDS);
            timer.runPendingTasks();
        }
    }

    /** A cluster of two voters that records proposals and commits none. */
    private static final class FakeCluster implements ClusterPort {
        private final List<Proposal> proposed = new ArrayList<>();
        private final List<CompletableFuture<byte[]>> forwarded = new ArrayList<>();
        private Leadership leadership = new Leadership(1, 0, false, false);
        private boolean applyLags;
        private boolean connected = true;

        void refuseLastProposal(RaftException.Reason reason) {
            proposed.get(proposed.size() - 1).failed(new RaftException.Refused(reason, "refused by the test"));
        }

        void failLastForward(PeerException.Kind kind) {
            forwarded.get(forwarded.size() - 1).completeExceptionally(new PeerException(kind, "failed by the test"));
        }

        @Override
        public Leadership leadership() {
            return leadership;
        }

        @Override
        public Set<Long> voters() {
            return Set.of(SELF, PEER);
        }

        @Override
        public boolean isSoleVoter() {
            return false;
        }

        @Override
        public boolean isBehind(long entries) {
            return applyLags;
        }

        @Override
        public void propose(Proposal proposal) {
            proposed.add(proposal);
        }

        @Override
        public CompletableFuture<byte[]> forward(long leader, String method, byte[] body, Duration timeout) {
            assertThat(leader).isEqualTo(PEER);
            CompletableFuture<byte[]> response = new CompletableFuture<>();
            forwarded.add(response);
            return response;
        }

        @Override
        public void whenCaughtUp(Runnable task) {
            task.run();
        }

        @Override
        public @Nullable Duration connectedFor(long member) {
            return connected ? Duration.ofDays(1) : null;
        }
    }
}
