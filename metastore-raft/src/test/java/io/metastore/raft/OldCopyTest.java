package io.metastore.raft;

import static io.metastore.raft.LocalGroup.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.raft.internal.storage.Directories;
import io.metastore.raft.log.LogOptions;
import io.metastore.raft.log.SegmentedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An older copy of one member and a lagging member form a quorum. The third has the only copy of some entries. */
@Timeout(120)
@Tag("long")
class OldCopyTest {
    @TempDir
    Path dir;

    @ParameterizedTest(name = "{0} later entries, state lost: {1}, compacted: {2}")
    @CsvSource({"0, false, false", "20, false, false", "20, true, false", "20, false, true"})
    void memberWithTheOnlyCopyFailsAndKeepsItsLog(int laterEntries, boolean losesState, boolean compacted)
            throws Exception {
        try (LocalGroup group = new LocalGroup(dir, 3).startAll()) {
            group.awaitAgreement();
            long last = group.awaitLeader();
            long copied = last % 3 + 1;
            long lagging = copied % 3 + 1;
            group.stop(copied);
            copy(group.dirOf(copied), dir.resolve("copy"));
            group.start(copied);
            group.stop(lagging);
            group.awaitAgreement();
            group.addMany(10);
            group.awaitAgreement();
            group.stop(copied);
            group.stop(last);
            long sum = group.machine(last).sum();
            List<Long> terms = termsInLog(group.dirOf(last));

            Files.move(group.dirOf(copied), dir.resolve("current"));
            Files.move(dir.resolve("copy"), group.dirOf(copied));
            group.forget(copied);
            group.start(copied);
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
