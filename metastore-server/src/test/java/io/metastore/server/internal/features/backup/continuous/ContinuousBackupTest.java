package io.metastore.server.internal.features.backup.continuous;

import static io.metastore.server.internal.features.backup.continuous.BackedUpStore.path;
import static io.metastore.server.internal.features.backup.continuous.BackedUpStore.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.api.rpc.AuthRoleAddRequest;
import io.metastore.api.rpc.AuthUserAddRequest;
import io.metastore.server.internal.base.data.SpaceGuard;
import io.metastore.server.internal.base.metrics.Metrics;
import io.metastore.server.internal.features.backup.Progress;
import io.metastore.server.internal.features.backup.continuous.restore.Ancestry;
import io.metastore.server.internal.features.backup.continuous.restore.BackupCommand;
import io.metastore.server.internal.features.backup.continuous.restore.BackupReader;
import io.metastore.server.internal.features.backup.continuous.restore.Export;
import io.metastore.server.internal.features.backup.continuous.restore.Target;
import io.metastore.server.internal.features.backup.store.BackupStorage;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.backup.store.Marker;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import io.metastore.storage.auth.AuthChange;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.lease.Lease;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(120)
@Tag("long")
class ContinuousBackupTest {
    @TempDir
    Path scratch;

    private Path root;
    private BackedUpStore store;

    private record Run(int exitCode, String output) {}

    @BeforeEach
    void start() throws IOException {
        root = Files.createDirectory(scratch.resolve("volume")).resolve("backup");
        store = new BackedUpStore(root, scratch, 1);
        store.awaitBackup();
    }

    @AfterEach
    void stop() {
        store.close();
    }

    @Test
    void restoresLeasesUsersAndRolesOfRevisionsInsideOneEntry() throws IOException {
        store.apply(
                grant(1),
                put("a", 1),
                grant(2),
                new Command.ChangeAuth(new AuthChange.AddRole(
                        AuthRoleAddRequest.newBuilder().setName("r").build())),
                put("b", 2),
                new Command.ChangeAuth(new AuthChange.AddUser(AuthUserAddRequest.newBuilder()
                        .setName("u")
                        .setHashedPassword("aGFzaA==")
                        .build())),
                new Command.RevokeExpired(List.of(1L, 2L), 1),
                new Command.Compact(Requests.compact(5, false)));
        store.awaitBackup();

        assertThat(restored(1)).isEqualTo("revision 1, 0 keys, leases [1], users [], roles []");
        assertThat(restored(2)).isEqualTo("revision 2, 1 keys, leases [1, 2], users [], roles [r]");
        assertThat(restored(3)).isEqualTo("revision 3, 2 keys, leases [1, 2], users [u], roles [r]");
        assertThat(restored(4)).isEqualTo("revision 4, 1 keys, leases [2], users [u], roles [r]");
        assertThat(restored(5)).isEqualTo("revision 5, 0 keys, leases [], users [u], roles [r]");
    }

    @Test
    void restoresToTheMillisecondAndRefusesUnconfirmedTimes() throws IOException {
        store.apply(grant(7));
        long granted = store.millis.get();
        store.putEach("a");

        assertThat(restored(new Target.AtTime(granted - 1))).contains("leases []");
        assertThat(restored(new Target.AtTime(granted))).contains("revision 1,", "leases [7]");
        assertThatThrownBy(() -> restored(new Target.AtTime(store.millis.get() + 1)))
                .hasMessageEndingWith("before it is 2");
        assertThatThrownBy(() -> restored(new Target.AtTime(0))).hasMessageEndingWith("first restorable revision is 1");
    }

    @ParameterizedTest
    @CsvSource({"missing,gap after", "truncated,truncated", "body,checksum mismatch", "version,backup format 0"})
    void refusesRevisionsAfterABadIncrementUntilTheNextSnapshot(String fault, String message) throws IOException {
        store.putEach("a", "b", "c", "d");
        store.snapshot();
        Path file = store.incrementOf(3);
        switch (fault) {
            case "missing" -> Files.delete(file);
            case "truncated" -> Files.write(file, Arrays.copyOf(Files.readAllBytes(file), (int) Files.size(file) - 1));
            default -> flip(file, fault.equals("body") ? 60 : 7);
        }

        Run verify = run("verify");
        assertThat(verify.exitCode()).isEqualTo(1);
        assertThat(verify.output()).contains(message, "no chain has revisions 3 to 4");
        Run restore = run("restore", "--to-revision=4", "--data-dir=" + scratch.resolve("restored"));
        assertThat(restore.exitCode()).isEqualTo(1);
        assertThat(restore.output()).contains(message, "the last restorable revision before it is 2");
        assertThat(scratch.resolve("restored")).doesNotExist();
        assertThat(restored(2)).contains("1 keys");
        assertThat(restored(5)).contains("4 keys");
    }

