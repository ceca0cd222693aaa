package io.metastore.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.core.State;
import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.storage.Directories;
import io.metastore.raft.internal.storage.Vote;
import io.metastore.raft.log.LogOptions;
import io.metastore.raft.log.SegmentedLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import org.apache.commons.lang3.reflect.FieldUtils;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Timeout(60)
@Tag("long")
class SoleVoterTest {
    private static final long ADDED = 1000;

    @TempDir
    private Path directory;

    @Test
    void forcedSoleVoterAppliesItsWholeLog() throws Exception {
        try (LocalGroup group = new LocalGroup(directory, 3)) {
            group.startAll();
            group.addMany(10);
            group.awaitAgreement();
            long sum = group.machine(2).sum();
            for (long id = 1; id <= 3; id++) {
                group.stop(id);
            }

            // Discard the state, so that the member must replay the whole log.
            group.forget(2);
            force(group, 2);
            group.start(2);

            assertThat(group.awaitLeader()).isEqualTo(2);
            assertThat(group.machine(2).sum()).isEqualTo(sum + ADDED);
            assertThat(group.node(2).isSoleVoter()).isTrue();
            assertThat(group.node(2).members()).isEqualTo(RaftMembers.ofVoters(Set.of(2L)));
            assertThat(group.add(5)).isEqualTo(sum + ADDED + 5);
            assertThat(group.read(2).get()).isEqualTo(sum + ADDED + 5);

            group.stop(2);
            group.start(2);
            assertThat(group.add(1)).isEqualTo(sum + ADDED + 6);
            assertThat(group.fatal).isEmpty();
        }
    }

    @Test
    void forcedSoleVoterStartsFromItsSnapshot() throws Exception {
        try (LocalGroup group = new LocalGroup(directory, 3)) {
            group.startAll();
            group.addMany(10);
            group.awaitAgreement();
            long sum = group.machine(3).sum();
            group.node(3).snapshotNow().get();
            for (long id = 1; id <= 3; id++) {
                group.stop(id);
            }

            group.forget(3);
            force(group, 3);
            group.start(3);

            assertThat(group.awaitLeader()).isEqualTo(3);
            LocalGroup.eventually(
                    "all entries to be applied", () -> group.machine(3).sum() == sum + ADDED);
            assertThat(group.fatal).isEmpty();
        }
    }

    /** The data volume was put back from a snapshot, and the log is on another volume. */
    @Test
    void forceTakesTheTermOfALogThatIsNewerThanTheVote() throws Exception {
        try (LocalGroup group = new LocalGroup(directory, 1)) {
            long sum = 0;
            for (int start = 0; start < 3; start++) {
                group.start(1);
                assertThat(group.awaitLeader()).isEqualTo(1);
                sum = group.add(1);
                group.stop(1);
            }
            new Vote(1, PeerIds.of(1).toString()).write(Directories.meta(group.dirOf(1)), true);
            group.forget(1);

            force(group, 1);
            group.start(1);

            assertThat(group.awaitLeader()).isEqualTo(1);
            assertThat(group.add(5)).isEqualTo(sum + ADDED + 5);
            assertThat(group.fatal).isEmpty();
        }
    }

    /** The member's peers were lost while it was catching up. */
    @Test
    void forcedSoleVoterStartsFromASnapshotAheadOfItsLog() throws Exception {
        try (LocalGroup group = new LocalGroup(directory, 3)) {
            Set<Long> voters = Set.of(1L, 2L, 3L);
            RaftSeed.write(group.dirOf(1), voters, 20, 2, SoleVoterTest::saveNothing);
            Path leader = directory.resolve("leader");
            RaftSeed.write(leader, voters, 50, 2, SoleVoterTest::saveNothing);
            Path received = Directories.snapshot(group.dirOf(1));
            Files.move(Directories.snapshot(leader).resolve("snapshot_50"), received.resolve("snapshot_50"));

            force(group, 1);
            group.start(1);

            assertThat(group.awaitLeader()).isEqualTo(1);
            assertThat(group.add(1)).isEqualTo(ADDED + 1);
        }
    }

    private static void saveNothing(Path state) throws IOException {
        new CounterMachine().save(state).finish();
    }

