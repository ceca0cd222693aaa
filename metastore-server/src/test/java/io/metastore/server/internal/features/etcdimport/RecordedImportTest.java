package io.metastore.server.internal.features.etcdimport;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.internal.process.cli.OfflineCommand;
import io.metastore.storage.internal.AllocationLimit;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks data directories recorded from real etcd releases, with the WAL's preallocated zeros cut off. Each cluster grew
 * from m0 by promoting the learners m1 and m2, changed m2's URL, added a learner that never started, and changed its URL.
 * Only m1 took Raft snapshots. {@code members.txt} is etcd's member list, with the roles from before the last update.
 */
@Timeout(60)
@Tag("long")
class RecordedImportTest {
    @TempDir
    Path directory;

    @BeforeEach
    void unpack() throws IOException {
        try (var zip = new ZipInputStream(getClass().getResourceAsStream("etcd-directories.zip"))) {
            for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path file = directory.resolve(entry.getName());
                Files.createDirectories(file.getParent());
                Files.copy(zip, file);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.5.16", "3.6.5"})
    void walAndSnapshotYieldTheMembersThatRaftHad(String release) throws IOException {
        String fromWal = check(release + "/m0", 0);

        assertThat(fromWal.lines().skip(1))
                .containsExactlyInAnyOrderElementsOf(Files.readAllLines(directory.resolve(release + "/members.txt")));
        assertThat(check(release + "/m1", 0)).isEqualTo(fromWal);
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.5.16", "3.6.5"})
    void refusesADatabaseWhoseConfigurationContradictsTheWal(String release) throws IOException {
        replace(directory.resolve(release + "/m0/member/snap/db"), "\"learners\"", "\"xxxxxxxx\"");

        assertThat(check(release + "/m0", 1)).contains("member lists disagree", "learners []", "snapshot restore");
    }

    @Test
    void refusesACorruptOrMissingRaftSnapshot() throws IOException {
        List<Path> snapshots;
        try (var files = Files.list(directory.resolve("3.5.16/m1/member/snap"))) {
            snapshots = files.filter(file -> file.toString().endsWith(".snap")).toList();
        }
        for (Path snapshot : snapshots) {
            replace(snapshot, "127.0.0.1", "127.0.0.2");
        }
        assertThat(check("3.5.16/m1", 1)).contains(".snap is corrupt");

        for (Path snapshot : snapshots) {
            Files.delete(snapshot);
        }
        assertThat(check("3.5.16/m1", 1)).contains("no such file", ".snap");
    }

    @Test
    void refusesAWalRecordThatIsTooLargeForTheHeap() throws IOException {
        try (var segments = Files.list(directory.resolve("3.6.5/m0/member/wal"));
                var wal = new RandomAccessFile(
                        segments.sorted().findFirst().orElseThrow().toFile(), "rw")) {
            wal.writeLong(Long.reverseBytes(AllocationLimit.BYTES + 1L));
            wal.setLength(2L * AllocationLimit.BYTES);
        }

        assertThat(check("3.6.5/m0", 1)).contains("a record in ", "the limit is " + AllocationLimit.BYTES);
    }

    private static void replace(Path file, String text, String replacement) throws IOException {
        Files.writeString(file, Files.readString(file, ISO_8859_1).replace(text, replacement), ISO_8859_1);
    }

    private String check(String member, int expectedExitCode) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(output, true, UTF_8);
        int exitCode = OfflineCommand.run(List.of("check-import", "--data-dir=" + directory.resolve(member)), out, out);
        assertThat(exitCode).as(output.toString(UTF_8)).isEqualTo(expectedExitCode);
        return output.toString(UTF_8);
    }
}
