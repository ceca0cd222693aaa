package io.metastore.raft;

import static io.metastore.raft.LocalGroup.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.raft.CounterMachine.Add;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three members in one JVM. */
@Timeout(90)
@Tag("long")
class RaftGroupTest {

    @TempDir
    Path dir;

    private LocalGroup group;

    @BeforeEach
    void make() {
        group = new LocalGroup(dir, 3);
    }

    @AfterEach
    void close() {
        group.close();
        assertThat(group.fatal).isEmpty();
    }

    @Test
    void electsALeaderAndReplicates() throws Exception {
        group.startAll();
        group.addMany(1000);
        group.awaitAgreement();
        assertThat(group.running().values().stream()
                        .filter(node -> node.leadership().self()))
                .hasSize(1);
    }

    /** A jraft follower buffers 64 MiB of unapplied entries. The leader would keep resending the later ones. */
    @Test
    void leaderStopsSendingEntriesToAFollowerWithAFullBuffer() throws Exception {
        CompletableFuture<Void> unblock = new CompletableFuture<>();
        group.run(3, new CounterMachine() {
            @Override
            public void apply(List<CommittedEntry> batch) {
                unblock.join();
                super.apply(batch);
            }
        });
        AtomicInteger callsSinceEntries = new AtomicInteger();
        group.transport = new Wiretap(group.network, call -> {
            if (call.to() == 3) {
                callsSinceEntries.updateAndGet(calls -> call.body().size() > 1_000 ? 0 : calls + 1);
            }
            call.passOn();
        });
        group.electionTimeout = Duration.ofSeconds(3);
        group.start(1);
        group.start(2);
        RaftNode leader = group.node(group.awaitLeader());
        try {
            group.start(3);
            for (int i = 0; i < 70; i++) {
                CounterMachine.Add add = new CounterMachine.Add(1, 1 << 20);
                leader.propose(add);
                group.acknowledged = add.sum.get(20, TimeUnit.SECONDS);
            }
            callsSinceEntries.set(0);

            eventually("heartbeats and probes alone", () -> callsSinceEntries.get() > 40);
            assertThat(leader.lastLogIndexOf(3).orElseThrow()).isLessThan(70);
        } finally {
            unblock.complete(null);
        }
        group.awaitAgreement();
    }

    @Test
    void newLeaderIsKnownAndConfirmedDuringALongApply() throws Exception {
        CompletableFuture<Void> resume = new CompletableFuture<>();
        AtomicInteger applying = new AtomicInteger();
        for (long id = 1; id <= 3; id++) {
            group.run(id, new CounterMachine() {
                @Override
                public void apply(List<CommittedEntry> batch) {
                    if (batch.get(0).proposal() == null) {
                        applying.incrementAndGet();
                        resume.join();
                    }
                    super.apply(batch);
                }
            });
        }
        group.electionTimeout = Duration.ofSeconds(2);
        long old = group.startAll().awaitLeader();
        try {
            group.add(old, 42);
            eventually("both followers to block", () -> applying.get() == 2);
            group.stop(old);

            var nodes = group.running().values();
            eventually(
                    "a new leader",
                    () -> nodes.stream()
                            .allMatch(node -> group.running()
                                    .containsKey(node.latestLeadership().leaderMemberId())));
            RaftNode leader =
                    group.node(nodes.iterator().next().latestLeadership().leaderMemberId());
            CompletableFuture<Void> confirmed = new CompletableFuture<>();
            leader.reads().confirmLead(() -> confirmed.complete(null), confirmed::completeExceptionally);
            confirmed.get();

            List<Long> backlog = new ArrayList<>();
            assertThat(leader.readCommitted(0, (data, index) -> backlog.add(data.getLong())))
                    .isPresent();
            assertThat(backlog).containsExactly(42L);
            assertThat(leader.latestLeadership().ready()).isFalse();
        } finally {
            resume.complete(null);
        }
    }

    @Test
    void followsANewLeaderWhenTheOldOneStops() throws Exception {
        group.startAll();
        group.addMany(100);
        long old = group.awaitLeader();
        group.stop(old);

        assertThat(group.awaitLeader()).isNotEqualTo(old);
        group.addMany(100);

        group.start(old);
        group.awaitAgreement();
    }