    @Test
    void detectsACorruptByteAnywhereInAnIncrement() throws IOException {
        store.putEach("a");
        Path file = store.incrementOf(2);
        for (int offset = 0; offset < Files.size(file); offset++) {
            flip(file, offset);
            assertThatThrownBy(() -> new Increment(Location.of(file)).verify()).isInstanceOf(IOException.class);
            flip(file, offset);
        }
        assertThat(run("verify").exitCode()).isZero();
    }

    @Test
    void usesAnotherMemberInsteadOfACorruptOne() throws IOException {
        try (BackedUpStore peer = new BackedUpStore(root, scratch, 1)) {
            peer.putEach("a", "b");
            store.putEach("a", "b", "c");
            assertThat(restored(3)).contains("2 keys");
            flip(store.incrementOf(2), 60);
            assertThat(restored(3)).contains("2 keys");
        }
    }

    @Test
    void refusesToChooseBetweenHistoriesWithEqualIdsIndexesAndRevisions() throws IOException {
        try (BackedUpStore other = new BackedUpStore(root, scratch, 2)) {
            other.apply(put("x", 0), put("y", 0));
            other.awaitBackup();
            store.apply(put("a", 0), put("a", 0));
            store.awaitBackup();
            flip(path(store.span().snapshots().get(0).file()), 9000);
            for (long revision : List.of(2L, 3L)) {
                assertThatThrownBy(() -> restored(revision))
                        .hasMessageContainingAll(
                                "different clusters",
                                store.chain().toString(),
                                other.chain().toString());
            }
            root = path(other.directory.path());
            assertThat(restored(3)).contains("2 keys");
        }
    }

    @Test
    void retentionKeepsTheNewestIntactSnapshotBeforeTheCutoff() throws IOException {
        store.putEach("a");
        store.snapshot();
        long second = store.millis.get();
        store.putEach("b");
        flip(store.snapshot(), 9000);
        store.putEach("c");

        store.stopBackup();
        store.prune(second - 1);
        assertThat(restored(1)).contains("0 keys");

        store.stopBackup();
        store.prune(Long.MAX_VALUE);
        assertThatThrownBy(() -> restored(1)).hasMessageEndingWith("first restorable revision is 2");
        assertThat(restored(4)).contains("3 keys");
    }

    @Test
    void retentionDeletesAnOldChainOnlyForAnIntactNewOne() throws IOException {
        store.putEach("a");
        Path old = store.chain();
        store.backup.listener().stateReplaced();
        store.putEach("b");
        store.stopBackup();
        Path partial = Files.createFile(old.resolve("partial-1.tmp"));
        Path snapshot = path(store.span().snapshots().get(0).file());

        flip(snapshot, 9000);
        store.prune(Long.MAX_VALUE);
        assertThat(partial).doesNotExist();
        assertThat(restored(2)).contains("1 keys");

        flip(snapshot, 9000);
        store.prune(Long.MAX_VALUE);
        assertThat(old).doesNotExist();
        assertThat(restored(3)).contains("2 keys");
    }

    @Test
    void losesNothingWhileAVolumeIsUnmounted() throws IOException {
        unmountAndWrite();
        Files.move(scratch.resolve("unmounted"), scratch.resolve("volume"));
        store.putEach("c");

        assertThat(snapshots()).hasSize(1);
        assertThat(restored(2)).contains("1 keys");
    }

    @Test
    void startsANewChainOnAnEmptyVolume() throws IOException {
        Metrics metrics = new Metrics();
        store.backup.bindTo(metrics);
        unmountAndWrite();
        Files.createDirectory(scratch.resolve("volume"));
        store.putEach("c");

        assertThat(metrics.text()).contains("interruptions_total 1");
        assertThat(restored(4)).contains("3 keys");
    }

    private void unmountAndWrite() throws IOException {
        Files.move(scratch.resolve("volume"), scratch.resolve("unmounted"));
        store.apply(put("a", 0), put("b", 0));
        store.awaitWriterIn("IncrementLoop.publish", "CountDownLatch.await");
    }

