package io.metastore.server.internal.replication.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.api.rpc.LeaseCheckpointRequest;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.server.internal.replication.lease.LeaseAuthority.LeaseTime;
import io.metastore.server.process.Requests;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.lease.ExpiryQueue;
import io.metastore.storage.lease.Lease;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.CommandCodec;
import io.metastore.storage.state.Outcome;
import io.metastore.storage.state.StateMachine;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(30)
class LeaseKeeperTest {
    private static final Duration ELECTION = Duration.ofSeconds(1);
    private static final long PAUSE = Duration.ofMillis(500).toNanos();

    private final AtomicLong time = new AtomicLong(-123);
    private final FakeLeader leader = new FakeLeader();
    private final FakeLog log = new FakeLog();
    private final ExpiryQueue queue = new ExpiryQueue(time::get);
    private final LeaseKeeper keeper = keeper(false);

    @BeforeEach
    void listen() {
        log.state.leases().addListener(queue);
    }

    @AfterEach
    void close() {
        keeper.close();
        log.state.close();
    }

    private LeaseKeeper keeper(boolean checkpoints) {

        return new LeaseKeeper(
                queue,
                log.state.leases(),
                leader,
                log::submit,
                Runnable::run,
                time::get,
                new LeaseKeeper.Settings(ELECTION, checkpoints));
    }

    private static final class FakeLeader implements Leader {
        private boolean elected;
        private final List<Command> unapplied = new ArrayList<>();
        private final LeaseBacklog backlog = new LeaseBacklog(
                (after, visitor) -> {
                    visitor.accept(ByteBuffer.wrap(CommandCodec.encode(1, 1, unapplied)), 1);
                    return OptionalLong.of(1);
                },
                () -> 0);
        private OptionalLong term = OptionalLong.of(2);
        private CompletableFuture<Void> confirmation = CompletableFuture.completedFuture(null);
        private CompletableFuture<Void> allApplied = CompletableFuture.completedFuture(null);

        @Override
        public long term() {
            return term.orElse(2);
        }

        @Override
        public boolean isElected() {
            return elected;
        }

        @Override
        public CompletableFuture<Boolean> hasPendingChange(long lease) {
            return CompletableFuture.completedFuture(backlog.mayChange(lease));
        }

        @Override
        public OptionalLong readyTerm() {
            return term;
        }

        @Override
        public CompletableFuture<Void> confirm() {
            return confirmation.thenCompose(leads -> allApplied);
        }

        @Override
        public CompletableFuture<Void> confirmLead() {
            return confirmation;
        }
    }

    /** A single-member Raft log whose apply the test can pause. */
    private final class FakeLog {
        private final StateMachine state = StateMachine.open(new MemoryEngine(), MvccConfig.DEFAULT);
        private final List<Command> proposed = new ArrayList<>();
        private final List<Runnable> waiting = new ArrayList<>();
        private boolean applyPaused;

        CompletableFuture<Outcome> submit(Command command) {
            proposed.add(command);
            CompletableFuture<Outcome> outcome = new CompletableFuture<>();
            waiting.add(() -> {
                Outcome applied = state.apply(command, 1, leader.term.orElse(0));
                state.commit(state.appliedIndex() + 1, leader.term.orElse(0));
                outcome.complete(applied);
            });
            if (!applyPaused) {
                applyAll();
            }
            return outcome;
        }

        void applyAll() {
            List<Runnable> all = List.copyOf(waiting);
            waiting.clear();
            all.forEach(Runnable::run);
        }

        List<Command> expiryCommands() {
            return proposed.stream()
                    .filter(Command.RevokeExpired.class::isInstance)
                    .toList();
        }
    }

    private void grant(long id, long ttl) {
        log.submit(new Command.LeaseGrant(Requests.grant(id, ttl)));
    }

    private void put(String key, long lease) {
        log.submit(new Command.Put(Requests.put(key, "", lease)));
    }

    private void advance(Duration by) {
        time.addAndGet(by.toNanos());
    }

    @Test
    void expiredLeaseIsRevokedThroughTheLog() {
        keeper.round();
        grant(1, 10);

        advance(Duration.ofMillis(9_999));
        assertThat(keeper.round()).isEqualTo(Duration.ofMillis(1).toNanos());
        assertThat(log.expiryCommands()).isEmpty();

        advance(Duration.ofMillis(1));
        keeper.round();
        assertThat(log.expiryCommands()).containsExactly(new Command.RevokeExpired(List.of(1L), 2));
        assertThat(log.state.leases().size()).isZero();
        assertThat(keeper.round()).isEqualTo(PAUSE);
    }

