package io.metastore.server.internal.features.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FreePorts;
import io.metastore.storage.backup.Backup;
import io.metastore.storage.backup.SnapshotStatus;
import io.metastore.storage.cluster.ClusterIds;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.engine.MemoryEngine;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks the output of the snapshot command and the files that it leaves. */
@Timeout(60)
@Tag("long")
class SnapshotCommandTest {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @TempDir
    private Path directory;

    private Path snapshot;
    private Path target;

    @BeforeEach
    void makeSnapshot() throws Exception {
        target = directory.resolve("data");
        byte[] database;
        try (Backup backup = Backup.of(new MemoryEngine().snapshot(), false, 7, 2, "3.7.0")) {
            database = new byte[(int) backup.totalBytes()];
            assertThat(backup.read(database)).isEqualTo(database.length);
        }
        byte[] file = Arrays.copyOf(database, database.length + 32);
        byte[] digest = MessageDigest.getInstance("SHA-256").digest(database);
        System.arraycopy(digest, 0, file, database.length, digest.length);
        snapshot = Files.write(directory.resolve("snapshot.db"), file);
    }

    @Test
    void restoreCreatesOnlyTheMemberDirectory() throws IOException {
        assertThat(run("restore", snapshot.toString(), "--data-dir=" + target)).isZero();

        assertThat(target.resolve("member/identity")).exists();
        assertThat(target.resolve("member/raft/snapshot/snapshot_1/manifest")).exists();
        try (var files = Files.list(target)) {
            assertThat(files).containsExactly(target.resolve("member"));
        }
    }

    @Test
    void restoredDirectoryAdmitsOlderReleasesUntilItsFirstStart() throws Exception {
        String peer = "http://127.0.0.1:" + FreePorts.next();
        assertThat(run(
                        "restore",
                        snapshot.toString(),
                        "--data-dir=" + target,
                        "--initial-advertise-peer-urls=" + peer,
                        "--initial-cluster=default=" + peer + ",late=http://127.0.0.1:" + FreePorts.next()))
                .isZero();
        Path identity = target.resolve("member/identity");
        assertThat(identity).content().startsWith("format=2");

        // The member has no quorum, so it cannot learn a level from its peer.
        MetaStoreServer server = MetaStoreServer.builder()
                .dataDir(target)
                .option(Flag.LISTEN_PEER_URLS, peer)
                .build();
        FutureTask<?> start = new FutureTask<>(server::start);
        try (server) {
            new Thread(start, "start").start();
            Eventually.await(
                    Duration.ofMinutes(1),
                    () -> "this release's level",
                    () -> Files.readString(identity).startsWith("format=" + FeatureLevel.supported()));
        }
        assertThatThrownBy(start::get).isInstanceOf(ExecutionException.class);
    }

    @Test
    void refusesAPathWithACarriageReturn() throws Exception {
        assertThat(run("restore", snapshot.toString(), "--data-dir=" + target + "\r"))
                .isNotZero();
        assertThat(run("restore", snapshot.toString(), "--data-dir=" + target, "--wal-dir=" + target + "\r"))
                .isNotZero();

        assertThat(Path.of(target + "\r")).doesNotExist();
    }

    @Test
    void refusesADirectoryThatAnotherRestoreHasLocked() throws Exception {
        AutoCloseable lock = DataDirectory.lockForRestore(target);
        try (lock) {
            assertThat(run("restore", snapshot.toString(), "--data-dir=" + target))
                    .isNotZero();
            assertThat(target.toFile().list()).containsExactly("lock");
        }

        assertThat(run("restore", snapshot.toString(), "--data-dir=" + target)).isZero();
        assertThat(target.toFile().list()).containsExactly("member");
    }

    @Test
    void completesAnInterruptedRestore() throws IOException {
        Files.createDirectories(target.resolve("restoring/member"));

        assertThat(run("restore", snapshot.toString(), "--data-dir=" + target)).isZero();

        assertThat(target.resolve("restoring")).doesNotExist();
    }

    @Test
    void memberRefusesToStartUntilAnInterruptedRestoreIsCompleted() throws Exception {
        Files.createDirectories(target.resolve("restoring/member"));
        Path corrupt = Files.write(directory.resolve("corrupt.db"), new byte[4096 + 32]);
        MetaStoreServer.Builder member = MetaStoreServer.builder().dataDir(target);

        assertThatThrownBy(() -> member.build().start().close()).hasMessageContaining("incomplete snapshot restore");
        assertThat(run("restore", corrupt.toString(), "--data-dir=" + target)).isEqualTo(1);
        assertThatThrownBy(() -> member.build().start().close()).hasMessageContaining("incomplete snapshot restore");

        assertThat(run("restore", snapshot.toString(), "--data-dir=" + target)).isZero();
        assertThat(target.resolve("member/snap")).as("keeps etcd out").isRegularFile();
        member.build().start().close();
    }

