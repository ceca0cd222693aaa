package io.metastore.server.internal.features.standby;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.api.EtcdError;
import io.metastore.api.rpc.HashKVRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.StatusRequest;
import io.metastore.api.standby.StandbyStatusResponse;
import io.metastore.raft.internal.storage.Directories;
import io.metastore.raft.internal.storage.MarksFile;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.features.backup.continuous.restore.BackupCommand;
import io.metastore.server.internal.replication.cluster.LocalCluster;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FileTrees;
import io.metastore.server.process.Requests;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Revisions after a restore or a force, as clients, backups and a standby see them. */
@Timeout(120)
@Tag("long")
@SuppressWarnings("try") // the tests stop members before their blocks end
class SkippedRevisionsTest {
    @TempDir
    Path directory;

    private int exports;

    @Test
    void restoredMembersAgreeOnARevisionAboveAllLostOnes() throws Exception {
        Path snapshot = directory.resolve("snapshot.db");
        try (LocalCluster members = LocalCluster.stopped(directory.resolve("members"), 3);
                Client client = new Client(members.urls())) {
            members.start();
            client.put("a", "old");
            long saved = client.put("a", "saved");
            client.enableAuth();
            int hash = hashAt(client, saved);
            client.saveSnapshot(snapshot);
            long lost = client.put("lost", "1");

            for (int restore = 0; restore < 2; restore++) {
                members.restore(snapshot);
                members.start();

                long start = client.revision();
                assertThat(start).isGreaterThan(lost);
                for (String url : members.urls()) {
                    try (Client one = new Client(List.of(url))) {
                        assertThat(one.revision()).isEqualTo(start);
                        assertThat(hashAt(one, saved)).isEqualTo(hash);
                        assertThat(valueAt(one, saved - 1)).isEqualTo("old");
                        assertThatThrownBy(() -> valueAt(one, saved + 1)).hasMessage(EtcdError.COMPACTED.text());
                    }
                }
                lost = client.put("lost", "1");
                assertThat(lost).isEqualTo(start + 1);
            }
            members.close();
            members.start();
            assertThat(client.revision()).as("after a restart").isEqualTo(lost);
        }
    }

    @Test
    void onlyABumpOfZeroGivesEtcdsNumbersAndItKeepsAnEarlierGap() throws Exception {
        Path snapshot = directory.resolve("snapshot.db");
        try (LocalCluster members = LocalCluster.stopped(directory.resolve("members"), 1);
                Client client = new Client(members.urls())) {
            members.start();
            long saved = client.put("a", "saved");
            client.saveSnapshot(snapshot);

            members.restore(snapshot, "--bump-revision=0");
            members.start();
            assertThat(client.revision()).isEqualTo(saved);

            members.restore(snapshot);
            members.start();
            long start = client.revision();
            client.saveSnapshot(snapshot);
            members.restore(snapshot, "--bump-revision=0");
            members.start();
            assertThat(client.revision()).isEqualTo(start);
            assertThat(valueAt(client, saved)).isEqualTo("saved");
            assertThatThrownBy(() -> valueAt(client, start - 1)).hasMessage(EtcdError.COMPACTED.text());

            long lost = client.put("a", "lost");
            members.restore(snapshot, "--bump-revision=1000000000", "--mark-compacted");
            members.start();
            assertThat(client.revision()).as("not hours ahead of the clock").isBetween(lost + 1, start + 1_000_000_000);
            assertThatThrownBy(() -> valueAt(client, start)).hasMessage(EtcdError.COMPACTED.text());
        }
    }

    @ParameterizedTest
    @CsvSource({"1, 0", "2, 1", "3, 0", "3, 1"})
    void everyForceSkipsRevisions(int size, int survivor) throws Exception {
        try (LocalCluster members = LocalCluster.stopped(directory.resolve("members"), size);
                Client client = new Client(List.of(members.urls().get(survivor)))) {
            members.start();
            long last = client.put("a", "1");
            members.close();

            members.flags.put(Flag.FORCE_NEW_CLUSTER, "true");
            members.start(IntStream.of(survivor));
            long start = client.revision();
            assertThat(start).isGreaterThan(last);
            assertThat(valueAt(client, last)).isEqualTo("1");

            members.close();
            members.start(IntStream.of(survivor));
            assertThat(client.revision()).as("after a restart").isEqualTo(start);
        }
    }

