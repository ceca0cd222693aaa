package io.metastore.server.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.internal.process.cli.OfflineCommand;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Follows docs/operations/migrating-from-etcd.md on the data directories of a real etcd. */
@Timeout(300)
class MigrationIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String ROOT = "--user=root:secret";

    @TempDir
    Path directory;

    @ParameterizedTest(name = "etcd 3.4: {0}")
    @ValueSource(booleans = {false, true})
    void threeMembersMigrateWithEqualHashAndRollBack(boolean old) throws Exception {
        Program etcd = (old ? Binaries.oldEtcd() : Binaries.etcd()).withFlags("--snapshot-count=10", "--bcrypt-cost=4");
        try (ProcessCluster cluster = new ProcessCluster(etcd, directory, 3).start()) {
            ProcessMember first = cluster.member(0);
            String lease = ctl(first, "lease", "grant", "3600").split(" ")[1];
            ctl(first, "put", "a", "1");
            ctl(first, "put", "a", "2", "--lease=" + lease);
            ctl(first, "compact", "--physical", "3");
            ctl(first, "put", "b", "1");
            ctl(first, "del", "b");
            ctl(first, "user", "add", "root:secret");
            ctl(first, "auth", "enable");
            ctl(first, "put", "migration", "1");
            String hash = hash(first);
            String members = ctl(first, "member", "list");
            assertHashes(cluster, hash);
            cluster.members().forEach(ProcessMember::stop);

            assertThat(cluster.members().stream()
                            .map(member -> check(member).output())
                            .distinct())
                    .hasSize(1);
            restart(cluster, Binaries.metastore());

            assertHashes(cluster, hash);
            assertThat(ctl(first, "member", "list")).isEqualTo(members);
            assertThat(ctl(first, "lease", "timetolive", "--keys", lease)).contains("[a]");
            assertThat(ctl(first, "auth", "status")).contains("Status: true");
            ctl(first, "put", "after", "1");
            assertThat(ctl(cluster.member(2), "get", "after")).isEqualTo("after\n1\n");

            for (ProcessMember member : cluster.members()) {
                member.kill();
                rollBack(member);
            }
            restart(cluster, etcd);
            assertHashes(cluster, hash);
        }
    }

    @Test
    void laggingMemberIsRefusedAndCanBeReplaced() throws Exception {
        try (ProcessCluster cluster = new ProcessCluster(Binaries.etcd(), directory, 3).start()) {
            ProcessMember first = cluster.member(0);
            ProcessMember lagging = cluster.member(2);
            String id = ctl(lagging, "endpoint", "status").split(", ")[1];
            lagging.stop();
            Eventually.await(
                    TIMEOUT, () -> "a put", () -> tryCtl(first, "put", "a", "1").exitCode() == 0);
            String hash = hash(cluster.member(1));
            List<ProcessMember> quorum = cluster.members().subList(0, 2);
            quorum.forEach(ProcessMember::stop);
            assertThat(check(lagging).output()).isNotEqualTo(check(first).output());

            Program ours = Binaries.metastore().withFlags("--strict-reconfig-check=false");
            URI metrics = URI.create("http://127.0.0.1:" + FreePorts.next());
            first.runBy(ours.withFlags("--listen-metrics-urls=" + metrics)).launch();
            Eventually.await(TIMEOUT, () -> "the wait for the other imports", () -> {
                new Socket("127.0.0.1", first.peerPort()).close();
                return true;
            });
            try (InputStream live = metrics.resolve("/livez")
                    .toURL()
                    .openConnection(Proxy.NO_PROXY)
                    .getInputStream()) {
                assertThat(live).asString(StandardCharsets.UTF_8).startsWith("ok");
            }
            cluster.member(1).runBy(ours).launch();
            assertThat(lagging.runBy(ours).startRefused()).contains("differs from that of", "remove this member");
            quorum.forEach(ProcessMember::awaitReady);

            ctl(first, "member", "remove", id);
            ctl(first, "member", "add", lagging.memberName(), "--peer-urls=" + lagging.peerUrl());
            FileTrees.delete(lagging.dataDir());
            lagging.joiningAgain().start();
            assertHashes(cluster, hash);
        }
    }

    @Test
    void killedEtcdIsRefusedUntilItHasAppliedItsWal() throws Exception {
        String wal = "--wal-dir=" + directory.resolve("wal");
        Program etcd = Binaries.etcd().withFlags(wal, "--backend-batch-interval=1h");
        Program ours = Binaries.metastore().withFlags(wal);
        try (ProcessMember member = new ProcessMember(etcd, directory.resolve("data")).start()) {
            ctl(member, "put", "acknowledged", "1");
            assertThat(offline("check-import", "--data-dir=" + member.dataDir(), wal)
                            .err())
                    .contains("still running");
            member.kill();
            assertThat(check(member).err()).contains("pass the --wal-dir");
            assertThat(member.runBy(ours).startRefused()).contains("the WAL has writes that the database may lack");

            ctl(member.runBy(etcd).start(), "put", "migration", "1");
            String hash = hash(member);
            member.stop();
            assertThat(hash(member.runBy(ours).start())).isEqualTo(hash);
            assertThat(ctl(member, "get", "acknowledged")).isEqualTo("acknowledged\n1\n");
        }
    }

    @Test
    void directoryRestoredByEtcdutlIsImportedAndOfflineCommandsMatchEtcdutl() throws Exception {
        Path data = directory.resolve("data");
        String snapshot = directory.resolve("backup.db").toString();
        try (ProcessMember member = new ProcessMember(Binaries.etcd(), data).start()) {
            ctl(member, "put", "a", "x".repeat(100_000));
            ctl(member, "put", "a", "2");
            ctl(member, "snapshot", "save", snapshot);
            restore(member, Binaries.etcdutl(), snapshot);
            for (String option : List.of("--rev=2", "-wjson", "-wfields", "-wtable")) {
                assertThat(offline("hashkv", snapshot, option).output()).isEqualTo(etcdutl("hashkv", snapshot, option));
            }
            assertThat(offline("hashkv", snapshot, "--rev=9").err()).contains("future revision");

            assertThat(etcdutl("hashkv", snapshot))
                    .startsWith(hash(member.runBy(Binaries.metastore()).start()) + ",");
            long skipped = Long.parseLong(
                    ctl(member, "get", "a", "-wjson").split("\"revision\":")[1].split(",")[0]);
            assertThat(skipped).as("the revision after etcdutl's restore").isGreaterThan(3);
            assertThat(offline("defrag", "--data-dir=" + data).err()).contains("in use by another process");
            ctl(member, "compact", "--physical", "3");
            ctl(member, "put", "a", "3");
            String hash = hash(member);
            long size = dbSize(member);
            member.stop();

            Path ourEtcdutl = Path.of(Binaries.metastore().command().get(0)).resolveSibling("etcdutl");
            ToolRun.of(directory, ourEtcdutl, "--data-dir", data.toString(), "defrag")
                    .output();
            assertThat(offline("hashkv", data + "/member/snap/db").output())
                    .isEqualTo(hash + ", " + (skipped + 1) + ", 3\n");
            assertThat(dbSize(member.start())).isLessThan(size - 90_000);
        }
    }

    @Test
    void bumpedRevisionKeepsItsHashThroughImportBackupAndRestore() throws Exception {
        String snapshot = directory.resolve("backup.db").toString();
        try (ProcessMember member = new ProcessMember(Binaries.etcd(), directory.resolve("data")).start()) {
            ctl(member, "put", "a", "1");
            for (int bump = 0; bump < 2; bump++) {
                ctl(member, "snapshot", "save", snapshot);
                restore(member, Binaries.etcdutl(), snapshot, "--bump-revision=1000", "--mark-compacted");
                member.start();
            }
            String afterBump = hash(member);
            // Without live keys, only the bump's record keeps etcd from hashing the deleted key.
            ctl(member, "del", "a");
            String afterDelete = hash(member);
            member.stop();

            assertThat(hash(member.runBy(Binaries.metastore()).start())).isEqualTo(afterDelete);
            assertBackupHash(member, afterDelete);

            Path ourEtcdutl = Path.of(Binaries.metastore().command().get(0)).resolveSibling("etcdutl");
            restore(member, ourEtcdutl, snapshot, "--bump-revision=1000", "--mark-compacted");
            assertThat(hash(member.start())).isEqualTo(afterBump);
            assertBackupHash(member, afterBump);
        }
    }

    /** Returns to etcd 3.6 if {@code -Drollback.bin} names the directory of its binaries, and otherwise to 3.7. */
    @Test
    void rollbackAfterDowngradeKeepsNewWrites() throws Exception {
        Path tools = Path.of(System.getProperty(
                "rollback.bin", Binaries.etcdutl().getParent().toString()));
        Program etcd = Program.of("etcd", tools.resolve("etcd"));
        String snapshot = directory.resolve("rollback.db").toString();
        String downgrade = "downgrade enable 3.6";
        assertThat(Path.of("../docs/operations/migrating-from-etcd.md"))
                .content(UTF_8)
                .contains("etcdctl " + downgrade);
        try (ProcessMember member = new ProcessMember(etcd, directory.resolve("data")).start()) {
            ctl(member, "put", "migration", "1");
            member.stop();
            ctl(member.runBy(Binaries.metastore()).start(), "put", "since", "1");
            String hash = hash(member);

            Eventually.answer(TIMEOUT, () -> ctl(member, downgrade.split(" ")));
            Eventually.await(
                    TIMEOUT,
                    () -> "storage version 3.6.0",
                    () -> ctl(member, "endpoint", "status", "-wjson").contains("\"storageVersion\":\"3.6.0\""));
            ctl(member, "snapshot", "save", snapshot);
            assertThat(etcdutl("snapshot", "status", snapshot, "-wjson")).contains("\"version\":\"3.6.0\"");
            restore(member, tools.resolve("etcdutl"), snapshot);

            assertThat(hash(member.runBy(etcd).start())).isEqualTo(hash);
            assertThat(ctl(member, "get", "since")).isEqualTo("since\n1\n");
        }
    }

    @Test
    void learnerStaysALearnerWithTheMemoryEngine() throws Exception {
        Program etcd = Binaries.etcd().withFlags("--strict-reconfig-check=false");
        try (ProcessCluster cluster = new ProcessCluster(etcd, directory, 1).start()) {
            ProcessMember voter = cluster.member(0);
            ProcessMember learner = cluster.newLearner(ProcessMember::peerPort);
            ctl(voter, "member", "add", learner.memberName(), "--learner", "--peer-urls=" + learner.peerUrl());
            learner.start();
            String members = ctl(voter, "member", "list");
            List<ProcessMember> both = List.of(learner, voter);
            both.forEach(ProcessMember::stop);

            Program inMemory = Binaries.metastore().withFlags("--storage-engine=memory");
            both.forEach(member -> member.runBy(inMemory).launch());
            both.forEach(ProcessMember::awaitReady);
            learner.kill();
            assertThat(ctl(voter, "member", "list")).isEqualTo(members);
        }
    }

    /** Kills the member and replaces its data directory. */
    private void restore(ProcessMember member, Path tool, String snapshot, String... options) throws Exception {
        member.kill();
        FileTrees.delete(member.dataDir());
        Stream<String> command = Stream.of(
                "snapshot",
                "restore",
                snapshot,
                "--data-dir=" + member.dataDir(),
                "--name=m",
                "--initial-cluster=m=" + member.peerUrl(),
                "--initial-advertise-peer-urls=" + member.peerUrl());
        ToolRun.of(directory, tool, Stream.concat(command, Stream.of(options)).toArray(String[]::new))
                .output();
    }

    private void assertBackupHash(ProcessMember member, String expected) throws Exception {
        String file = directory.resolve("hashed.db").toString();
        ctl(member, "snapshot", "save", file);
        assertThat(etcdutl("hashkv", file)).startsWith(expected + ",");
    }

    private static void restart(ProcessCluster cluster, Program program) {
        cluster.members().forEach(member -> member.runBy(program));
        cluster.start();
    }

    private static void rollBack(ProcessMember member) throws IOException {
        Path current = member.dataDir().resolve("member");
        Files.move(current, current.resolveSibling("member.metastore"));
        Files.move(current.resolveSibling("member.etcd"), current);
    }

    private void assertHashes(ProcessCluster cluster, String expected) throws Exception {
        for (ProcessMember member : cluster.members()) {
            assertThat(hash(member)).as(member.memberName()).isEqualTo(expected);
        }
    }

    private String hash(ProcessMember member) throws Exception {
        Eventually.await(
                TIMEOUT,
                () -> "a linearizable read",
                () -> tryCtl(member, "get", "a").exitCode() == 0);
        return ctl(member, "endpoint", "hashkv").split(", ")[1];
    }

    private long dbSize(ProcessMember member) throws Exception {
        return Long.parseLong(ctl(member, "endpoint", "status", "-wjson")
                .split("\"dbSize\":")[1]
                .split(",")[0]);
    }

    private String ctl(ProcessMember member, String... arguments) throws Exception {
        return tryCtl(member, arguments).output();
    }

    private ToolRun tryCtl(ProcessMember member, String... arguments) throws Exception {
        Stream<String> flags =
                Stream.of("--endpoints=" + member.endpoint(), ROOT, "--dial-timeout=30s", "--command-timeout=30s");
        return ToolRun.of(
                directory,
                Binaries.etcdctl(),
                Stream.concat(flags, Stream.of(arguments)).toArray(String[]::new));
    }

    private String etcdutl(String... arguments) throws Exception {
        return ToolRun.of(directory, Binaries.etcdutl(), arguments).output();
    }

    static ToolRun check(ProcessMember member) {
        return offline("check-import", "--data-dir=" + member.dataDir());
    }

    private static ToolRun offline(String... arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        int exitCode = OfflineCommand.run(
                List.of(arguments), new PrintStream(out, true, UTF_8), new PrintStream(err, true, UTF_8));
        return new ToolRun(exitCode, out.toString(UTF_8), err.toString(UTF_8));
    }
}