    @Test
    void newLeaderDelaysRenewalsThatUnappliedEntriesMayAffect() {
        for (long id = 1; id <= 5; id++) {
            grant(id, 10);
        }
        log.submit(checkpointOf(2));
        leader.unapplied.addAll(List.of(
                checkpointOf(3),
                new Command.RevokeExpired(List.of(4L), 2),
                new Command.LeaseRevoke(LeaseRevokeRequest.newBuilder().setID(5).build())));
        leader.term = OptionalLong.empty();
        leader.elected = true;
        leader.allApplied = new CompletableFuture<>();

        assertThat(keeper.renew(1)).isCompletedWithValue(10L);
        var waiting = Stream.of(2L, 3L, 4L, 5L, 6L).map(keeper::renew).toList();
        assertThat(waiting).noneMatch(CompletableFuture::isDone);

        leader.term = OptionalLong.of(2);
        leader.unapplied.forEach(log::submit);
        leader.allApplied.complete(null);
        keeper.round();
        assertThat(waiting.stream().map(renewal -> renewal.getNow(-1L))).containsExactly(10L, 10L, 0L, 0L, 0L);
    }

    private static Command checkpointOf(long id) {
        var request = LeaseCheckpointRequest.newBuilder();
        request.addCheckpointsBuilder().setID(id).setRemainingTTL(3);
        return new Command.LeaseCheckpoint(request.build());
    }

    /** The leader stops for a transfer, runs the action, and leads again in the same term. */
    private void failTransfer(Duration length, Runnable meanwhile) {
        leader.term = OptionalLong.empty();
        keeper.leadershipChanged();
        keeper.round();
        meanwhile.run();
        advance(length);
        leader.term = OptionalLong.of(2);
        keeper.leadershipChanged();
        keeper.round();
    }

    private void assertExpiresIn(Duration time, long id) {
        advance(time.minusNanos(1));
        keeper.round();
        assertThat(log.state.leases().find(id)).isPresent();
        advance(Duration.ofNanos(1));
        keeper.round();
        assertThat(log.state.leases().find(id)).isEmpty();
    }

    @Test
    void failedTransferKeepsTheDeadline() {
        keeper.round();
        grant(1, 300);
        advance(Duration.ofSeconds(100));

        failTransfer(Duration.ofSeconds(2), () -> {});

        assertExpiresIn(Duration.ofSeconds(198), 1);
    }

    @Test
    void completedTransferAndReelectionRestartTheLease() {
        keeper.round();
        grant(1, 300);
        advance(Duration.ofSeconds(100));
        leader.term = OptionalLong.empty();
        keeper.leadershipChanged();

        leader.term = OptionalLong.of(4);
        keeper.round();

        assertExpiresIn(Duration.ofSeconds(301), 1);
    }

    @Test
    void leaseThatFallsDueDuringAFailedTransferCanStillBeRenewed() {
        keeper.round();
        grant(1, 10);
        grant(2, 10);
        advance(Duration.ofSeconds(9));

        failTransfer(Duration.ofSeconds(2), () -> assertFailsWith(EtcdError.NO_LEADER, keeper.renew(1)));

        assertThat(keeper.renew(1)).isCompletedWithValue(10L);
        assertExpiresIn(ELECTION, 2);
        assertExpiresIn(Duration.ofSeconds(9), 1);
    }

    @Test
    void leaseGrantedDuringAFailedTransferGetsItsFullTtl() {
        keeper.round();

        failTransfer(Duration.ofSeconds(2), () -> grant(1, 10));

        assertExpiresIn(Duration.ofSeconds(10), 1);
    }

    @Test
    void failedTransferDoesNotReviveALeaseWhoseRevocationIsInTheLog() {
        keeper.round();
        grant(1, 10);
        advance(Duration.ofSeconds(10));
        log.applyPaused = true;
        keeper.round();

        failTransfer(Duration.ofSeconds(1), () -> {});
        CompletableFuture<Long> late = keeper.renew(1);
        log.applyAll();

        assertThat(late).isCompletedWithValue(0L);
    }

    @Test
    void leaderBackFromAFailedTransferKeepsTheTtlThatItPromisesDuringABacklog() {
        keeper.round();
        grant(1, 10);
        advance(Duration.ofSeconds(8));
        leader.elected = true;

        failTransfer(Duration.ofSeconds(1), () -> assertThat(keeper.renew(1)).isCompletedWithValue(10L));

        assertExpiresIn(Duration.ofSeconds(9), 1);
    }