    @Test
    void compactionInsideAGapKeepsThatManyRevisions() throws Exception {
        Path snapshot = directory.resolve("snapshot.db");
        try (LocalCluster members = LocalCluster.stopped(directory.resolve("members"), 1);
                Client client = new Client(members.urls())) {
            members.start();
            long first = client.put("a", "1");
            client.put("a", "2");
            long saved = client.put("a", "3");
            client.enableAuth();
            client.saveSnapshot(snapshot);
            members.restore(snapshot);
            members.start();
            long current = client.put("a", "4");

            compactPhysically(client, saved + 5); // a lost revision
            compactPhysically(client, current - 50);
            assertThat(valueAt(client, first)).isEqualTo("1");

            compactPhysically(client, current - 3);
            compactPhysically(client, current - 3);
            assertThat(valueAt(client, first + 1)).isEqualTo("2");
            assertThatThrownBy(() -> valueAt(client, first)).hasMessage(EtcdError.COMPACTED.text());
        }
    }

    private static void compactPhysically(Client client, long revision) {
        client.call(KVGrpc.getCompactMethod(), Requests.compact(revision, true));
    }

    @Test
    void membersWhoseVolumesWerePutBackSkipRevisions() throws Exception {
        try (LocalCluster members = LocalCluster.stopped(directory.resolve("members"), 3);
                Client client = new Client(members.urls())) {
            members.start();
            members.close();
            FileTrees.copy(members.dataDir(1), directory.resolve("copy1"));
            FileTrees.copy(members.dataDir(2), directory.resolve("copy2"));
            members.start();
            long kept = client.put("a", "kept");
            awaitMarksOfAllAt(members, 0);
            members.close();
            FileTrees.copy(members.dataDir(0), directory.resolve("copy0"));
            members.start();
            long lost = client.put("a", "lost");
            assertThat(lost).as("after ordinary elections").isEqualTo(kept + 1);
            members.close();
            for (int i = 0; i < 3; i++) {
                FileTrees.delete(members.dataDir(i));
                Files.move(directory.resolve("copy" + i), members.dataDir(i));
            }

            members.start();

            assertThat(client.revision()).isGreaterThan(lost);
            assertThat(valueAt(client, kept)).isEqualTo("kept");
            assertThatThrownBy(() -> valueAt(client, lost)).hasMessage(EtcdError.COMPACTED.text());
        }
    }