    @Test
    void canBeForcedTwice() throws Exception {
        try (LocalGroup group = new LocalGroup(directory, 3)) {
            group.startAll();
            group.awaitAgreement();
            long sum = group.machine(1).sum();
            for (long id = 1; id <= 3; id++) {
                group.stop(id);
            }

            force(group, 1);
            force(group, 1);
            group.start(1);

            assertThat(group.add(1)).isEqualTo(sum + 2 * ADDED + 1);
        }
    }

    @Test
    void rejectsAMemberWithoutData() {
        try (LocalGroup group = new LocalGroup(directory, 3)) {
            assertThatThrownBy(() -> force(group, 1))
                    .isInstanceOf(RaftStartException.class)
                    .hasMessageContaining("no data to recover from");
        }
    }

    /** A supervisor restarts the member with the same flags. */
    @Test
    void soleVoterKilledAfterItsFirstVoteStarts() throws Exception {
        try (LocalGroup group = new LocalGroup(directory, 1)) {
            voteOnce(group.dirOf(1));

            force(group, 1);
            group.start(1);

            assertThat(group.add(5)).isEqualTo(5);
        }
    }

    /** Repeated, because the starting thread and the timer then race for the node's lock. */
    @RepeatedTest(5)
    void soleVoterStartsAlthoughItsFirstElectionTimesOut() throws Exception {
        Logger jraftLog = (Logger) LoggerFactory.getLogger(NodeImpl.class);
        try (LocalGroup group = new LocalGroup(directory, 1)) {
            CompletableFuture<Boolean> locked = new CompletableFuture<>();
            AppenderBase<ILoggingEvent> stall = new AppenderBase<>() {
                @Override
                protected void append(ILoggingEvent event) {
                    if (event.getMessage().contains("start vote and grant vote self") && !locked.isDone()) {
                        new Thread(() -> lockLogDuringElection(group.jraft(1), locked)).start();
                        locked.join();
                    }
                }
            };
            stall.start();
            jraftLog.addAppender(stall);
            jraftLog.setLevel(Level.INFO);

            group.start(1);

            assertThat(locked).isCompletedWithValue(true);
            assertThat(group.add(5)).isEqualTo(5);
            assertThat(group.read(1).get()).isEqualTo(5);
            assertThat(group.fatal).isEmpty();
        } finally {
            jraftLog.setLevel(null);
            jraftLog.detachAndStopAllAppenders();
        }
    }

    /** The candidate waits for the log's lock without the node's, so its vote timer can depose it. */
    private static void lockLogDuringElection(NodeImpl node, CompletableFuture<Boolean> locked) {
        try {
            Lock lock = (Lock) FieldUtils.readField(FieldUtils.readField(node, "logManager", true), "writeLock", true);
            lock.lock();
            try {
                locked.complete(true);
                LocalGroup.eventually("the campaign", () -> node.getNodeState() == State.STATE_CANDIDATE);
                LocalGroup.eventually("the vote timeout", () -> node.getNodeState() == State.STATE_FOLLOWER);
            } finally {
                lock.unlock();
            }
        } catch (Exception failure) {
            locked.completeExceptionally(failure);
        }
    }

    @Test
    void rejectsAMemberOfALargerClusterThatHasOnlyVoted() throws Exception {
        try (LocalGroup group = new LocalGroup(directory, 3)) {
            voteOnce(group.dirOf(1));

            assertThatThrownBy(() -> force(group, 1))
                    .isInstanceOf(RaftStartException.class)
                    .hasMessageContaining("no data to recover from");
        }
    }

    /** Writes a vote file and an empty log. */
    private static void voteOnce(Path dir) throws IOException {
        Directories.create(dir);
        SegmentedLog.open(Directories.log(dir), LogOptions.DEFAULT, false).close();
        new Vote(1, PeerIds.of(1).toString()).write(Directories.meta(dir), true);
    }

    @Test
    void rejectsARunningMember() throws Exception {
        try (LocalGroup group = new LocalGroup(directory, 1)) {
            group.startAll();
            assertThatThrownBy(() -> force(group, 1))
                    .isInstanceOf(RaftStartException.class)
                    .hasMessageContaining("another member is running");
        }
    }

    private static void force(LocalGroup group, long id) throws RaftStartException {
        SoleVoter.force(
                group.config(id),
                group.machine(id),
                ByteBuffer.allocate(Long.BYTES).putLong(0, ADDED));
    }
}
