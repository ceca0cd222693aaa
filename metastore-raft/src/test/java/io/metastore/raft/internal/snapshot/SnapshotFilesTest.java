package io.metastore.raft.internal.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.storage.snapshot.Snapshot;
import io.metastore.raft.CounterMachine;
import io.metastore.raft.CounterMachine.Add;
import io.metastore.raft.RaftConfig;
import io.metastore.raft.RaftNode;
import io.metastore.raft.RaftStartException;
import io.metastore.raft.SnapshotWork;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(30)
@Tag("member")
class SnapshotFilesTest {

    @TempDir
    Path temp;

    /** A state machine that hard-links one immutable file into each snapshot, as RocksDB does with SST files. */
    private final class WithTable extends CounterMachine {

        final Path table = temp.resolve("table");

        @Override
        public SnapshotWork save(Path to) throws IOException {
            Files.createLink(to.resolve("table"), table);
            return super.save(to);
        }
    }

    private static void add(RaftNode node) throws Exception {
        Add add = new Add(1);
        node.propose(add);
        add.sum.get(10, TimeUnit.SECONDS);
    }

    private Path newest() throws IOException {
        return SnapshotFiles.newest(temp.resolve("member").resolve("snapshot")).orElseThrow();
    }

    @Test
    void refusesToStartIfTheSnapshotsVotersWereAltered() throws Exception {
        RaftConfig config = RaftConfig.of("snapshot", 0xabc1, List.of(0xabc1L), temp.resolve("member"))
                .withSegmentBytes(1 << 20);
        try (RaftNode node = RaftNode.start(config, new CounterMachine(), (description, cause) -> {})) {
            node.awaitReady().get(10, TimeUnit.SECONDS);
            add(node);
            node.snapshotNow().get(10, TimeUnit.SECONDS);
        }
        Path file = newest().resolve(Snapshot.JRAFT_SNAPSHOT_META_FILE);
        String intact = Files.readString(file, StandardCharsets.ISO_8859_1);
        assertThat(intact).contains("abc1");
        Files.writeString(file, intact.replace("abc1", "abc3"), StandardCharsets.ISO_8859_1);

        assertThatThrownBy(() -> RaftNode.start(config, new CounterMachine(), (description, cause) -> {})
                        .close())
                .isInstanceOf(RaftStartException.class)
                .hasMessageContainingAll("snapshot is damaged", file.toString());
    }

    @Test
    void keepsTheChecksumOfAFileThatTwoSnapshotsShare() throws Exception {
        WithTable machine = new WithTable();
        Files.writeString(machine.table, "unchanging");
        RaftConfig config = RaftConfig.of("snapshot", 1, List.of(1L), temp.resolve("member"))
                .withSegmentBytes(1 << 20);
        try (RaftNode node = RaftNode.start(config, machine, (description, cause) -> {})) {
            node.awaitReady().get(10, TimeUnit.SECONDS);
            add(node);
            node.snapshotNow().get(10, TimeUnit.SECONDS);
            SnapshotManifest first = SnapshotManifest.read(newest());
            assertThat(first.files()).containsOnlyKeys("state/table", "state/parts/counter", "state/empty");

            // Simulate silent disk corruption. The checksum must still describe the original content.
            Files.writeString(machine.table, "unchanginG");
            add(node);
            node.snapshotNow().get(10, TimeUnit.SECONDS);
            SnapshotManifest second = SnapshotManifest.read(newest());
            assertThat(second.index()).isGreaterThan(first.index());
            assertThat(second.files().get("state/table"))
                    .isEqualTo(first.files().get("state/table"));
            assertThat(second.files().get("state/parts/counter"))
                    .isNotEqualTo(first.files().get("state/parts/counter"));
        }
        try (Stream<Path> all = Files.list(temp.resolve("member").resolve("snapshot"))) {
            assertThat(all).as("only the newest is kept").hasSize(1);
        }
    }

    @Test
    void manifestRoundTrips() throws Exception {
        SnapshotManifest written = new SnapshotManifest(
                1234,
                7,
                Map.of(
                        "state/a", new SnapshotManifest.Content(5, -1),
                        "state/b c/d", new SnapshotManifest.Content(1L << 40, 17)));
        written.write(temp);
        assertThat(SnapshotManifest.read(temp)).isEqualTo(written);
    }

    /** A manifest comes from a peer and determines where files are written. */
    @Test
    void manifestCannotNamePathsOutsideItsSnapshot() {
        for (String name : List.of("../vote", "state/../../vote", "/vote")) {
            Map<String, SnapshotManifest.Content> files = Map.of(name, new SnapshotManifest.Content(0, 0));
            assertThatThrownBy(() -> new SnapshotManifest(1, 1, files))
                    .as(name)
                    .isInstanceOf(IllegalArgumentException.class);
        }
    }
}