    @Test
    void readsOnEveryMemberSeeAcknowledgedWrites() throws Exception {
        group.startAll();
        for (int i = 1; i <= 50; i++) {
            long sum = group.add(1);
            assertThat(sum).isGreaterThanOrEqualTo(i);
            for (long id = 1; id <= 3; id++) {
                assertThat(group.read(id).get(10, TimeUnit.SECONDS))
                        .as("at %d", id)
                        .isGreaterThanOrEqualTo(sum);
            }
        }
    }

    @Test
    void concurrentReadsShareReadIndexRounds() throws Exception {
        group.startAll();
        long follower = group.awaitFollower();
        long leader = group.awaitLeader();
        for (int i = 1; i <= 20; i++) {
            long sum = group.add(1);
            List<CompletableFuture<Long>> reads = new ArrayList<>();
            for (int j = 0; j < 100; j++) {
                reads.add(group.read(follower));
                reads.add(group.read(leader));
            }
            for (CompletableFuture<Long> read : reads) {
                assertThat(read.get(10, TimeUnit.SECONDS)).isGreaterThanOrEqualTo(sum);
            }
        }
    }

    @Test
    void partitionedLeaderServesNoReadsOrWrites() throws Exception {
        group.startAll();
        group.addMany(10);
        long old = group.awaitLeader();
        group.network.cut((from, to) -> from == old || to == old);

        Add lost = new Add(1000);
        group.node(old).propose(lost);
        assertThatThrownBy(() -> group.read(old).get(10, TimeUnit.SECONDS))
                .cause()
                .isInstanceOf(RaftException.Refused.class);
        eventually(
                "another leader",
                () -> group.running().entrySet().stream()
                        .anyMatch(each -> each.getKey() != old
                                && each.getValue().leadership().self()));
        long leader = group.running().entrySet().stream()
                .filter(each ->
                        each.getKey() != old && each.getValue().leadership().self())
                .findFirst()
                .orElseThrow()
                .getKey();
        group.add(leader, 1);
        assertThatThrownBy(() -> lost.sum.get(20, TimeUnit.SECONDS))
                .cause()
                .isInstanceOf(RaftException.OutcomeUnknown.class);

        group.network.cut((from, to) -> false);
        group.awaitAgreement();
        assertThat(group.machine(old).sum())
                .as("the old leader's uncommitted entries are discarded")
                .isLessThan(1000);
    }

    /** The apply thread reports a step-down. While it lags, the node must still reject proposals without appending. */
    @Test
    void proposalAfterStepDownIsRejectedWhileApplyLags() throws Exception {
        AtomicLong behind = new AtomicLong();
        CompletableFuture<Void> isBehind = new CompletableFuture<>();
        CompletableFuture<Void> unblock = new CompletableFuture<>();
        for (long id = 1; id <= 3; id++) {
            long self = id;
            group.run(id, new CounterMachine() {
                @Override
                public void apply(List<CommittedEntry> batch) {
                    if (behind.get() == self) {
                        isBehind.complete(null);
                        unblock.join();
                    }
                    super.apply(batch);
                }
            });
        }
        group.startAll();
        long old = group.awaitLeader();
        behind.set(old);
        group.node(old).propose(new Add(1));
        isBehind.get(20, TimeUnit.SECONDS);

        group.network.cut((from, to) -> from == old || to == old);

        try {
            eventually("a rejected proposal", () -> {
                Add late = new Add(1);
                group.node(old).propose(late);
                return late.sum
                        .handle((sum, failure) -> failure instanceof RaftException.Refused)
                        .join();
            });
            assertThat(group.node(old).leadership().self()).isTrue();
        } finally {
            unblock.complete(null);
        }
    }

