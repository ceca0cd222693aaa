package io.metastore.raft;

import static io.metastore.raft.LocalGroup.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.raft.internal.storage.Directories;
import io.metastore.raft.internal.storage.MarksFile;
import io.metastore.raft.internal.storage.VoterMarks;
import io.metastore.raft.log.LogOptions;
import io.metastore.raft.log.SegmentedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An older copy of one member runs beside a lagging member. The third has the only copy of some entries. */
@Timeout(120)
@Tag("long")
class OldCopyTest {
    @TempDir
    Path dir;

    @ParameterizedTest(name = "the lagging member restarts: {0}")
    @ValueSource(booleans = {false, true})
    void copyAndLaggingMemberElectNobodyUntilTheThirdReturns(boolean restarts) throws Exception {
        try (LocalGroup group = quickGroup()) {
            long last = group.awaitLeader();
            long copied = last % 3 + 1;
            long lagging = copied % 3 + 1;
            saveCopy(group, copied);
            group.awaitAgreement();
            awaitStoredMark(group, lagging, copied);
            group.network.cut((from, to) -> from == lagging || to == lagging);
            addBeside(group, lagging);
            group.stop(last);
            putCopyBack(group, copied);
            if (restarts) {
                group.stop(lagging);
                group.start(lagging);
            }
            group.network.cut((from, to) -> false);

            eventually(
                    "the copy to learn of its mark", () -> stored(group, copied).wentBack());
            assertNoLeader(group, copied, lagging);
            group.start(last);
            group.awaitAgreement();
            assertThat(group.fatal).isEmpty();

            eventually("the copy to catch up", () -> !stored(group, copied).wentBack());
            group.stop(last);
            group.awaitAgreement();
        }
    }

    @Test
    void newestMemberIsElectedAfterAllWerePutBack() throws Exception {
        try (LocalGroup group = quickGroup()) {
            for (long member = 1; member <= 2; member++) {
                group.awaitAgreement();
                saveCopy(group, member);
            }
            group.awaitAgreement();
            awaitStoredMark(group, 3, 1);
            awaitStoredMark(group, 3, 2);
            group.stop(3);
            group.stop(2);
            putCopyBack(group, 1);
            group.start(3);
            eventually("the copy to learn of its mark", () -> stored(group, 1).wentBack());
            assertNoLeader(group, 1, 3);

            putCopyBack(group, 2);
            group.awaitAgreement();
            assertThat(group.fatal).isEmpty();
        }
    }

    @Test
    void twoMembersThatWereOnlyDownElectALeader() throws Exception {
        try (LocalGroup group = quickGroup()) {
            group.awaitAgreement();
            awaitStoredMark(group, 1, 2);
            group.stop(2);
            group.awaitAgreement();
            group.stop(1);
            group.stop(3);
            group.start(2);
            group.start(1);
            group.awaitAgreement();
        }
    }

    /** The copy is taken after the lagging member has stopped, so nobody who runs can contradict it. */
    @ParameterizedTest(name = "{0} later entries, state lost: {1}, compacted: {2}")
    @CsvSource({"0, false, false", "20, false, false", "20, true, false", "20, false, true"})
    void memberWithTheOnlyCopyFailsAndKeepsItsLog(int laterEntries, boolean losesState, boolean compacted)
            throws Exception {
        try (LocalGroup group = new LocalGroup(dir, 3).startAll()) {
            group.awaitAgreement();
            long last = group.awaitLeader();
            long copied = last % 3 + 1;
            long lagging = copied % 3 + 1;
            group.stop(lagging);
            saveCopy(group, copied);
            group.awaitAgreement();
            group.addMany(10);
            group.awaitAgreement();
            group.stop(copied);
            group.stop(last);
            long sum = group.machine(last).sum();
            List<Long> terms = termsInLog(group.dirOf(last));

            putCopyBack(group, copied);
            group.start(lagging);
            group.awaitLeader();
            group.addMany(laterEntries);
            if (compacted) {
                // jraft keeps the entries since the previous snapshot.
                for (int snapshots = 0; snapshots < 2; snapshots++) {
                    group.addMany(5);
                    long committed = group.node(group.awaitLeader()).committedIndex();
                    for (RaftNode node : group.running().values()) {
                        eventually("the entries", () -> node.appliedIndex() >= committed);
                        node.snapshotNow().get();
                    }
                }
            }
            if (losesState) {
                group.forget(last);
            }

            try {
                group.start(last);
                eventually("the failure", () -> !group.fatal.isEmpty());
                assertThat(group.fatal).containsExactly(last + ": the leader has another history");
                group.stop(last);
            } catch (RaftStartException early) {
                assertThat(early).hasMessageContaining("is applied here");
            }
            assertThat(termsInLog(group.dirOf(last))).isEqualTo(terms);
            assertThat(group.machine(last).sum()).isEqualTo(losesState ? 0 : sum);
            group.addMany(1);
        }
    }

    private LocalGroup quickGroup() throws RaftStartException {
        LocalGroup group = new LocalGroup(dir, 3);
        group.electionTimeout = Duration.ofMillis(300);
        group.heartbeatInterval = Duration.ofMillis(30);
        return group.startAll();
    }

    private void saveCopy(LocalGroup group, long member) throws Exception {
        group.stop(member);
        copy(group.dirOf(member), dir.resolve("copy" + member));
        group.start(member);
    }

    private void putCopyBack(LocalGroup group, long member) throws Exception {
        if (group.node(member) != null) {
            group.stop(member);
        }
        Files.move(group.dirOf(member), dir.resolve("current" + member));
        Files.move(dir.resolve("copy" + member), group.dirOf(member));
        group.forget(member);
        group.start(member);
    }

    /** Commits entries without the member, which keeps running. */
    private static void addBeside(LocalGroup group, long member) throws Exception {
        RaftNode node = group.running().remove(member);
        group.addMany(10);
        group.running().put(member, node);
    }

    private static VoterMarks.Report stored(LocalGroup group, long member) {
        return new MarksFile(Directories.voterMarks(group.dirOf(member)), Runnable::run).content();
    }

    private static void awaitStoredMark(LocalGroup group, long keeper, long member) {
        long committed = group.node(group.awaitLeader()).committedIndex();
        eventually(
                "the mark",
                () -> stored(group, keeper)
                                .marks()
                                .getOrDefault(member, VoterMarks.Position.NONE)
                                .index()
                        >= committed);
    }

    /** Watches for five election timeouts, in which each member campaigns at least twice. */
    private static void assertNoLeader(LocalGroup group, long... members) throws InterruptedException {
        for (int i = 0; i < 50; i++) {
            for (long member : members) {
                assertThat(group.node(member).leadership().self()).isFalse();
            }
            Thread.sleep(group.electionTimeout.toMillis() / 10);
        }
    }

    private static List<Long> termsInLog(Path member) throws IOException {
        try (SegmentedLog log = SegmentedLog.open(Directories.log(member), LogOptions.DEFAULT, true)) {
            return LongStream.rangeClosed(1, log.lastIndex())
                    .map(log::termAt)
                    .boxed()
                    .toList();
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file).toString()));
            }
        }
    }
}