    @Test
    void restoresTheRaftLogIntoTheWalDirectory() throws Exception {
        Path disk = Files.createDirectory(directory.resolve("disk"));
        String[] restore = {"restore", snapshot.toString(), "--data-dir=" + target, "--wal-dir=" + disk};

        assertThat(run(restore)).as(errors()).isZero();

        Path log = target.resolve("member/raft/log");
        assertThat(log).isSymbolicLink();
        assertThat(log.toRealPath().getParent()).isEqualTo(disk.toRealPath());
        MetaStoreServer.builder()
                .dataDir(target)
                .option(Flag.WAL_DIR, disk.toString())
                .build()
                .start()
                .close();
        restore[2] = "--data-dir=" + directory.resolve("copy"); // restores the same member ID again
        assertThat(run(restore)).isEqualTo(1);
        assertThat(errors()).contains("holds the raft log of a member whose data directory is missing");
        assertThat(directory.resolve("copy")).doesNotExist();
        assertThat(log).isNotEmptyDirectory();
    }

    /** The runbook restores beside the previous data, and then moves the member directory. */
    @ParameterizedTest
    @CsvSource({"disk, disk", "data/wal, data/wal", "data/member/wal, data/member/raft"})
    void takesTheMemberAndItsWalDirectoryFromTheConfigurationFile(String walDir, String logParent) throws Exception {
        String peer = "http://127.0.0.1:" + FreePorts.next();
        Path config = Files.writeString(
                directory.resolve("config.yaml"), """
                name: b
                data-dir: '%s'
                wal-dir: "%s"  # a dedicated disk
                initial-advertise-peer-urls: %s
                initial-cluster: b=%3$s
                """.formatted(target, directory.resolve(walDir), peer));
        Path staging = target.resolve("restored");

        assertThat(run("restore", snapshot.toString(), "--config-file=" + config, "--data-dir=" + staging))
                .as(errors())
                .isZero();
        Files.move(staging.resolve("member"), target.resolve("member"));

        assertThat(target.resolve("member/raft/log").toRealPath())
                .hasParent(directory.resolve(logParent).toRealPath());
        assertThat(target.resolve("member/identity"))
                .content()
                .contains("member-id=" + Long.toHexString(ClusterIds.ofInitialMember(List.of(peer), "etcd-cluster")));
        MetaStoreServer.builder()
                .dataDir(target)
                .option(Flag.WAL_DIR, directory.resolve(walDir).toString())
                .build()
                .start()
                .close();
        assertThat(run("restore", snapshot.toString(), "--config-file=" + config))
                .isEqualTo(1);
        assertThat(errors()).contains(target + "\" not empty");
    }

    /** For example, a container mounts the directory under another path. */
    @Test
    void walDirInsideTheDataDirectorySurvivesAMove() throws Exception {
        assertThat(run("restore", snapshot.toString(), "--data-dir=" + target, "--wal-dir=" + target.resolve("wal")))
                .isZero();

        Path moved = Files.move(target, directory.resolve("moved"));

        assertThat(moved.resolve("member/raft/log")).isDirectory();
        MetaStoreServer.builder()
                .dataDir(moved)
                .option(Flag.WAL_DIR, moved.resolve("wal").toString())
                .build()
                .start()
                .close();
        assertThat(moved.resolve("member/raft/log").toRealPath().getParent())
                .isEqualTo(moved.resolve("wal").toRealPath());
    }

    /** This is etcd's default WAL directory. */
    @Test
    void walDirInsideTheMemberDirectoryUsesTheDefaultLocation() {
        Path wal = target.resolve("member/wal");

        assertThat(run("restore", snapshot.toString(), "--data-dir=" + target, "--wal-dir=" + wal))
                .isZero();

        assertThat(wal.toFile().list()).containsExactly("placeholder.wal");
        assertThat(target.resolve("member/raft/log")).isDirectory();
    }

    @Test
    void aMemberOfAnotherNameHasAnotherIdInTheSameCluster() throws IOException {
        String cluster = "--initial-cluster=a=http://127.0.0.1:1,b=http://127.0.0.1:2";
        run(
                "restore",
                snapshot.toString(),
                cluster,
                "--name=a",
                "--initial-advertise-peer-urls=http://127.0.0.1:1",
                "--data-dir=" + directory.resolve("a"));
        run(
                "restore",
                snapshot.toString(),
                cluster,
                "--name=b",
                "--initial-advertise-peer-urls=http://127.0.0.1:2",
                "--data-dir=" + directory.resolve("b"));

        List<String> a = Files.readAllLines(directory.resolve("a/member/identity"));
        List<String> b = Files.readAllLines(directory.resolve("b/member/identity"));
        assertThat(a.get(1)).startsWith("cluster-id=").isEqualTo(b.get(1));
        assertThat(a.get(2)).startsWith("member-id=").isNotEqualTo(b.get(2));
    }