    @Test
    void renewalThatAnUnreportedTransferBlocksKeepsTheLeaseAlive() {
        keeper.round();
        grant(1, 10);
        advance(Duration.ofSeconds(9));
        leader.confirmation = new CompletableFuture<>();
        CompletableFuture<Long> renewal = keeper.renew(1);

        advance(Duration.ofSeconds(2));
        keeper.round();
        assertThat(renewal).isNotDone();
        leader.confirmation.complete(null);

        assertThat(renewal).isCompletedWithValue(10L);
        assertExpiresIn(Duration.ofSeconds(10), 1);
    }

    @Test
    void renewalWaitsForAGrantThatTheQueueHasNotReceivedYet() {
        keeper.round();
        grant(1, 10);
        queue.revoked(1); // as between the store's publication and its notification
        leader.allApplied = new CompletableFuture<>();

        CompletableFuture<Long> renewal = keeper.renew(1);
        assertThat(renewal).isNotDone();
        queue.granted(new Lease(1, 10, 0));
        leader.allApplied.complete(null);

        assertThat(renewal).isCompletedWithValue(10L);
    }

    @Test
    void failedTransferDoesNotPostponeACheckpoint() {
        try (LeaseKeeper checkpointing = keeper(true)) {
            checkpointing.round();
            grant(1, 3600);
            advance(Duration.ofMinutes(4));
            leader.term = OptionalLong.empty();
            checkpointing.leadershipChanged();
            leader.term = OptionalLong.of(2);
            checkpointing.round();

            advance(Duration.ofMinutes(1));
            checkpointing.round();

            assertThat(log.state.leases().find(1)).contains(new Lease(1, 3600, 3300));
        }
    }

    @Test
    void followerExpiresNoLeases() {
        leader.term = OptionalLong.empty();
        keeper.round();
        grant(1, 10);
        advance(Duration.ofDays(1));

        assertThat(keeper.round()).isEqualTo(PAUSE);
        assertThat(log.expiryCommands()).isEmpty();
        assertFailsWith(EtcdError.NO_LEADER, keeper.renew(1));
        assertFailsWith(EtcdError.NO_LEADER, keeper.timeToLive(1));
    }

    @Test
    void newTermResetsTheTtlAndAddsAnElectionTimeout() {
        keeper.round();
        grant(1, 10);
        advance(Duration.ofSeconds(9));
        leader.term = OptionalLong.of(3);
        keeper.round();

        advance(Duration.ofMillis(10_999));
        keeper.round();
        assertThat(log.expiryCommands()).isEmpty();
        advance(Duration.ofMillis(1));
        keeper.round();
        assertThat(log.expiryCommands()).containsExactly(new Command.RevokeExpired(List.of(1L), 3));
    }

    @Test
    void expiryIsNotProposedUntilLeadershipIsConfirmed() {
        keeper.round();
        grant(1, 10);
        advance(Duration.ofSeconds(10));
        leader.confirmation = new CompletableFuture<>();
        keeper.round();
        assertThat(log.expiryCommands()).isEmpty();

        leader.confirmation.complete(null);
        assertThat(log.expiryCommands()).hasSize(1);
    }

    @Test
    void unconfirmedLeaderProposesNothingAndRetriesIfStillLeader() {
        keeper.round();
        grant(1, 10);
        advance(Duration.ofSeconds(10));
        leader.confirmation = CompletableFuture.failedFuture(new IllegalStateException("no quorum"));
        keeper.round();
        assertThat(log.expiryCommands()).isEmpty();

        leader.confirmation = CompletableFuture.completedFuture(null);
        advance(Duration.ofSeconds(3));
        keeper.round();
        assertThat(log.expiryCommands()).hasSize(1);
        assertThat(log.state.leases().size()).isZero();
    }

    @Test
    void expiryFromAnEarlierTermHasNoEffect() {
        keeper.round();
        grant(1, 10);
        advance(Duration.ofSeconds(10));
        log.applyPaused = true;
        keeper.round();
        leader.term = OptionalLong.of(3);
        keeper.leadershipChanged();
        log.applyAll();

        assertThat(log.state.leases().find(1)).contains(new Lease(1, 10, 0));
    }