    @Test
    void restartsAndCrashesAddNoSnapshot() throws IOException {
        store.putEach("a");
        store.stopBackup();
        Path partial = Files.createFile(store.chain().resolve("partial-1.tmp"));
        store.startBackup();
        store.putEach("b");
        store = store.crash(1);
        store.apply(put("a", 0));
        store.apply(put("b", 0));
        store.putEach("c");

        assertThat(snapshots()).hasSize(1);
        assertThat(partial).doesNotExist();
        assertThat(run("verify").exitCode()).isZero();
        assertThat(restored(4)).contains("3 keys");
    }

    @ParameterizedTest
    @CsvSource({"1", "2", "3"})
    void rolledBackMemberStartsANewChain(int entries) throws IOException {
        store.putEach("a", "b");
        store = store.crash(2);
        for (int i = 0; i < entries; i++) {
            store.apply(put("x", 0));
        }
        store.awaitBackup();

        assertThat(store.directory.chains()).hasSize(2);
        assertThat(restored(Optional.empty(), Ancestry.CURRENT)).contains("revision " + (entries + 1) + ", 1 keys");
        assertThat(restored(Optional.empty(), "1")).contains("revision 3, 2 keys");
        for (int revision = 2; revision <= entries + 1; revision++) {
            assertThat(restored(revision)).contains("1 keys");
        }
    }

    @ParameterizedTest
    @CsvSource({"1,0", "2,1"})
    void replayLargerThanTheBufferInterruptsOnlyADifferentHistory(int history, int interruptions) throws IOException {
        String key = "k".repeat(400_000);
        store.putEach(key, key, key, key);
        store = store.crash(history);
        Metrics metrics = new Metrics();
        store.backup.bindTo(metrics);
        store.awaitWriterIn("Resumption.await", "CountDownLatch.await");
        for (int i = 0; i < 4; i++) {
            store.apply(put(key, 0));
        }
        store.putEach("a");

        assertThat(store.directory.chains()).hasSize(1 + interruptions);
        assertThat(metrics.text()).contains("interruptions_total " + interruptions);
        assertThat(restored(6)).contains("2 keys");
    }

    @Test
    void liveCopyThatReachesTheSameIndexWithoutBackupStartsANewChain() throws IOException {
        Path copy = store.copyData(scratch.resolve("copy"));
        store.putEach("a", "b");
        store = store.restartWithoutBackup(2, copy);
        store.apply(put("x", 0));
        store.apply(put("x", 0));
        store.startBackup();
        store.putEach("y");

        assertThat(restored(4)).contains("2 keys");
        assertThat(store.directory.chains()).hasSize(2);
    }

    @Test
    void truncatedPositionFileCostsOnlyASnapshot() throws IOException {
        store.putEach("a");
        store.stopBackup();
        store.log.clear();
        Files.write(store.data.resolve("backup-position"), new byte[3]);
        store.startBackup();
        store.putEach("b");

        assertThat(store.directory.chains()).hasSize(2);
        assertThat(restored(2)).contains("1 keys");
        assertThat(restored(3)).contains("2 keys");
    }

    @Test
    void resumesOnAVolumeThatMountsAfterStartup() throws IOException {
        store.putEach("a");
        store.stopBackup();
        Files.move(scratch.resolve("volume"), scratch.resolve("unmounted"));
        startAndWriteUntilRetry();
        Files.move(scratch.resolve("unmounted"), scratch.resolve("volume"));
        store.awaitBackup();

        assertThat(restored(3)).contains("2 keys");
        assertThat(snapshots()).hasSize(1);
    }

    @Test
    void keepsEntriesUntilAChainCanBeCreated() throws IOException {
        store.stopBackup();
        Files.move(root, scratch.resolve("old"));
        Files.createFile(root);
        startAndWriteUntilRetry();
        Files.delete(root);
        store.awaitBackup();

        assertThat(restored(2)).contains("1 keys");
    }

    private void startAndWriteUntilRetry() {
        store.startBackup();
        store.apply(put("x", 0), put("y", 0));
        store.awaitWriterIn("IncrementLoop.run", "CountDownLatch.await");
    }