    @Test
    void failedRestoreLeavesNoFiles() throws IOException {
        byte[] file = Files.readAllBytes(snapshot);
        file[4 * 4096] ^= 0x55; // gives a page the wrong ID
        Path damaged = Files.write(directory.resolve("damaged.db"), file);
        Path walDir = directory.resolve("wal");
        String elsewhere = "--wal-dir=" + walDir;

        assertThat(run("restore", damaged.toString(), "--skip-hash-check", "--data-dir=" + target, elsewhere))
                .isEqualTo(1);
        assertThat(errors()).contains("Error: page ");
        assertThat(target).doesNotExist();
        assertThat(walDir).doesNotExist();
        assertThat(run("status", damaged.toString())).isEqualTo(1);
        assertThat(errors()).contains("snapshot file integrity check failed. 1 errors found.");
    }

    @Test
    void valueOfTheWrongTypeGetsAnExample() {
        assertThat(run("restore", snapshot.toString(), "--bump-revision=1e9")).isEqualTo(128);
        assertThat(run("restore", snapshot.toString(), "--mark-compacted=maybe"))
                .isEqualTo(128);

        assertThat(err.toString(StandardCharsets.UTF_8))
                .contains("expected an integer such as 20", "expected true or false");
    }

    @Test
    void bumpRevisionRequiresMarkCompacted() {
        for (String alone : List.of("--bump-revision=5", "--mark-compacted")) {
            assertThat(run("restore", snapshot.toString(), "--data-dir=" + target, alone))
                    .as(alone)
                    .isEqualTo(128);
        }
        assertThat(errors()).contains("Error: --mark-compacted required if --revision-bump > 0");
        assertThat(target).doesNotExist();
    }

    @Test
    void rejectsACorruptSnapshot() throws IOException {
        byte[] file = Files.readAllBytes(snapshot);
        file[5000] ^= 1;
        Path changed = Files.write(directory.resolve("changed.db"), file);

        assertThat(run("restore", changed.toString(), "--data-dir=" + target)).isEqualTo(1);
        assertThat(errors()).contains("Error: expected sha256 [");
        assertThat(target).doesNotExist();
    }

    @Test
    void printsStatusInEveryFormat() {
        SnapshotStatus status = new SnapshotStatus(0x67e7bd7f, 6, 2, 53_248, "3.7.0");

        assertThat(StatusFormat.SIMPLE.print(status)).isEqualTo("67e7bd7f, 6, 2, 53 kB, 3.7.0\n");
        assertThat(StatusFormat.JSON.print(status))
                .isEqualToIgnoringNewLines(
                        "{\"hash\":1743240575,\"revision\":6,\"totalKey\":2,\"totalSize\":53248,\"version\":\"3.7.0\"}\n");
        assertThat(run("status", snapshot.toString())).isZero();
        assertThat(out.toString(StandardCharsets.UTF_8)).endsWith(", 3.7.0\n");
        assertThat(run("status", snapshot.toString(), "-w", "nonsense")).isEqualTo(128);
    }

    @Test
    void printsUsage() {
        assertThat(run("--help")).isZero();
        assertThat(out.toString(StandardCharsets.UTF_8)).contains("restore", "status");
    }

    @ParameterizedTest
    @CsvSource({"0,0 B", "9,9 B", "10,10 B", "999,999 B", "1000,1.0 kB", "53248,53 kB", "1376591872,1.4 GB"})
    @CsvSource({"876544,876 kB", "877500,878 kB", "876550,877 kB", "10500000,10 MB", "9950,10 kB", "999950,1000 kB"})
    void writesSizesAsEtcdDoes(long bytes, String text) {
        assertThat(Sizes.human(bytes)).isEqualTo(text);
    }

    @Test
    void showsRateAndTimeLeft() {
        assertThat(Progress.line("restoring", 250_000_000, 1_000_000_000, TimeUnit.SECONDS.toNanos(5)))
                .isEqualTo("restoring: 250 MB of 1.0 GB, 50 MB/s, 15 s left");
    }

    @Test
    void progressLineOnATerminalIsClearedAtTheEnd() {
        Progress progress = new Progress(new PrintStream(err, true, StandardCharsets.UTF_8));
        progress.begin("saving", 1000);
        Eventually.await(Duration.ofSeconds(20), () -> "a line", () -> {
            progress.at(500);
            return err.size() > 0;
        });
        assertThat(errors()).startsWith("\r[==========          ] saving: 500 B of 1.0 kB, ");
        int width = errors().length() - 1;

        progress.end();

        assertThat(errors()).endsWith("\r" + " ".repeat(width) + "\r");
    }

    private int run(String... arguments) {
        return SnapshotCommand.run(
                List.of(arguments),
                new PrintStream(out, true, StandardCharsets.UTF_8),
                new PrintStream(err, true, StandardCharsets.UTF_8));
    }

    private String errors() {
        return err.toString(StandardCharsets.UTF_8);
    }
}
