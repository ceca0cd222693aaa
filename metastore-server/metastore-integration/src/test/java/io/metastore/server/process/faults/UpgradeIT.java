package io.metastore.server.process.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.server.internal.net.tls.TestCa;
import io.metastore.server.process.Binaries;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FileTrees;
import io.metastore.server.process.ProcessCluster;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Program;
import io.metastore.server.process.StateComparison;
import io.metastore.server.process.history.Call.Outcome;
import io.metastore.server.process.history.EventLog;
import io.metastore.storage.cluster.FeatureLevel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades, rolls back and upgrades again under load, with kills, and checks the history. {@code -Dupgrade.from} names the
 * launcher of the earlier release. {@code -Dupgrade.rounds} above 1 selects the long form, with more rollbacks and a
 * standby of three members.
 * {@code -Dupgrade.engine} sets the storage engine.
 */
@Timeout(value = 1, unit = TimeUnit.HOURS)
@EnabledIfSystemProperty(named = "upgrade.from", matches = ".+", disabledReason = "run by .ci/rolling-upgrade")
class UpgradeIT {

    private static final int ROUNDS = Integer.getInteger("upgrade.rounds", 1);
    private static final boolean LONG = ROUNDS > 1;
    private static final Duration TIMEOUT = FaultContext.WORK_TIMEOUT;

    private final long seed = Long.getLong("seed", new Random().nextLong());
    private final Pace pace = new Pace(true);
    private final Program current = configured(Binaries.metastore().withAssertions());
    private final Program earlier =
            configured(new Program(current.name(), List.of(System.getProperty("upgrade.from")), current.environment()));

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    /** Whether the cluster has skipped revisions. */
    private boolean restored;

    @Test
    void clusterKeepsItsHistoryAndItsBackup() throws Exception {
        Path backup = directory.resolve("backup");
        String[] flags = {"--backup-dir=" + backup, "--backup-interval=500ms"};
        try (ProcessCluster cluster = new ProcessCluster(earlier.withFlags(flags), directory, 3).start();
                ClusterLoad load = new ClusterLoad(cluster, seed, true, pace)) {
            load.start();
            goBackAndForth(cluster, flags, () -> awaitWrites(load, 3));
            EventLog history = check(load, 3);
            assertOneIdentity(cluster);

            assertRestores(backup, history, current);
            assertRestores(backup, history, earlier);
            assertEarlierReleaseJoins(cluster);
        }
    }

    @Test
    void restoredClusterWithSeparateLogsUpgradesAndRollsBackWithoutAFailedCall() throws Exception {
        TestCa ca = new TestCa(directory, "cluster");
        TestCa.Issued issued = ca.issue("member");
        String walDir = "--wal-dir=" + directory.resolve("wal");
        Path snapshot = directory.resolve("snapshot.db");
        try (ProcessCluster source = new ProcessCluster(earlier, directory.resolve("source"), 1).start()) {
            etcdctl(source.member(0), "put", "saved", "value");
            etcdctl(source.member(0), "snapshot", "save", snapshot.toString());
        }
        try (ProcessCluster cluster = ProcessCluster.of(
                earlier.withFlags(walDir),
                directory,
                3,
                member -> member.withMutualTls(ca.certificate(), issued.certificate(), issued.key()))) {
            restore(cluster, snapshot, walDir);
            cluster.start().members().forEach(UpgradeIT::awaitLinearizableRead);
            Program rolledBack = cluster.member(0).program();
            List<String> command = new ArrayList<>(rolledBack.command());
            command.set(0, current.command().getFirst());
            Program upgraded = new Program(current.name(), command, current.environment());

            try (SteadyWriter writer = new SteadyWriter(cluster.members())) {
                cluster.members().forEach(member -> writer.restart(member, upgraded));
                cluster.members().forEach(member -> writer.restart(member, rolledBack));
                writer.assertNoWriteFailedOrIsMissing();
            }
        }
    }

