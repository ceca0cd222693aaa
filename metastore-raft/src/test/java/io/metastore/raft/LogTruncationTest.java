package io.metastore.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.metastore.raft.internal.snapshot.LogRetention;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(90)
@Tag("long")
class LogTruncationTest {
    private static final int ENTRIES = 20;

    @TempDir
    Path dir;

    @Test
    void membersFreeTheirLogsAndRestartFromTheSnapshot() throws Exception {
        try (LocalGroup group = new LocalGroup(dir, 3)) {
            group.electionTimeout = Duration.ofSeconds(2);
            group.start(1);
            group.start(2);
            fill(group.node(group.awaitLeader()));
            group.acknowledged += ENTRIES;
            group.awaitAgreement();
            for (long id = 1; id <= 2; id++) {
                assertThat(logFiles(group, id)).isGreaterThan(4);
                group.node(id).snapshotNow().get();
                group.node(id).truncateLog();
                assertThat(logFiles(group, id)).isBetween(1L, 2L);
            }
            group.electionTimeout = Duration.ofMillis(500);
            for (long id = 1; id <= 2; id++) {
                group.stop(id);
                group.forget(id);
            }

            group.startAll();
            group.awaitAgreement();
            assertThat(group.machine(3).loads.get()).isPositive();
            assertThat(group.dirOf(3).resolve("download")).doesNotExist();
            assertThat(group.fatal).isEmpty();
        }
    }

    @Test
    void theLeaderKeepsEntriesThatAReachableFollowerLacks() throws Exception {
        AtomicLong lagging = new AtomicLong();
        try (LocalGroup group = new LocalGroup(dir, 3)) {
            group.electionTimeout = Duration.ofSeconds(2);
            group.transport = new Wiretap(group.network, call -> {
                if (call.to() != lagging.get() || call.body().size() < 10_000) {
                    call.passOn();
                }
            });
            group.startAll().addMany(1);
            long leader = group.awaitLeader();
            lagging.set(group.awaitFollower());
            RaftNode node = group.node(leader);
            LocalGroup.eventually(
                    "a match index", () -> node.lastLogIndexOf(lagging.get()).isPresent());
            fill(node);

            node.snapshotNow().get();
            node.truncateLog();

            assertThat(logFiles(group, leader)).isGreaterThan(4);
        }
    }

    @Test
    void followerOfALargeStoreReturnsWithoutASnapshot() throws Exception {
        assumeTrue(dir.toFile().getUsableSpace() > dir.toFile().getTotalSpace() / 7, "a full disk retains no log");
        try (LocalGroup group = new LocalGroup(dir, 3)) {
            group.snapshotEvery = 10;
            group.electionTimeout = Duration.ofSeconds(2);
            for (long id = 1; id <= 3; id++) {
                group.run(id, new LargeMachine());
            }
            group.startAll().addMany(5);
            RaftNode leader = group.node(group.awaitLeader());
            leader.snapshotNow().get();
            long absent = group.awaitFollower();
            group.addMany(1);
            LocalGroup.eventually(
                    "the follower has reported its log",
                    () -> leader.lastLogIndexOf(absent).orElse(0) == leader.lastLogIndex());
            group.stop(absent);
            group.addMany(1);
            leader.snapshotNow().get();
            LocalGroup.eventually("the log is retained", leader::retainsLog);

            for (int i = 0; i < 50; i++) {
                group.addMany(2);
            }
            group.start(absent);

            group.awaitAgreement();
            assertThat(group.machine(absent).loads).hasValue(0);
            LocalGroup.eventually("the log is released", () -> !leader.retainsLog());
        }
    }

    /** Its snapshots have a sparse file, which makes them worth avoiding. */
    private static final class LargeMachine extends CounterMachine {
        @Override
        public SnapshotWork save(Path directory) throws IOException {
            try (RandomAccessFile file =
                    new RandomAccessFile(directory.resolve("large").toFile(), "rw")) {
                file.setLength(LogRetention.MIN_SNAPSHOT_BYTES);
            }
            return super.save(directory);
        }
    }

    private static void fill(RaftNode leader) throws Exception {
        for (int i = 0; i < ENTRIES; i++) {
            CounterMachine.Add add = new CounterMachine.Add(1, 64 << 10);
            leader.propose(add);
            add.sum.get();
        }
    }

    private static long logFiles(LocalGroup group, long id) throws IOException {
        try (Stream<Path> files = Files.list(group.dirOf(id).resolve("log"))) {
            return files.filter(
                            file -> file.toFile().length() == group.config(id).segmentBytes())
                    .count();
        }
    }
}
