package io.metastore.server.internal.base.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.data.StartException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(30)
class DataDirectoryTest {

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"wal", "snap"})
    void theDataOfAnEtcdIsRefusedAndLeftAsItIs(String of) throws Exception {
        Path member = directory.resolve("member");
        Files.createFile(Files.createDirectories(member.resolve(of)).resolve("file"));

        assertThatThrownBy(() -> DataDirectory.open(directory))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("holds the data of an etcd");

        try (var files = Files.list(member)) {
            assertThat(files).containsExactly(member.resolve(of));
        }
    }

    @Test
    void directoryOfAnEarlierVersionGetsTheFileThatBlocksEtcd() throws Exception {
        Path guard = bootstrap().resolve("snap");
        assertThat(guard).isRegularFile();
        Files.delete(guard);
        Files.delete(guard.resolveSibling("wal/placeholder.wal"));
        Files.delete(guard.resolveSibling("wal"));
        Files.delete(guard.resolveSibling("wal-marked"));

        DataDirectory.open(directory).close();

        assertThat(guard.resolveSibling("wal/placeholder.wal")).isEmptyFile();
        assertThat(DataDirectory.isReset(directory)).isFalse();
        assertThat(guard).isRegularFile();
    }

    @Test
    void emptyDirectoriesOfEtcdAreNoData() throws Exception {
        Files.createDirectories(directory.resolve("member/snap"));
        Files.createDirectories(directory.resolve("member/wal/lost+found"));

        assertThat(DataDirectory.belongsToEtcd(directory)).isFalse();
        assertThat(bootstrap().resolve("snap")).isRegularFile();
    }

    @Test
    void emptiedWalDirectoryIsRefusedUntilThePlaceholderIsBack() throws Exception {
        Path placeholder = bootstrap().resolve("wal/placeholder.wal");
        Files.delete(placeholder);

        for (int start = 0; start < 2; start++) {
            try (DataDirectory data = DataDirectory.open(directory)) {
                assertThatThrownBy(data::requireNotReset).hasMessageContaining("create the empty file " + placeholder);
            }
        }
        Files.createFile(placeholder);
        assertThat(DataDirectory.isReset(directory)).isFalse();
    }

    @Test
    void placeholderIsNeverOldAlsoAfterACopyHasResetItsTime() throws Exception {
        Path placeholder = bootstrap().resolve("wal/placeholder.wal");
        Instant nextYear = Instant.now().plus(Duration.ofDays(365));
        assertThat(Files.getLastModifiedTime(placeholder).toInstant()).isAfter(nextYear);
        Files.setLastModifiedTime(placeholder, FileTime.fromMillis(0));

        DataDirectory.open(directory).close();

        assertThat(Files.getLastModifiedTime(placeholder).toInstant()).isAfter(nextYear);
    }

    @Test
    void onlyTheLatestRemovedMemberIsKept(@TempDir Path wal) throws Exception {
        for (long id = 1; id <= 3; id++) {
            try (DataDirectory data = DataDirectory.open(directory)) {
                data.logLocation().keepIn(Optional.of(wal), id);
                Files.createFile(data.log().resolve("segment-" + id));
                var unused = data.setAsideAsRemoved();
            }
        }

        assertThat(directory.toFile().list()).containsExactly("member.removed");
        assertThat(directory.resolve("member.removed/raft/log/segment-3")).exists();
        assertThat(wal.toFile().list()).containsExactly("3.old-1");
    }

    @Test
    void ownDataOpensAfterEtcdRanOnItAndEtcdFilesAreKept() throws Exception {
        Path member = bootstrap();
        Files.delete(member.resolve("snap"));
        Files.createFile(Files.createDirectory(member.resolve("snap")).resolve("db"));
        Files.createFile(member.resolve("wal").resolve("0.wal"));

        DataDirectory.open(directory).close();

        assertThat(member.resolve("snap")).isRegularFile();
        assertThat(member)
                .isDirectoryRecursivelyContaining("glob:**/etcd-*/member/snap/db")
                .isDirectoryRecursivelyContaining("glob:**/etcd-*/member/wal/0.wal");
        assertThat(DataDirectory.isReset(directory)).isFalse();
    }

    /** A restore that is killed after its final rename leaves an empty staging directory. */
    @ParameterizedTest
    @ValueSource(strings = {"member/wal", "restoring"})
    void dataDirectoryOpensDespiteExtraSubdirectories(String other) throws Exception {
        bootstrap();
        Files.createDirectories(directory.resolve(other));

        try (DataDirectory data = DataDirectory.open(directory)) {
            assertThat(Identity.read(data)).isEqualTo(new Identity(1, 2));
        }
    }

    private Path bootstrap() throws Exception {
        try (DataDirectory data = DataDirectory.open(directory)) {
            new Identity(1, 2).write(data);
            return data.root();
        }
    }

    @Test
    void isOpenedAgainAfterItWasClosed() throws Exception {
        DataDirectory.open(directory).close();

        DataDirectory.open(directory).close();
    }

    /** Otherwise any local user could read the data. */
    @Test
    void isInaccessibleToOtherUsers() throws Exception {
        Path member = Files.createDirectory(directory.resolve("member"));
        for (Path open : List.of(directory, member)) {
            Files.setPosixFilePermissions(open, PosixFilePermissions.fromString("rwxr-xr-x"));
        }

        DataDirectory.open(directory).close();

        for (Path closed : List.of(directory, member)) {
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(closed)))
                    .isEqualTo("rwx------");
        }
    }

    /** The member stays new across restarts, even if it has already stored a term or a vote. */
    @Test
    void aMemberIsNewUntilItServes() throws Exception {
        try (DataDirectory data = DataDirectory.open(directory)) {
            assertThat(data.marks().isNew())
                    .as("a directory without the new-member marker")
                    .isFalse();
            data.marks().noteNew();
        }
        try (DataDirectory data = DataDirectory.open(directory)) {
            data.marks().noteNew();
            assertThat(data.marks().isNew()).isTrue();
            data.marks().noteServing();
            data.marks().noteServing();
        }
        try (DataDirectory data = DataDirectory.open(directory)) {
            assertThat(data.marks().isNew()).isFalse();
        }
    }

    @Test
    void dataLossMarkerSurvivesReopening() throws Exception {
        try (DataDirectory data = DataDirectory.open(directory)) {
            assertThat(StopMark.of(data)).isEqualTo(StopMark.NONE);
            StopMark.LOST.store(data, "gone");
            StopMark.LOST.store(data, "gone");
        }
        try (DataDirectory data = DataDirectory.open(directory)) {
            assertThat(StopMark.of(data)).isEqualTo(StopMark.LOST);
        }
    }

    /** For example, the data directory is a symlink to another disk. */
    @Test
    void dataDirectoryMayBeASymlink() throws Exception {
        Path elsewhere = Files.createDirectory(directory.resolve("elsewhere"));
        Path link = Files.createSymbolicLink(directory.resolve("link"), elsewhere);

        DataDirectory.open(link).close();

        assertThat(elsewhere.resolve("member")).isDirectory();
    }

    @Test
    void aCopyIsRefusedWhileItsLogIsInUse() throws Exception {
        Optional<Path> disk = Optional.of(directory.resolve("disk"));
        try (DataDirectory original = DataDirectory.open(directory.resolve("data"))) {
            original.logLocation().keepIn(disk, 7);
            Path copy = copyLinkedTo(original.log().toRealPath());

            assertThatThrownBy(() -> openWithLog(copy, disk))
                    .isInstanceOf(StartException.class)
                    .hasMessageContaining("is in use by another process");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCopyWithoutTheFlagIsRefused(boolean force) throws Exception {
        openWithLog(directory.resolve("data"), Optional.of(directory.resolve("disk")));
        Path copy = copyLinkedTo(directory.resolve("disk/7"));

        assertThatThrownBy(() -> MetaStoreServer.builder()
                        .dataDir(copy)
                        .option(Flag.FORCE_NEW_CLUSTER, Boolean.toString(force))
                        .build()
                        .start())
                .isInstanceOf(StartException.class)
                .hasMessageContaining("needs --wal-dir");
        assertThat(directory.resolve("disk/7").toFile().list()).containsExactly("lock");
    }

    @Test
    void aCopyRunsOnTheLogThatItsFlagNamesBesideItsOriginal() throws Exception {
        try (DataDirectory original = DataDirectory.open(directory.resolve("data"))) {
            original.logLocation().keepIn(Optional.of(directory.resolve("disk")), 7);
            Path copy = copyLinkedTo(directory.resolve("disk/7"));
            Optional<Path> other = Optional.of(directory.resolve("other"));
            assertThatThrownBy(() -> openWithLog(copy, other)).hasMessageContaining("the raft log is not there");
            Path log = Files.createDirectories(directory.resolve("other/7"));

            openWithLog(copy, other);

            assertThat(copy.resolve("member/raft/log").toRealPath()).isEqualTo(log.toRealPath());
        }
    }

    @Test
    void aCopyThatIsSetAsideLeavesTheOriginalsLogsAlone() throws Exception {
        Path log = Files.createDirectories(directory.resolve("disk/7"));
        Path formerLog = Files.createDirectories(directory.resolve("disk/6.old-1"));
        Path copy = copyLinkedTo(log);
        Files.createSymbolicLink(
                Files.createDirectories(copy.resolve("member.removed/raft")).resolve("log"), formerLog);

        try (DataDirectory data = DataDirectory.open(copy)) {
            data.logLocation().attach(Optional.of(directory.resolve("other")));
            var _ = data.setAsideAsRemoved();
        }

        assertThat(directory.resolve("disk").toFile().list()).containsExactlyInAnyOrder("7", "6.old-1");
    }

    /** Release e43afdd2 refuses a log whose file "owner" names another data directory. */
    @Test
    void bothDisksMayBeMountedElsewhereAndNoStaleOwnerStopsARollback() throws Exception {
        openWithLog(directory.resolve("host/data"), Optional.of(directory.resolve("host/wal")));
        Files.createFile(directory.resolve("host/wal/7/owner"));
        Path moved = Files.move(directory.resolve("host"), directory.resolve("container"));

        openWithLog(moved.resolve("data"), Optional.of(moved.resolve("wal")));

        assertThat(Files.readSymbolicLink(moved.resolve("data/member/raft/log")))
                .isEqualTo(moved.resolve("wal/7"));
        assertThat(moved.resolve("wal/7/owner")).doesNotExist();
    }

    private Path copyLinkedTo(Path log) throws Exception {
        Path copy = directory.resolve("copy");
        Files.createSymbolicLink(
                Files.createDirectories(copy.resolve("member/raft")).resolve("log"), log);
        return copy;
    }

    private static void openWithLog(Path data, Optional<Path> walDir) throws Exception {
        try (DataDirectory opened = DataDirectory.open(data)) {
            opened.logLocation().keepIn(walDir, 7);
        }
    }

    @Test
    void logInsideTheDirectoryMovesWithIt() throws Exception {
        Path data = directory.resolve("data");
        openWithLog(data, Optional.of(data.resolve("wal")));

        Path moved = Files.move(data, directory.resolve("moved"));

        openWithLog(moved, Optional.of(moved.resolve("wal")));
        assertThat(moved.resolve("member/raft/log").toRealPath())
                .isEqualTo(moved.toRealPath().resolve("wal/7"));
    }

    /** Otherwise the next start would mistake the log for etcd data. */
    @Test
    void etcdsDefaultWalDirKeepsOurDefaultLogLocation() throws Exception {
        for (int start = 0; start < 2; start++) {
            openWithLog(directory, Optional.of(directory.resolve("member/wal")));
        }

        assertThat(directory.resolve("member/wal")).doesNotExist();
    }

    @Test
    void logOfAFormerMemberIsNotReused() throws Exception {
        Path left = Files.createDirectories(directory.resolve("disk/7"));
        Files.createFile(left.resolve("0000000000000001.log"));
        Path data = directory.resolve("data");

        assertThatThrownBy(() -> openWithLog(data, Optional.of(directory.resolve("disk"))))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("holds the raft log of a member whose data directory is missing");

        assertThat(data.resolve("member/raft")).doesNotExist();
    }

    @Test
    void markKeepsItsFirstReason(@TempDir Path root) throws Exception {
        try (DataDirectory data = DataDirectory.open(root)) {
            StopMark.SUPERSEDED.store(data, "history mismatch");
            StopMark.SUPERSEDED.store(data, "again");

            assertThat(StopMark.of(data)).isEqualTo(StopMark.SUPERSEDED);
            assertThat(StopMark.reasonsIn(data.root())).containsEntry(StopMark.SUPERSEDED, "history mismatch");
        }
    }

    @Test
    void settingAsideFreesTheWalDirectoryAndKeepsItsLog(@TempDir Path root) throws Exception {
        Optional<Path> walDir = Optional.of(root.resolve("wal"));
        Path aside;
        try (DataDirectory data = DataDirectory.open(root.resolve("data"))) {
            data.logLocation().keepIn(walDir, 7);
            Files.writeString(data.log().resolve("segment"), "entries");
            aside = data.setAside();
        }

        try (DataDirectory data = DataDirectory.open(root.resolve("data"))) {
            data.logLocation().keepIn(walDir, 7);
            assertThat(data.log().resolve("segment")).doesNotExist();
        }
        assertThat(aside.resolve("raft/log/segment")).hasContent("entries");
    }
}