    @Test
    void standbyKeepsFollowing() throws Exception {
        try (ProcessCluster source = new ProcessCluster(current, directory.resolve("source"), 1).start();
                ClusterLoad load = new ClusterLoad(source, seed, false, pace)) {
            load.start();
            String[] flags = {"--standby-of=" + source.member(0).clientUrl()};
            try (ProcessCluster standby =
                    new ProcessCluster(earlier.withFlags(flags), directory, LONG ? 3 : 1).start()) {
                goBackAndForth(standby, flags, () -> {
                    awaitWrites(load, 1);
                    standby.members().forEach(UpgradeIT::awaitLinearizableRead);
                });
                EventLog history = check(load, 1);

                for (ProcessMember member : standby.members()) {
                    awaitLinearizableRead(member);
                    assertHolds(member, history);
                }
            }
        }
    }

    @Test
    void importedClusterRunsWithBothReleases() throws Exception {
        takeOverFromEtcd(cluster -> cluster.members().forEach(ProcessMember::stop));
    }

    @Test
    void restoredClusterRunsWithBothReleases() throws Exception {
        takeOverFromEtcd(this::restore);
    }

    @Test
    void rollbackKeepsSkippedRevisionsAndTheHistoryBeforeThem() throws Exception {
        try (ProcessCluster cluster = new ProcessCluster(current, directory, 1).start()) {
            ProcessMember member = cluster.member(0);
            assertThat(etcdctl(member, "put", "a", "saved", "-w", "fields")).contains("\"Revision\" : 2\n");
            restore(cluster);
            cluster.start();
            String revision = etcdctl(member, "get", "a", "-w", "fields")
                    .lines()
                    .filter(line -> line.startsWith("\"Revision"))
                    .findAny()
                    .orElseThrow();
            assertThat(revision).isNotEqualTo("\"Revision\" : 2");

            new ReleaseChanges(cluster, earlier, current, new Random(seed), () -> {}).rollBack();

            assertThat(etcdctl(member, "get", "a", "-w", "fields")).contains(revision + "\n", "saved");
            assertThat(etcdctl(member, "get", "a", "--rev=2")).contains("saved");
            assertThatThrownBy(() -> etcdctl(member, "get", "a", "--rev=9")).hasMessageContaining("has been compacted");
        }
    }

    private static String etcdctl(ProcessMember member, String... arguments) throws Exception {
        List<String> line = new ArrayList<>(List.of(Binaries.etcdctl().toString(), "--endpoints=" + member.endpoint()));
        line.addAll(List.of(arguments));
        return ReleaseChanges.run(line.toArray(String[]::new));
    }

    private void restore(ProcessCluster cluster) throws Exception {
        restored = true;
        Path snapshot = directory.resolve("snapshot.db");
        etcdctl(cluster.member(0), "snapshot", "save", snapshot.toString());
        cluster.members().forEach(ProcessMember::kill);
        cluster.members().forEach(member -> FileTrees.delete(member.dataDir()));
        restore(cluster, snapshot, "--wal-dir=");
    }

    /** Each member restores the snapshot with the tool of its own release. */
    private static void restore(ProcessCluster cluster, Path snapshot, String walDir) throws Exception {
        String peers = cluster.members().stream()
                .map(member -> member.memberName() + "=" + member.peerUrl())
                .collect(Collectors.joining(","));
        for (ProcessMember member : cluster.members()) {
            ReleaseChanges.run(
                    toolOf(member.program()),
                    "snapshot",
                    "restore",
                    snapshot.toString(),
                    "--data-dir=" + member.dataDir(),
                    walDir,
                    "--name=" + member.memberName(),
                    "--initial-cluster=" + peers,
                    "--initial-advertise-peer-urls=" + member.peerUrl());
        }
    }

    private interface Handover {
        /** Stops etcd, and leaves its data in the members' directories. */
        void run(ProcessCluster cluster) throws Exception;
    }

    /** Both releases take part in the first start. Then each member changes to the other release, under load. */
    private void takeOverFromEtcd(Handover handover) throws Exception {
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        try (ProcessCluster cluster = new ProcessCluster(Binaries.etcd(), directory, 3).start();
                ClusterLoad load = new ClusterLoad(cluster, seed, true, pace)) {
            assertThat(load.put(0, "from etcd", 0)).isEqualTo(Outcome.OK);
            cluster.members().forEach(UpgradeIT::awaitLinearizableRead);
            cluster.member(0).runBy(earlier);
            cluster.member(1).runBy(current);
            cluster.member(2).runBy(random.nextBoolean() ? earlier : current);
            handover.run(cluster);
            cluster.start();
            load.reconnect();
            load.start();

            ReleaseChanges changes = new ReleaseChanges(cluster, earlier, current, random, () -> awaitWrites(load, 3));
            changes.awaitLevel(FeatureLevel.MINIMUM);
            assertOneIdentity(cluster);
            changes.swap();

            check(load, 3);
            assertOneIdentity(cluster);
        }
    }