    /** The leader's heartbeats do not need the disk, and would prevent an election. */
    @Test
    void leaderWithAStalledDiskTransfersLeadership() throws Exception {
        AtomicLong hanging = new AtomicLong();
        CountDownLatch disk = new CountDownLatch(1);
        group.observers = id -> (RaftObserver) Proxy.newProxyInstance(
                RaftObserver.class.getClassLoader(), new Class<?>[] {RaftObserver.class}, (proxy, method, args) -> {
                    if (method.getName().equals("written") && hanging.get() == id) {
                        disk.await();
                    }
                    return null;
                });
        group.startAll();
        long old = group.awaitLeader();
        hanging.set(old);
        group.node(old).propose(new Add(1));
        group.unknown++;
        try {
            eventually(
                    "another leader",
                    () -> group.running().entrySet().stream()
                            .anyMatch(each -> each.getKey() != old
                                    && each.getValue().leadership().self()));
        } finally {
            disk.countDown();
        }
        group.awaitAgreement();
    }

    /**
     * jraft forgets an unreachable follower during a transfer, and its peers hold no election while they have a leader.
     */
    @Test
    void followerThatWasDownDuringAFailedLeadershipTransferCatchesUp() throws Exception {
        AtomicBoolean lost = new AtomicBoolean();
        group.transport = new Wiretap(group.network, call -> {
            if (!call.method().equals("TimeoutNow") || lost.getAndSet(true)) {
                call.passOn();
            }
        });
        group.start(1);
        group.start(2);
        long leader = group.awaitLeader();

        group.node(leader).transferLeadership(3 - leader);
        group.start(3);

        group.awaitAgreement();
    }

    /** Otherwise the leader would keep trying to promote a learner that stopped just before its promotion. */
    @Test
    void matchIndexOfAStoppedFollowerIsUnknown() throws Exception {
        group.startAll();
        long follower = group.awaitFollower();
        RaftNode leader = group.node(group.awaitLeader());
        eventually(
                "a response from the follower",
                () -> leader.lastLogIndexOf(follower).isPresent());

        group.stop(follower);

        assertThat(leader.lastLogIndexOf(follower)).isEmpty();
    }

    @Test
    void onlyTheLeaderAcceptsProposals() throws Exception {
        group.startAll();
        long follower = group.awaitFollower();
        assertThatThrownBy(() -> group.add(follower, 1))
                .isInstanceOf(ExecutionException.class)
                .cause()
                .isInstanceOf(RaftException.Refused.class);
    }

    @Test
    void memberThatStartsLateReceivesASnapshot() throws Exception {
        group.snapshotEvery = 200;
        group.start(1);
        group.start(2);
        for (int i = 0; i < 10; i++) {
            group.addMany(300);
        }
        for (RaftNode node : group.running().values()) {
            node.snapshotNow().get(10, TimeUnit.SECONDS);
        }
        group.addMany(10);
        group.start(3);
        group.awaitAgreement();
        assertThat(group.machine(3).loads.get()).isPositive();
        group.addMany(10);
        group.awaitAgreement();
        group.stop(3);
        group.start(3);
        group.addMany(10);
        group.awaitAgreement();
    }

    @Test
    void membersConvergeAfterAFullRestart() throws Exception {
        group.startAll();
        group.addMany(100);
        for (long id = 1; id <= 3; id++) {
            group.stop(id);
        }
        group.forget(2);
        group.startAll();
        group.addMany(100);
        group.awaitAgreement();
    }

    /** Otherwise the member would read all entries after its last snapshot only to skip them. */
    @Test
    void restartedMemberResumesFromItsAppliedIndex() throws Exception {
        group.startAll();
        group.addMany(100);
        group.awaitAgreement();
        group.node(1).snapshotNow().get(10, TimeUnit.SECONDS);
        group.addMany(100);
        group.awaitAgreement();
        for (long id = 1; id <= 3; id++) {
            group.stop(id);
        }

        // Start each member alone, so that no peer sends it the commit index. Only member 1 has a snapshot.
        for (long id = 1; id <= 2; id++) {
            long applied = group.machine(id).appliedIndex();
            assertThat(group.start(id).appliedIndex()).isEqualTo(applied).isGreaterThan(200);
            group.stop(id);
        }

        group.startAll();
        group.addMany(100);
        group.awaitAgreement();
    }

    @Test
    void logSurvivesRepeatedLeaderChanges() throws Exception {
        group.startAll();
        for (int i = 0; i < 5; i++) {
            group.addMany(20);
            long leader = group.awaitLeader();
            group.stop(leader);
            group.addMany(20);
            group.start(leader);
        }
        group.awaitAgreement();
    }
}