    @Test
    void oneBatchIsInFlightAtATime() {
        keeper.round();
        for (long id = 1; id <= 2_500; id++) {
            grant(id, 10);
        }
        advance(Duration.ofSeconds(10));
        log.applyPaused = true;
        assertThat(keeper.round()).isEqualTo(PAUSE);
        assertThat(keeper.round()).isEqualTo(PAUSE);
        assertThat(log.expiryCommands()).hasSize(1);

        log.applyPaused = false;
        log.applyAll();
        while (keeper.round() == 0) {
            assertThat(log.expiryCommands().size()).isLessThan(10);
        }
        assertThat(log.expiryCommands()).hasSize(3);
        assertThat(log.state.leases().size()).isZero();
    }

    @Test
    void leasesWithManyKeysExpireInSeparateEntries() {
        keeper.round();
        for (long id = 1; id <= 3; id++) {
            grant(id, 10 + id);
            for (int i = 0; i < 6_000; i++) {
                put(id + "/" + i, id);
            }
        }
        advance(Duration.ofSeconds(13));

        while (keeper.round() == 0) {
            assertThat(log.expiryCommands().size()).isLessThan(10);
        }

        assertThat(log.expiryCommands())
                .containsExactly(
                        new Command.RevokeExpired(List.of(1L, 2L), 2), new Command.RevokeExpired(List.of(3L), 2));
        assertThat(log.state.store().liveKeys()).isZero();
    }

    @Test
    void batchThatNeverCompletesDoesNotBlockLaterOnes() {
        keeper.round();
        grant(1, 10);
        grant(2, 15);
        advance(Duration.ofSeconds(10));
        log.applyPaused = true;
        keeper.round();
        advance(Duration.ofSeconds(9));
        keeper.round();
        assertThat(log.expiryCommands()).hasSize(1);
        advance(Duration.ofSeconds(1));
        keeper.round();
        assertThat(log.expiryCommands()).hasSize(2);
    }

    @Test
    void renewalRestoresTheFullTtl() {
        grant(1, 10);
        assertThat(keeper.renew(1).join()).isEqualTo(10); // before the first expiry check
        advance(Duration.ofSeconds(9));
        assertThat(keeper.renew(1).join()).isEqualTo(10);
        advance(Duration.ofSeconds(9));
        keeper.round();
        assertThat(log.expiryCommands()).isEmpty();
        assertThat(keeper.renew(7).join()).isZero();
    }

    @Test
    void renewalOfAKnownLeaseDoesNotWaitForApply() {
        keeper.round();
        grant(1, 10);
        leader.allApplied = new CompletableFuture<>();

        assertThat(keeper.renew(1)).isCompletedWithValue(10L);
        CompletableFuture<Long> perhapsJustGranted = keeper.renew(7);
        assertThat(perhapsJustGranted).isNotDone();
        leader.allApplied.complete(null);
        assertThat(perhapsJustGranted).isCompletedWithValue(0L);
    }

    @Test
    void lateRenewalWaitsForRevocationAndReturnsZero() {
        keeper.round();
        grant(1, 10);
        advance(Duration.ofSeconds(10));
        CompletableFuture<Long> late = keeper.renew(1);
        assertThat(late).isNotDone();

        log.applyPaused = true;
        keeper.round();
        CompletableFuture<Long> later = keeper.renew(1);
        assertThat(later).isNotDone();
        log.applyAll();

        assertThat(late).isCompletedWithValue(0L);
        assertThat(later).isCompletedWithValue(0L);
    }

    @Test
    void renewalWaitingForRevocationIsNotifiedOfALeaderChange() {
        keeper.round();
        grant(1, 10);
        advance(Duration.ofSeconds(10));
        CompletableFuture<Long> late = keeper.renew(1);

        leader.term = OptionalLong.empty();
        keeper.leadershipChanged();

        assertFailsWith(EtcdError.LEADER_CHANGED, late);
    }

    @Test
    void unconfirmedLeaderAcknowledgesNoRenewal() {
        keeper.round();
        grant(1, 10);
        leader.confirmation = CompletableFuture.failedFuture(new IllegalStateException("no quorum"));

        assertFailsWith(EtcdError.NOT_PRIMARY_LESSOR, keeper.renew(1));
    }

    @Test
    void timeToLiveIsRoundedDownAndRenewsNothing() {
        keeper.round();
        grant(1, 10);
        assertThat(keeper.timeToLive(1).join()).isEqualTo(new LeaseTime(10, 10));
        advance(Duration.ofMillis(1));
        assertThat(keeper.timeToLive(1).join()).isEqualTo(new LeaseTime(9, 10));
        advance(Duration.ofSeconds(10));
        assertThat(keeper.timeToLive(1).join()).isEqualTo(new LeaseTime(0, 10));
        assertThat(keeper.timeToLive(7).join()).isEqualTo(LeaseTime.UNKNOWN);
        keeper.round();
        assertThat(keeper.timeToLive(1).join()).isEqualTo(LeaseTime.UNKNOWN);
    }