    private static String toolOf(Program release) {
        return Path.of(release.command().get(0)).resolveSibling("metastore").toString();
    }

    private void goBackAndForth(ProcessCluster cluster, String[] flags, Runnable awaitProgress) {
        System.out.println("seed " + seed);
        ReleaseChanges changes = new ReleaseChanges(
                cluster, earlier.withFlags(flags), current.withFlags(flags), new Random(seed), awaitProgress);
        awaitProgress.run();
        changes.abandonUpgrade(LONG ? 2 : cluster.members().size() / 2);
        changes.upgrade();
        for (int round = 0; round < ROUNDS; round++) {
            changes.rollBack();
            changes.upgrade();
        }
    }

    private static void assertOneIdentity(ProcessCluster cluster) throws Exception {
        Path first = cluster.member(0).dataDir().resolve("member/history");
        for (ProcessMember member : cluster.members()) {
            Eventually.answer(
                    TIMEOUT,
                    () -> assertThat(member.dataDir().resolve("member/history"))
                            .content()
                            .startsWith("committed")
                            .isEqualTo(Files.readString(first)));
        }
    }

    private void assertEarlierReleaseJoins(ProcessCluster cluster) {
        new ReleaseChanges(cluster, earlier, current, new Random(seed), () -> {}).holdEarlierLevel();
        ProcessMember joiner = cluster.newLearner(ProcessMember::peerPort).runBy(earlier);
        new AdminClient(cluster.member(0)).addLearner(joiner);
        joiner.start();
    }

    private void assertRestores(Path backup, EventLog history, Program starter) throws Exception {
        Path data = Files.createTempDirectory(directory, "restored").resolve("data");

        Eventually.answer(
                TIMEOUT,
                () -> ReleaseChanges.run(
                        toolOf(current),
                        "backup",
                        "restore",
                        backup.toString(),
                        "--to-revision=" + history.lastRevision(),
                        "--bump-revision=0",
                        "--data-dir=" + data));
        try (ProcessMember member = new ProcessMember(starter, data).start()) {
            assertHolds(member, history);
        }
    }

    private static void assertHolds(ProcessMember member, EventLog history) {
        ManagedChannel channel = member.channel();
        try {
            assertThat(new StateComparison(member.memberName(), channel, history).compare(List.of()))
                    .isEmpty();
        } finally {
            channel.shutdownNow();
        }
    }

    /** A member responds once it has caught up with its leader, and a standby with its source. */
    private static void awaitLinearizableRead(ProcessMember member) {
        ManagedChannel channel = member.channel();
        try {
            Eventually.await(
                    TIMEOUT,
                    member::logTail,
                    () -> KVGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                            .range(RangeRequest.newBuilder()
                                    .setKey(ResumingWatch.ZERO)
                                    .build())
                            .hasHeader());
        } finally {
            channel.shutdownNow();
        }
    }

    /** Leaves the clients at full speed for the next kill. */
    private void awaitWrites(ClusterLoad load, int members) {
        for (int i = 0; i < members; i++) {
            int member = i;
            long before = load.acknowledgedWrites(member);
            Eventually.await(
                    TIMEOUT, () -> "a write at member " + member, () -> load.acknowledgedWrites(member) > before);
        }
        pace.burst();
    }

    private EventLog check(ClusterLoad load, int members) {
        load.stop();
        FaultReport report = new FaultReport();
        EventLog history = new FaultRound(
                        current, directory, new FaultRound.Plan(members, seed, List.of(), true, true, TIMEOUT), report)
                .check(load, members, restored);
        System.out.println(report.summary());
        assertThat(report.violations()).as("%s", report).isEmpty();
        return history;
    }

    private static Program configured(Program program) {
        return program.withFlags(
                "--memory-budget=268435456",
                "--snapshot-count=500",
                "--storage-engine=" + System.getProperty("upgrade.engine", "rocksdb"));
    }
}