    @ParameterizedTest
    @CsvSource({"snapshot", "increment", "age"})
    void restartReplacesACorruptOrOldBase(String fault) throws IOException {
        store.putEach("a", "b");
        store.stopBackup();
        switch (fault) {
            case "snapshot" -> flip(snapshots().get(0), 9000);
            case "increment" -> flip(store.incrementOf(2), 60);
            default -> store.millis.addAndGet(Duration.ofDays(1).toMillis());
        }
        store.startBackup();
        Eventually.await(
                BackedUpStore.BOUND,
                () -> "a second snapshot",
                () -> snapshots().size() == 2);
        store.putEach("c");
        assertThat(restored(4)).contains("3 keys");
        assertThat(store.gauge("gaps")).isEqualTo(fault.equals("age") ? 0 : 1);
    }

    @Test
    void leavesAChainThatAnotherWriterExtends() throws IOException {
        store.putEach("a");
        Path last = store.incrementOf(2);
        Path foreign =
                Files.createFile(last.resolveSibling(Increment.name(new Increment(Location.of(last)).sequence() + 4)));
        store.putEach("b", "c", "d", "e");

        assertThat(foreign).isEmptyFile();
        assertThat(store.directory.chains()).hasSize(2);
    }

    @Test
    void verifyFailsOnAGapInOneMembersBackup() throws IOException {
        store.putEach("a");
        Path old = store.chain();
        store.stopBackup();
        store.apply(put("b", 0), put("c", 0), put("d", 0));
        store.log.clear();
        store.startBackup();
        store.awaitBackup();
        assertThat(store.gauge("gaps")).isOne();
        store.stopBackup();

        Run verify = run("verify");
        assertThat(verify.exitCode()).isEqualTo(1);
        assertThat(verify.output()).contains("revisions 3 to 4; the last restorable revision before them is 2");

        Files.move(old, Files.createDirectory(root.resolve("replaced")).resolve("chain"));
        assertThat(run("verify").exitCode()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"restart", "overflow"})
    void recoversMissedEntriesFromTheRaftLog(String cause) throws IOException {
        store.putEach("a");
        if (cause.equals("restart")) {
            store.stopBackup();
            store.apply(put("a", 0), put("b", 0));
        } else {
            unmountAndWrite();
        }
        store.apply(put("k".repeat(1 << 20), 0)); // fills the buffer
        store.apply(grant(1));
        store.apply(put("c", 1), put("d", 0));
        long missedTime = store.millis.get();
        store.apply(grant(2));
        store.apply(new Command.RevokeExpired(List.of(1L, 2L), 1));
        store.apply(put("e", 0));
        store.apply(grant(3));
        if (cause.equals("restart")) {
            store.startBackup();
        } else {
            Files.move(scratch.resolve("unmounted"), scratch.resolve("volume"));
        }
        store.awaitBackup();
        store.putEach("f");

        assertThat(snapshots()).hasSize(1);
        assertThat(store.gauge("gaps")).isZero();
        assertThat(run("verify").exitCode()).isZero();
        assertThat(restored(5)).contains("revision 5, 3 keys, leases [1]");
        assertThat(restored(6)).contains("revision 6, 4 keys, leases [1]");
        assertThat(restored(7)).contains("revision 7, 5 keys, leases [1, 2]");
        assertThat(restored(8)).contains("revision 8, 4 keys, leases []");
        assertThat(restored(9)).contains("revision 9, 5 keys, leases [3]");
        assertThat(restored(10)).contains("revision 10, 6 keys");
        assertThat(run("deletes").output()).containsPattern("\n8 +\\S+ +1 +c");
        assertThatThrownBy(() -> restored(new Target.AtTime(missedTime))).hasMessageContaining("not restorable");
    }

    @Test
    void gapThatAPeerCoversIsNotCounted() throws IOException {
        try (BackedUpStore peer = new BackedUpStore(root, scratch, 1)) {
            peer.putEach("a", "b", "c", "d");
        }
        store.putEach("a");
        store.stopBackup();
        Stream.of("b", "c", "d").forEach(key -> store.apply(put(key, 0)));
        store.log.remove(2L);
        store.startBackup();
        store.awaitBackup();

        assertThat(store.directory.chains()).hasSize(2);
        assertThat(store.gauge("gaps")).isZero();
    }

    @Test
    void ageSurvivesARestart() throws IOException {
        new BackupAge(scratch)
                .restorableAt(System.nanoTime() - Duration.ofHours(2).toNanos());
        assertThat(new BackupAge(scratch).get()).isGreaterThan(Duration.ofHours(1));
    }

