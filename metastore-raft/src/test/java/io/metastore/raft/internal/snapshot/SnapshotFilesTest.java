package io.metastore.raft.internal.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.storage.snapshot.Snapshot;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotWriter;
import io.metastore.raft.CounterMachine;
import io.metastore.raft.CounterMachine.Add;
import io.metastore.raft.InProcessNetwork;
import io.metastore.raft.RaftConfig;
import io.metastore.raft.RaftNode;
import io.metastore.raft.RaftStartException;
import io.metastore.raft.SnapshotWork;
import io.metastore.raft.internal.node.JraftServices;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(30)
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
        RaftConfig config = RaftConfig.of(
                        "snapshot", 0xabc1, List.of(0xabc1L), temp.resolve("member"), new InProcessNetwork())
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
        RaftConfig config = RaftConfig.of("snapshot", 1, List.of(1L), temp.resolve("member"), new InProcessNetwork())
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

    /** Loses the member's directory while it writes its first snapshot. */
    private final class CleanedOnce extends CounterMachine {
        @Override
        public SnapshotWork save(Path to) throws IOException {
            SnapshotWork work = super.save(to);
            return () -> {
                if (Files.notExists(temp.resolve("cleaned"))) {
                    Files.move(temp.resolve("member"), temp.resolve("cleaned"));
                }
                work.finish();
            };
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deletionDuringASnapshotIsFatalOnlyWithFsync(boolean fsync) throws Exception {
        RaftConfig config = RaftConfig.of("snapshot", 1, List.of(1L), temp.resolve("member"), new InProcessNetwork())
                .withSegmentBytes(1 << 20)
                .withFsync(fsync);
        CompletableFuture<String> fatal = new CompletableFuture<>();
        try (RaftNode node =
                RaftNode.start(config, new CleanedOnce(), (description, cause) -> fatal.complete(description))) {
            node.awaitReady().get(10, TimeUnit.SECONDS);
            add(node);

            assertThatThrownBy(() -> node.snapshotNow().get(10, TimeUnit.SECONDS))
                    .hasMessageContaining("a snapshot cannot be written");

            assertThat(fatal.isDone()).isEqualTo(fsync);
            if (!fsync) {
                add(node);
                node.snapshotNow().get(10, TimeUnit.SECONDS);
                assertThat(newest()).isDirectory();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deletionBeforeTheRenameFailsOnlyWithFsync(boolean fsync) throws Exception {
        Path root = temp.resolve("snapshot");
        SnapshotFiles files = new SnapshotFiles(root, fsync, new CounterMachine(), null, null, null, null);
        NodeOptions options = new NodeOptions();
        options.setSnapshotUri(root.toString());
        SnapshotWriter writer = new JraftServices(null, null, files)
                .createSnapshotStorage(options)
                .create();
        writer.saveMeta(SnapshotMeta.newBuilder()
                .setLastIncludedIndex(1)
                .setLastIncludedTerm(1)
                .build());
        Files.move(root, temp.resolve("cleaned"));

        assertThat(catchThrowable(writer::close) instanceof IOException).isEqualTo(fsync);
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
