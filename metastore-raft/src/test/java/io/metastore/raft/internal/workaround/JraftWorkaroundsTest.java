package io.metastore.raft.internal.workaround;

import static io.metastore.raft.LocalGroup.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.ReplicatorGroup;
import com.alipay.sofa.jraft.core.Replicator;
import io.metastore.raft.CommittedEntry;
import io.metastore.raft.CounterMachine;
import io.metastore.raft.LocalGroup;
import io.metastore.raft.PeerTransport;
import io.metastore.raft.RaftMembers;
import io.metastore.raft.RaftNode;
import io.metastore.raft.SnapshotWork;
import io.metastore.raft.internal.runtime.PeerIds;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("long")
class JraftWorkaroundsTest {
    @TempDir
    Path dir;

    @Test
    void jraftHasTheReviewedVersion() {
        assertThat(Node.class
                        .getProtectionDomain()
                        .getCodeSource()
                        .getLocation()
                        .getPath())
                .as("review the list in package-info.java before changing this version")
                .endsWith("/jraft-core-1.4.1.jar");
    }

    @Test
    void voterThatHasAlreadyCaughtUpIsAddedWithoutAWrite() throws Exception {
        try (LocalGroup group = new LocalGroup(dir, 3)) {
            group.electionTimeout = Duration.ofSeconds(2);
            long leader = group.startAll().awaitLeader();
            long added = group.awaitFollower();
            RaftNode node = group.node(leader);
            RaftMembers all = node.members();
            node.changeMembers(RaftMembers.ofVoters(
                            all.voters().stream().filter(id -> id != added).toList()))
                    .get();
            var jraft = (PatchedNode) NodeManager.getInstance().get("local", PeerIds.of(leader));
            ReplicatorGroup replicators = jraft.internals().replicators();
            replicators.addReplicator(PeerIds.of(added));
            eventually(
                    "the acknowledgement",
                    () -> Replicator.getNextIndex(replicators.getReplicator(PeerIds.of(added))) > node.lastLogIndex());

            node.changeMembers(all).get(20, TimeUnit.SECONDS);

            assertThat(node.isCommittedVoter(added)).isTrue();
        }
    }

    @Test
    void leaderAndFollowerReplaceAnUpToDateSnapshot() throws Exception {
        AtomicInteger saves = new AtomicInteger();
        try (LocalGroup group = new LocalGroup(dir, 2)) {
            for (long id = 1; id <= 2; id++) {
                group.run(id, new CounterMachine() {
                    @Override
                    public SnapshotWork save(Path target) throws IOException {
                        saves.incrementAndGet();
                        return super.save(target);
                    }
                });
            }
            group.startAll().awaitAgreement();
            for (long id = 1; id <= 2; id++) {
                RaftNode node = group.node(id);
                eventually("the last entry", () -> node.appliedIndex() == node.lastLogIndex());
                node.snapshotNow().get();
                int before = saves.get();
                long applied = node.appliedIndex();

                node.replaceSnapshot(() -> {
                            group.node(group.awaitLeader()).propose(new CounterMachine.Add(0));
                            eventually("the no-op", () -> node.appliedIndex() > applied);
                        })
                        .get();

                assertThat(saves).hasValue(before + 1);
            }
        }
    }

    @Test
    void snapshotReplacementWaitsForTheNewEntry() throws Exception {
        Iterator<Long> appliedIndexes = List.of(7L, 7L, 8L).iterator();

        SnapshotReplacement.prepare(appliedIndexes::next, () -> {}, Duration.ofSeconds(1));

        assertThat(appliedIndexes).isExhausted();
    }

    @Test
    void heartbeatTimersRunOnTheEventLoopOfTheTransport() throws Exception {
        AtomicInteger timers = new AtomicInteger();
        var loop = new ScheduledThreadPoolExecutor(1) {
            @Override
            public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
                if (task.getClass().getNestHost() == HeartbeatScheduler.class) {
                    timers.incrementAndGet();
                }
                return super.schedule(task, delay, unit);
            }
        };
        try (LocalGroup group = new LocalGroup(dir, 2)) {
            group.transport = new PeerTransport() {
                @Override
                public AutoCloseable listen(long self, Service service) throws IOException {
                    return group.network.listen(self, service);
                }

                @Override
                public Client connect(long self) {
                    return group.network.connect(self);
                }

                @Override
                public Optional<ScheduledExecutorService> eventLoop() {
                    return Optional.of(loop);
                }
            };
            group.startAll().awaitLeader();

            eventually("heartbeats on the loop", () -> timers.get() >= 5);
        } finally {
            loop.shutdownNow();
        }
    }

    @Test
    void snapshotWaitsForAnEntryThatJraftHasNotCountedYet() throws Exception {
        CompletableFuture<Void> resume = new CompletableFuture<>();
        try (LocalGroup group = new LocalGroup(dir, 1)) {
            group.run(1, new CounterMachine() {
                @Override
                public void apply(List<CommittedEntry> batch) {
                    super.apply(batch);
                    if (sum() > 1) {
                        resume.join();
                    }
                }
            });
            group.startAll().awaitAgreement();
            RaftNode node = group.node(1);
            node.snapshotNow().get();
            CounterMachine.Add add = new CounterMachine.Add(1);
            node.propose(add);
            add.sum.get();

            CompletableFuture<Void> snapshot = node.snapshotNow();
            try {
                assertThatThrownBy(() -> snapshot.get(300, TimeUnit.MILLISECONDS))
                        .isInstanceOf(TimeoutException.class);
            } finally {
                resume.complete(null);
            }
            snapshot.get();
        }
    }
}