    @Test
    void featureGateCheckpointsLongLeasesEveryFiveMinutes() {
        LeaseKeeper checkpointing = keeper(true);
        checkpointing.round();
        grant(1, 1000);
        advance(Duration.ofMinutes(5));
        checkpointing.round();
        assertThat(log.state.leases().find(1)).contains(new Lease(1, 1000, 700));
    }

    @Test
    void lateRenewalsShareAnEntryThatFollowsTheirCheckpoints() {
        keeper.round();
        grant(1, 10);
        grant(2, 10);
        log.proposed.clear();
        advance(Duration.ofSeconds(6));
        leader.confirmation = new CompletableFuture<>();
        keeper.round();
        CompletableFuture<Void> slowConfirmation = leader.confirmation;
        leader.confirmation = CompletableFuture.completedFuture(null);

        var renewals = List.of(keeper.renew(1), keeper.renew(2));
        keeper.round();
        assertThat(renewals).noneMatch(CompletableFuture::isDone);
        slowConfirmation.complete(null);
        assertThat(log.state.leases().find(1)).contains(new Lease(1, 10, 4));
        keeper.round();

        assertThat(renewals).allMatch(renewal -> renewal.getNow(0L) == 10);
        assertThat(log.state.leases().all()).containsExactlyInAnyOrder(new Lease(1, 10, 0), new Lease(2, 10, 0));
        assertThat(log.proposed).hasSize(2);
    }

    @Test
    void timeWithoutAQuorumIsNotCheckpointed() {
        keeper.round();
        grant(1, 10);
        leader.confirmation = new CompletableFuture<>();
        advance(Duration.ofSeconds(9));
        keeper.round();

        elect();
        leader.confirmation.complete(null);

        assertExpiresIn(Duration.ofSeconds(10).plus(ELECTION), 1);
    }

    @ParameterizedTest
    @ValueSource(longs = {2, 3, 5, 60, 3600})
    void leaseThatIsRenewedOnTimeAddsNoEntries(long ttl) {
        keeper.round();
        grant(1, ttl);
        for (int i = 0; i < 10; i++) {
            advance(Duration.ofMillis(ttl * 1000 / 3 + 500)); // etcd's Go client checks twice a second
            keeper.round();
            assertThat(keeper.renew(1)).isCompletedWithValue(ttl);
        }

        assertThat(log.proposed).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"5, 4", "20, 13", "60, 35", "3600, 600"})
    void abandonedLeaseExpiresAlthoughLeadersChange(long ttl, long termSeconds) {
        keeper.round();
        grant(1, ttl);

        long seconds = 0;
        while (log.state.leases().size() > 0 && seconds < 3 * ttl) {
            advance(Duration.ofSeconds(1));
            if (++seconds % termSeconds == 0) {
                elect();
            }
            keeper.round();
        }

        assertThat(seconds).isBetween(ttl, 3 * ttl - 1);
    }

    private void elect() {
        leader.term = OptionalLong.of(leader.term() + 1);
        keeper.round();
    }

    @Test
    void backgroundThreadExpiresLeasesAndStops() throws Exception {
        ExpiryQueue realQueue = new ExpiryQueue(System::nanoTime);
        log.state.leases().addListener(realQueue);
        CompletableFuture<Command> proposed = new CompletableFuture<>();
        List<Thread> threads = new ArrayList<>();
        try (LeaseKeeper running = new LeaseKeeper(
                realQueue,
                log.state.leases(),
                leader,
                command -> {
                    proposed.complete(command);
                    return new CompletableFuture<>();
                },
                Runnable::run,
                System::nanoTime,
                new LeaseKeeper.Settings(Duration.ZERO, false))) {
            grant(1, 0);
            running.start(task -> {
                Thread thread = new Thread(task, "lease");
                threads.add(thread);
                return thread;
            });
            assertThat(proposed.get(10, TimeUnit.SECONDS)).isEqualTo(new Command.RevokeExpired(List.of(1L), 2));
        }
        assertThat(threads.get(0).isAlive()).isFalse();
    }

    private static void assertFailsWith(EtcdError error, CompletableFuture<?> future) {
        assertThatThrownBy(future::join)
                .isInstanceOf(CompletionException.class)
                .cause()
                .isInstanceOfSatisfying(
                        EtcdException.class,
                        failure -> assertThat(failure.error()).isEqualTo(error));
    }
}