    @Test
    void rollbackThatRanWithoutBackupNeitherExtendsNorPrunesTheOldHistory() throws IOException {
        Path copy = store.copyData(scratch.resolve("copy"));
        store.putEach("a", "b");
        store = store.restartWithoutBackup(2, copy);
        Stream.of("x", "x", "x", "x").forEach(key -> store.apply(put(key, 0)));
        store.startBackup();
        store.awaitBackup();
        store.stopBackup();
        store.prune(Long.MAX_VALUE);

        assertThat(restored(Optional.empty(), Ancestry.CURRENT)).contains("revision 5, 1 keys");
        assertThatThrownBy(() -> restored(3)).hasMessageContaining("--timeline=1");
        assertThat(restored(Optional.empty(), "1")).contains("revision 3, 2 keys");
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void everyCommandAsksBesideAnotherClusterWithTheSameIdAndPositions(boolean restored) throws IOException {
        store.putEach("a", "b");
        store.stopBackup();
        try (BackedUpStore other =
                new BackedUpStore(restored ? scratch.resolve("elsewhere") : root, scratch, new MemoryEngine())) {
            other.millis.set(store.millis.get());
            Stream.of("x", "x", "x").limit(restored ? 2 : 3).forEach(key -> other.apply(put(key, 0)));
            other.startBackup();
            other.awaitBackup();
            if (restored) {
                try (BackedUpStore successor = store.successor(3, other.snapshot())) {
                    successor.putEach("y");
                }
            }
        }

        for (Run run : List.of(
                run("verify"),
                run("deletes"),
                run("export", "--output=" + scratch.resolve("out")),
                run("restore", "--to-revision=2", "--data-dir=" + scratch.resolve("out")))) {
            assertThat(run.exitCode()).isEqualTo(1);
            assertThat(run.output()).contains("--timeline=1", "--timeline=2");
        }
        flip(store.incrementOf(2), 60);
        assertThat(run("verify", "--timeline=1").exitCode()).isOne();
        assertThat(run("verify", "--timeline=2").exitCode()).isZero();
    }

    @Test
    void asksAfterARestoreThatAnEarlierReleaseRecorded() throws IOException {
        store.putEach("a", "b");
        continueFrom(2, 2);
        store.putEach("x");
        new Marker(Map.of("index", 1L, "term", 1L, "revision", 2L, "time", store.millis.get()))
                .write(Location.of(store.chain().resolve(Chain.ORIGIN)));

        assertThatThrownBy(() -> restored(3)).hasMessageContainingAll("--timeline=1", "--timeline=2");
        assertThat(restored(Optional.empty(), "2")).contains("revision 3, 2 keys");
    }

    @Test
    void copyThatRanAlongsideNeverReplacesItsSource() throws IOException {
        store.putEach("a");
        try (BackedUpStore copy = store.successor(2, store.snapshot())) {
            copy.putEach("x");
            store.millis.set(copy.millis.get());
            store.awaitBackup();
            copy.putEach("y", "z", "z");
            copy.snapshot();
            copy.stopBackup();
            copy.prune(Long.MAX_VALUE);
        }
        assertThatThrownBy(() -> restored(Optional.empty(), Ancestry.CURRENT))
                .hasMessageContaining("different clusters");
    }

    @Test
    void timelinesKeepTheirNamesAndALostOneStillCounts() throws IOException {
        store.putEach("a");
        try (BackedUpStore other = store.successor(2, null)) {
            other.putEach("x");
            store.millis.set(other.millis.get());
            store.putEach("b", "c", "d");
            store.snapshot();
            store.stopBackup();
            store.prune(Long.MAX_VALUE);
        }
        assertThat(restored(Optional.empty(), "1")).contains("4 keys");
        String id = run("list").output().replaceAll("(?s).*Timeline 2 .*? ID (\\w+).*", "$1");

        for (Increment increment : store.span().log().increments()) {
            increment.file().delete();
        }
        assertThatThrownBy(() -> restored(2)).hasMessageContainingAll("different clusters", "files are lost");
        assertThat(restored(Optional.empty(), id)).contains("1 keys");
    }

    @Test
    void idThatClonesShareSelectsNeitherATimelineNorAParent() throws IOException {
        store.putEach("a", "b");
        try (BackedUpStore clone = store.successor(2, null)) {
            clone.putEach("x", "x");
            Files.write(
                    clone.chain().resolve(Chain.ORIGIN),
                    Files.readAllBytes(store.chain().resolve(Chain.ORIGIN)));
        }
        String id = run("list").output().replaceAll("(?s).* ID (\\w+).*", "$1");
        assertThatThrownBy(() -> restored(Optional.empty(), id))
                .hasMessageContainingAll("--timeline=1", "--timeline=2");

        try (BackedUpStore successor = store.successor(3, store.snapshot())) {
            successor.putEach("c");
        }
        assertThat(restored(Optional.empty(), "3")).contains("3 keys");
        assertThatThrownBy(() -> restored(Optional.of(new Target.AtRevision(2)), "3"))
                .hasMessageContaining("not restorable");
    }

    @Test
    void ignoresABackupNestedInTheDirectory() throws IOException {
        store.putEach("a");
        try (BackedUpStore nested = new BackedUpStore(root.resolve("events"), scratch, 2)) {
            nested.putEach("x", "y");
        }
        assertThat(run("verify").exitCode()).isZero();
        assertThat(restored(Optional.empty(), Ancestry.CURRENT)).contains("revision 2, 1 keys");
    }

    @Test
    void followsTheCurrentTimelineThroughTwoRestores() throws IOException {
        store.putEach("a", "b", "c", "d", "e", "f");
        long abandonedTime = store.millis.get() - 1000;
        continueFrom(3, 2);
        store.apply(put("a", 0), put("a", 0), put("a", 0));
        store.awaitBackup();
        continueFrom(5, 3); // the revision is in the middle of a Raft entry
        store.putEach("x");

        assertThat(run("verify").output())
                .contains(
                        "Timeline 1 (abandoned):",
                        "Timeline 2 (abandoned), from revision 3 of timeline 1:",
                        "Timeline 3 (current), from revision 5 of timeline 2:",
                        "intact; the last restorable revision is 6");
        assertThat(restored(Optional.empty(), Ancestry.CURRENT)).contains("revision 6, 3 keys");
        assertThat(restored(4)).contains("2 keys");
        assertThat(restored(2)).contains("1 keys");
        assertThatThrownBy(() -> restored(7)).hasMessageContainingAll("before it is 6", "--timeline=1");
        assertThatThrownBy(() -> restored(new Target.AtTime(abandonedTime))).hasMessageContaining("--timeline=1");
        assertThat(restored(Optional.empty(), "1")).contains("revision 7, 6 keys");
        assertThat(restored(Optional.empty(), "2")).contains("revision 6, 2 keys");
    }

    @ParameterizedTest
    @CsvSource({"empty cluster", "rehearsal"})
    void asksForATimelineIfNoneReplacedTheOther(String kind) throws IOException {
        store.putEach("a", "b");
        restored(2);
        boolean rehearsal = kind.equals("rehearsal");
        try (BackedUpStore other = store.successor(2, rehearsal ? scratch.resolve("export.db") : null)) {
            other.putEach("x");
            if (rehearsal) {
                store.millis.set(other.millis.get());
                store.awaitBackup();
            }
        }
        assertThatThrownBy(() -> restored(Optional.empty(), Ancestry.CURRENT))
                .hasMessageContainingAll("--timeline=1", "--timeline=2");
    }

    @Test
    void emptyClusterAfterTheLossOfAllVolumesNeedsNoTimeline() throws IOException {
        store.putEach("a", "b");
        store.stopBackup();
        try (BackedUpStore empty = store.successor(2, null)) {
            empty.apply(grant(1));
            empty.awaitBackup();
        }

        assertThat(restored(3)).contains("revision 3, 2 keys");
        assertThat(restored(Optional.empty(), Ancestry.CURRENT)).contains("revision 3, 2 keys");
        assertThat(run("list").output()).contains("Timeline 1 (current)", "Timeline 2 (empty)");
        assertThat(restored(Optional.empty(), "2")).contains("revision 1, 0 keys, leases [1]");
    }

    @Test
    void restoreDoesNotHideAnotherClusterInTheDirectory() throws IOException {
        try (BackedUpStore unrelated = new BackedUpStore(root, scratch, new MemoryEngine())) {
            unrelated.startBackup(99);
            unrelated.putEach("x");
        }
        store.putEach("a", "b", "c", "d", "e", "f");
        continueFrom(5, 2);
        store.putEach("y");

        assertThat(run("list").output()).containsOnlyOnce("(abandoned)");
        assertThatThrownBy(() -> restored(Optional.empty(), Ancestry.CURRENT))
                .hasMessageContainingAll("different clusters", "up to revision 2", "up to revision 6");
    }

    @Test
    void aRemovedMembersBackupStaysInTheTimelineAfterRetention() throws IOException {
        try (BackedUpStore removed = new BackedUpStore(root, scratch, 1)) {
            removed.putEach("a");
        }
        store.putEach("a", "b", "c", "d");
        store.snapshot();
        store.stopBackup();
        store.prune(Long.MAX_VALUE);

        assertThat(restored(Optional.empty(), Ancestry.CURRENT)).contains("revision 5, 4 keys");
    }

    @ParameterizedTest
    @CsvSource({
        "tail,lacks its newest increments",
        ".*inc,lacks its newest increments",
        ".*db,newest chain",
        ".*,newest chain"
    })
    void noticesThatTheNewestFilesAreMissing(String lost, String message) throws IOException {
        store.putEach("a", "b", "c");
        continueFrom(2, 2);
        store.putEach("x", "y");
        store.stopBackup();
        Path tail = store.incrementOf(4);
        for (Path file : BackedUpStore.list(store.chain())) {
            if (lost.equals("tail")
                    ? file.compareTo(tail) >= 0 && file.toString().endsWith(".inc")
                    : file.toString().matches(lost)) {
                Files.delete(file);
            }
        }

        Run verify = run("verify");
        assertThat(verify.exitCode()).isEqualTo(1);
        assertThat(verify.output()).contains(message);
        assertThatThrownBy(() -> restored(Optional.empty(), Ancestry.CURRENT))
                .hasMessageContaining("the latest state is not restorable");
    }

    @Test
    void reportsACorruptOrMissingHeadButStillRestores() throws IOException {
        store.putEach("a");
        store.stopBackup();
        Path head = store.chain().resolve(Chain.HEAD);
        flip(head, 9);
        assertThat(run("verify").output()).contains("00-head: truncated, or checksum mismatch", "Error");
        Files.delete(head);
        assertThat(run("verify").output()).contains("00-head is missing", "Error");
        assertThat(restored(2)).contains("1 keys");
    }

    private void continueFrom(long revision, long history) throws IOException {
        store.close();
        Path shared = root;
        root = path(store.directory.path());
        restored(revision);
        root = shared;
        store = store.successor(history, scratch.resolve("export.db"));
    }

    /** Never regenerate the sample: later releases must restore these bytes. */
    @Test
    void restoresTheSampleOfFormat1() throws IOException {
        root = Path.of("src/test/resources/backup-format-1");

        assertThat(run("verify").output()).contains("All files are intact; the last restorable revision is 5");
        assertThat(restored(2)).isEqualTo("revision 2, 1 keys, leases [1, 2], users [], roles [r]");
        assertThat(restored(4)).isEqualTo("revision 4, 1 keys, leases [2], users [u], roles [r]");
        assertThat(restored(
                        new Target.AtTime(Instant.parse("2026-01-01T00:00:01Z").toEpochMilli())))
                .isEqualTo("revision 1, 0 keys, leases [], users [], roles []");
    }

    private List<Path> snapshots() {
        try {
            List<Path> files = new ArrayList<>();
            for (Location chain : store.directory.chains()) {
                files.addAll(BackedUpStore.list(path(chain)));
            }
            return files.stream()
                    .filter(file -> FullSnapshot.of(Location.of(file)).isPresent())
                    .toList();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    @Test
    void hungDirectoryBlocksNeitherWritesNorShutdown() {
        synchronized (store.directory) { // blocks the creation of the next backup chain
            store.backup.listener().stateReplaced();
            long hung = System.nanoTime();
            store.awaitWriterIn("IncrementLoop.open");
            for (int i = 0; i < 30; i++) {
                store.apply(put("k".repeat(100_000), 0));
                store.backup.tick(() -> CompletableFuture.completedFuture(null));
            }
            store.backup.close();

            assertThat(System.nanoTime() - hung).isLessThan(store.backup.age().toNanos());
            EntryBuffer.Taken held = ((EntryBuffer) store.backup.listener()).take();
            assertThat(held.entries()).hasSize(11); // about 1 MiB of entries
            assertThat(held.endReason()).contains("slower than the writes");
        }
    }

    @Test
    void stalledSnapshotReleasesTheStateAndLeavesNoFile() throws IOException {
        Path directory = Files.createDirectory(scratch.resolve("stalled"));
        try (SnapshotCopy copy = new SnapshotCopy(store.state)) {
            assertThatThrownBy(() -> copy.write(Location.of(directory.resolve("a.db")), bytes -> copy.tryClose()))
                    .hasMessageContaining("canceled");
            Eventually.await(BackedUpStore.BOUND, () -> "no open backup", () -> store.state.openBackups() == 0);
        }
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void snapshotDuringALargeRevisionHasNoPartOfIt() throws IOException {
        store.stopBackup();
        for (int i = 0; i < 2000; i++) {
            store.apply(put("k".repeat(10_000) + i, 0));
        }
        long bytes = store.engine.bytesUsed();
        store.state.apply(new Command.DeleteRange(Requests.delete("k", "l")), store.state.appliedIndex() + 1, 1);
        assertThat(store.engine.bytesUsed())
                .as("the engine has part of the revision")
                .isNotEqualTo(bytes);

        assertThat(describe(store.snapshot())).startsWith("revision 2001, 2000 keys");
    }

    @Test
    void leavesFreeSpaceOnTheMembersDisk() throws IOException {
        MemberDirectory directory =
                new MemberDirectory(BackupStorage.directory(root), "m", 1, scratch, SpaceGuard.of(scratch));
        directory.createChain(Instant.EPOCH);
        assertThatThrownBy(() -> directory.requireSpace(scratch.toFile().getUsableSpace()))
                .hasMessageContaining("reserved");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void idleMemberStaysCurrentWithFewOwnerOnlyFiles() throws IOException {
        for (int i = 0; i < 10; i++) {
            store.awaitBackup();
        }
        store.stopBackup();
        assertThat(BackedUpStore.list(store.chain())).hasSizeLessThan(9);
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.toList()) {
                assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                        .endsWith("------");
            }
        }
    }

    @Test
    void listsTheLargestDeletesByPrefixAndTime() {
        store.apply(grant(1), put("/a/1", 1), put("/a/2", 1), put("/b/1", 0));
        store.apply(new Command.RevokeExpired(List.of(1L), 1));
        store.apply(new Command.DeleteRange(Requests.delete("/b/1")));
        Instant last = Instant.ofEpochMilli(store.millis.get());
        store.awaitBackup();

        assertThat(run("deletes", "--limit=1").output())
                .containsPattern("5 +\\S+ +2 +/a/1")
                .contains("showing the largest 1 of 2")
                .doesNotContain("/b/");
        for (String filter : List.of("--prefix=/b/", "--since=" + last)) {
            assertThat(run("deletes", filter).output())
                    .containsPattern("6 +" + last + " +1 +/b/1")
                    .doesNotContain("/a/", "showing");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "--timeline=0,must be positive",
        "--to-revision=0,must be positive",
        "--to-time=2026-01-01T00:00:00,with a zone"
    })
    void rejectsBadTargets(String option, String message) {
        Run run = run("restore", option);
        assertThat(run.exitCode()).isEqualTo(128);
        assertThat(run.output()).contains(message);
    }

    private Run run(String... arguments) {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(text, true, StandardCharsets.UTF_8);
        int exitCode = BackupCommand.run(
                Stream.concat(Stream.of(arguments), Stream.of(root.toString())).toList(), out, out);
        return new Run(exitCode, text.toString(StandardCharsets.UTF_8));
    }

    private String restored(long revision) throws IOException {
        return restored(new Target.AtRevision(revision));
    }

    private String restored(Target target) throws IOException {
        return restored(Optional.of(target), Ancestry.CURRENT);
    }

    private String restored(Optional<Target> target, String timeline) throws IOException {
        Path file = scratch.resolve("export.db");
        new Export(new BackupReader(List.of(Location.of(root)), timeline, Progress.none(), warning -> {}), target)
                .to(file);
        return describe(file);
    }

    private static String describe(Path file) throws IOException {
        try (KvEngine engine = new MemoryEngine();
                BoltFile snapshot = BoltFile.open(file)) {
            StateMachine.restore(engine, snapshot, List.of(), 0, 1, 1, bytes -> {});
            try (StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT)) {
                return "revision %s, %s keys, leases %s, users %s, roles %s"
                        .formatted(
                                state.store().currentRevision(),
                                state.store().liveKeys(),
                                state.leases().all().stream()
                                        .map(Lease::id)
                                        .sorted()
                                        .toList(),
                                state.auth().state().userNames(),
                                state.auth().state().roleNames());
            }
        }
    }

    private static Command grant(long id) {
        return new Command.LeaseGrant(Requests.grant(id, 60));
    }

    private static void flip(Path file, int offset) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[offset] ^= 1;
        Files.write(file, bytes);
    }
}
