package io.metastore.server.internal.member;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.google.protobuf.ByteString;
import io.metastore.api.peer.MembersRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.server.MemberControl;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.features.backup.continuous.restore.BackupCommand;
import io.metastore.server.internal.features.backup.s3.FakeS3;
import io.metastore.server.internal.features.backup.s3.IsolatedSdk;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.backup.store.Marker;
import io.metastore.server.internal.member.peers.PollLoop;
import io.metastore.server.internal.replication.cluster.LocalCluster;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FileTrees;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Members that have lost all volumes, but not their continuous backup. */
@Tag("long")
@Timeout(180)
class FoundingBesideBackupTest extends VolumeScenario {
    private final Logger logger = (Logger) LoggerFactory.getLogger(PollLoop.class);
    private final Queue<String> logged = new ConcurrentLinkedQueue<>();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            logged.add(event.getFormattedMessage());
        }
    };
    private final Map<Flag, String> backup = new HashMap<>();
    private final List<MetaStoreServer> embedded = new ArrayList<>();

    @BeforeEach
    void setUp() {
        backup.put(Flag.BACKUP_DIR, directory.resolve("backup").toString());
        backup.put(Flag.BACKUP_INTERVAL, "100ms");
        appender.start();
        logger.addAppender(appender);
    }

    @AfterEach
    void tearDown() {
        embedded.forEach(MetaStoreServer::close);
        logger.detachAppender(appender);
    }

    @Test
    void oneMembersBackupKeepsAllFromFoundingUnlessTheTokenChanges() throws Exception {
        initial = List.of(a, b);
        b.launch("new");
        a.launch("new", backup).put("old");
        awaitBackup();
        initial.forEach(Node::wipe);

        b.launch("new");
        a.launch("new", backup);

        awaitRestoreAdvice();
        assertThat(b.poll(MembersRequest.getDefaultInstance()).getClusterId()).isZero();
        initial.forEach(Node::kill);
        backup.put(Flag.INITIAL_CLUSTER_TOKEN, "another");
        initial.forEach(node -> node.launch("new", backup));
        assertThat(a.has("old")).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void emptyMemberWaitsForAnUnmountedVolume(boolean linked) throws Exception {
        initial = List.of(a);
        Path volume = directory.resolve("volume");
        Path root = volume.resolve("backup");
        backup.put(
                Flag.BACKUP_DIR,
                (linked ? Files.createSymbolicLink(directory.resolve("link"), root) : root).toString());

        a.launch("new", backup);

        Eventually.await(
                LocalCluster.BOUND,
                () -> "the log names the volume: " + logged,
                () -> logged.stream().anyMatch(line -> line.contains("mount its volume")));
        assertThat(a.started).isNotDone();
        Files.createDirectories(linked ? root : volume);
        assertThat(a.has("old")).isFalse();
    }

    @Test
    void memberThatJoinsFromARaftSnapshotWritesOneChain() throws Exception {
        initial = List.of(a);
        a.launch("auto", Map.of(Flag.SNAPSHOT_COUNT, "10", Flag.SNAPSHOT_CATCHUP_ENTRIES, "1"));
        for (int i = 0; i < 100; i++) {
            a.put("old");
        }

        b.launch("auto", backup).put("new");

        Eventually.await(
                LocalCluster.BOUND,
                () -> "the backup has the last write",
                () -> export(directory.resolve("export.db"), "--to-revision=102"));
        assertThat(FileTrees.files(directory.resolve("backup")))
                .filteredOn(file -> file.endsWith("00-origin"))
                .hasSize(1);
        assertThat(export(directory.resolve("early.db"), "--to-revision=1")).isFalse();
    }

    @Test
    void soleMemberAtLocalhostWaitsAlthoughARestoreHasChangedItsClusterId() throws Exception {
        initial = List.of(a);
        a.peerUrl = a.peerUrl.replace("127.0.0.1", "localhost");
        a.launch("new").put("old");
        Path snapshot = saveSnapshot();
        restore(snapshot, a.wipe(), "restored");
        assertThat(a.launch("new", backup).has("old")).isTrue();
        awaitBackup();

        a.wipe().launch("new", backup);

        awaitRestoreAdvice();
    }

    @Test
    void restoredBackupWithoutInitialIdStopsOnlyItsNamesakeUntilItIsMovedAway() throws Exception {
        initial = List.of(a);
        a.launch("new").put("old");
        Path snapshot = saveSnapshot();
        restore(snapshot, a.wipe(), "restored");
        assertThat(a.launch("new", backup).has("old")).isTrue();
        awaitBackup();
        a.wipe();
        for (Path file : FileTrees.files(directory.resolve("backup"))) {
            if (file.endsWith("00-origin")) {
                Map<String, Long> fields = new HashMap<>(
                        Marker.read(Location.of(file)).orElseThrow().fields());
                assertThat(fields.remove("initial-id")).isNotNull();
                new Marker(fields).write(Location.of(file));
            }
        }

        initial = List.of(b);
        assertThat(b.launch("new", backup).has("old")).isFalse();
        b.kill();
        initial = List.of(a);
        a.launch("new", backup);
        awaitRestoreAdvice();
        assertThat(logged).noneMatch(line -> line.contains("--initial-cluster-token"));

        Files.move(directory.resolve("backup"), directory.resolve("aside"));
        assertThat(a.has("old")).isFalse();
    }

    @Test
    @SuppressWarnings("try") // IsolatedSdk acts by being open
    void memberWaitsWhileItCannotReadTheBackup() throws Exception {
        try (IsolatedSdk sdk = new IsolatedSdk(directory);
                FakeS3 s3 = new FakeS3(null)) {
            s3.rule = (exchange, key) -> 403;
            backup.put(Flag.BACKUP_DIR, "s3://bucket/backup");
            backup.put(Flag.BACKUP_S3_ENDPOINT, "http://127.0.0.1:" + s3.port());
            initial = List.of(a);

            a.launch("new", backup);
            try {
                Eventually.await(
                        LocalCluster.BOUND,
                        () -> "the log names the cause: " + logged,
                        () -> logged.stream().anyMatch(line -> line.contains("cannot read the backup")));
                assertThat(a.started).isNotDone();

                s3.rule = (exchange, key) -> 0;
                assertThat(a.has("old")).isFalse();
            } finally {
                a.kill();
            }
        }
    }

    @Test
    void singleEmbeddedMemberWaitsUnlessItRestoresTheLatestState() throws Exception {
        Path older = directory.resolve("older.db");
        embedded(a, null).put("old");
        Files.move(saveSnapshot(), older);
        a.put("new");
        Path latest = directory.resolve("latest.db");
        Eventually.await(LocalCluster.BOUND, () -> "the backup has both keys", () -> export(latest, "--to-revision=3"));

        initial = List.of(embedded(a.wipe(), null));
        awaitRestoreAdvice();

        awaitAdviceAgainst(older);

        assertThat(embedded(a.wipe(), latest).has("new")).isTrue();

        // The restored cluster has skipped revisions, and has had no write.
        Path skipped = directory.resolve("skipped.db");
        String revision = "--to-revision="
                + KVGrpc.newBlockingStub(a.voter().channel())
                        .range(RangeRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("new"))
                                .build())
                        .getHeader()
                        .getRevision();
        Eventually.await(LocalCluster.BOUND, () -> "the backup has the skip", () -> export(skipped, revision));
        awaitAdviceAgainst(latest);
        assertThat(embedded(a.wipe(), skipped).has("new")).isTrue();
    }

    private void awaitAdviceAgainst(Path file) {
        embedded(a.wipe(), file);
        Eventually.await(
                LocalCluster.BOUND,
                () -> "the log names the file and the remedy: " + logged,
                () -> logged.stream()
                        .anyMatch(line -> line.contains("later revision than " + file)
                                && line.contains("metastore backup export")));
        assertThat(a.started).isNotDone();
    }

    /** Starts a member without {@code --initial-cluster}, which gets another token each time. */
    private Node embedded(Node node, @Nullable Path restoreFrom) {
        MetaStoreServer.Builder builder =
                MetaStoreServer.builder().dataDir(node.dataDir()).engine(StorageEngine.MEMORY);
        backup.forEach(builder::option);
        node.server = builder.build();
        if (restoreFrom != null) {
            new MemberControl(node.server).setBackup(restoreFrom);
        }
        embedded.add(node.server);
        node.started = node.server.startAsync();
        return node;
    }

    private boolean export(Path file, String target) {
        List<String> command = List.of("export", backup.get(Flag.BACKUP_DIR), "--output=" + file, target);
        return BackupCommand.run(command, System.out, System.err) == 0;
    }

    private void awaitBackup() throws Exception {
        Eventually.answer(LocalCluster.BOUND, () -> {
            List<Path> files = FileTrees.files(directory.resolve("backup"));
            Path origin = files.stream()
                    .filter(file -> file.endsWith("00-origin"))
                    .findAny()
                    .orElseThrow();
            return assertThat(Files.readAllLines(origin.resolveSibling("00-head")))
                    .doesNotContain("revision=1");
        });
    }

    private void awaitRestoreAdvice() {
        Eventually.await(
                LocalCluster.BOUND,
                () -> "the log names the restore: " + logged,
                () -> logged.stream().anyMatch(line -> line.contains("metastore snapshot restore")));
        assertThat(initial).noneMatch(node -> node.started.isDone());
    }
}