    /** Waits until the member has stored that all members have the entries that are committed now. */
    private static void awaitMarksOfAllAt(LocalCluster members, int member) {
        Path file = Directories.voterMarks(members.dataDir(member).resolve("member/raft"));
        long committed;
        try (Client any = new Client(members.urls())) {
            any.revision();
            committed = any.call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance())
                    .getRaftIndex();
        }
        Eventually.await(
                Client.BOUND,
                () -> "the marks of all members",
                () -> new MarksFile(file, Runnable::run)
                                .content().marks().values().stream()
                                        .filter(mark -> mark.index() >= committed)
                                        .count()
                        == 3);
    }

    @Test
    void standbyCopiesGapsAndCompactionsButStopsIfItHasALostRevision() throws Exception {
        Path snapshot = directory.resolve("snapshot.db");
        try (LocalCluster source = LocalCluster.stopped(directory.resolve("source"), 1);
                LocalCluster standby =
                        LocalCluster.stopped(directory.resolve("standby"), 1).following(source);
                Client theirs = new Client(source.urls());
                Client ours = new Client(standby.urls())) {
            source.start();
            theirs.put("a", "old");
            long saved = theirs.put("a", "saved");
            theirs.saveSnapshot(snapshot);
            source.restore(snapshot);
            source.start();
            standby.start();
            ours.awaitVerified(theirs.revision());
            assertThatThrownBy(() -> valueAt(ours, saved + 1)).hasMessage(EtcdError.COMPACTED.text());

            long second = theirs.put("a", "second");
            ours.awaitVerified(second);
            theirs.saveSnapshot(snapshot);
            source.restore(snapshot);
            source.start();
            ours.awaitVerified(theirs.put("a", "third"));
            assertThat(valueAt(ours, second)).isEqualTo("second");

            theirs.compact(saved);
            Eventually.answer(
                    Client.BOUND,
                    () -> assertThatThrownBy(() -> valueAt(ours, saved - 1)).hasMessage(EtcdError.COMPACTED.text()));
            assertThat(valueAt(ours, saved)).isEqualTo("saved");
            theirs.compact(second);
            Eventually.answer(
                    Client.BOUND,
                    () -> assertThatThrownBy(() -> valueAt(ours, saved)).hasMessage(EtcdError.COMPACTED.text()));
            ours.awaitVerified(theirs.put("a", "lost"));

            source.restore(snapshot);
            source.start();
            ours.await(status -> status.getState() == StandbyStatusResponse.State.STOPPED);
            assertThat(ours.all(true).getKvs(0).getValue().toStringUtf8()).isEqualTo("lost");
        }
    }

    @Test
    void forcedStandbyKeepsFollowingAndItsPromotionPassesARestoredSource() throws Exception {
        Path snapshot = directory.resolve("snapshot.db");
        try (LocalCluster source = LocalCluster.stopped(directory.resolve("source"), 1);
                LocalCluster standby =
                        LocalCluster.stopped(directory.resolve("standby"), 3).following(source);
                Client theirs = new Client(source.urls());
                Client ours = new Client(List.of(standby.urls().get(0)))) {
            source.start();
            standby.start();
            ours.awaitVerified(theirs.put("a", "saved"));
            theirs.saveSnapshot(snapshot);
            standby.close();
            standby.flags.put(Flag.FORCE_NEW_CLUSTER, "true");
            standby.start(IntStream.of(0));
            ours.awaitVerified(theirs.put("a", "lost"));

            source.restore(snapshot);
            source.start();
            long seen = theirs.put("a", "restored");
            source.close();
            ours.command("promote", "--force");

            assertThat(ours.put("a", "promoted")).isGreaterThan(seen);
        }
    }

    @Test
    void continuousBackupReplaysAcrossAForce() throws Exception {
        try (LocalCluster members = LocalCluster.stopped(directory.resolve("members"), 3);
                Client client = new Client(List.of(members.urls().get(0)))) {
            members.flags.putAll(
                    Map.of(Flag.BACKUP_DIR, directory.resolve("backup").toString(), Flag.BACKUP_INTERVAL, "100ms"));
            members.start();
            long before = client.put("a", "before");
            awaitExport(before);
            // An election after m1 had stopped would add an entry that it lacks, and the force would start a second
            // timeline.
            members.server(2).close();
            members.server(1).close();
            members.close();
            members.flags.put(Flag.FORCE_NEW_CLUSTER, "true");
            members.start(IntStream.of(0));
            long after = client.put("a", "after");
            Path latest = awaitExport(after);

            assertThat(backup("verify")).startsWith("0 ");
            assertThat(export(before)).startsWith("0 ");
            assertThat(export(after - 1)).startsWith("0 ");
            assertThat(export(before + 1)).startsWith("1 ").contains("is not restorable");

            members.flags.clear();
            members.restore(latest, "--bump-revision=0");
            members.start();
            assertThat(client.revision()).isEqualTo(after);
            assertThat(valueAt(client, before)).isEqualTo("before");
            assertThatThrownBy(() -> valueAt(client, before + 1)).hasMessage(EtcdError.COMPACTED.text());
        }
    }

    private Path awaitExport(long revision) {
        Eventually.await(
                Client.BOUND, () -> export(revision), () -> export(revision).startsWith("0 "));
        return directory.resolve("export-" + exports);
    }

    private String export(long revision) {
        exports++;
        return backup("export", "--to-revision=" + revision, "--output=" + directory.resolve("export-" + exports));
    }

    /** Returns the exit code and the output. */
    private String backup(String command, String... options) {
        List<String> line =
                new ArrayList<>(List.of(command, directory.resolve("backup").toString()));
        line.addAll(List.of(options));
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(text, true, UTF_8);
        return BackupCommand.run(line, out, out) + " " + text.toString(UTF_8);
    }

    private static int hashAt(Client client, long revision) {
        return client.call(
                        MaintenanceGrpc.getHashKVMethod(),
                        HashKVRequest.newBuilder().setRevision(revision).build())
                .getHash();
    }

    private static String valueAt(Client client, long revision) {
        RangeRequest read = RangeRequest.newBuilder()
                .setKey(Client.bytes("a"))
                .setRevision(revision)
                .build();
        return client.call(KVGrpc.getRangeMethod(), read).getKvs(0).getValue().toStringUtf8();
    }
}
