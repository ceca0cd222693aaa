package io.metastore.server.internal.process.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.StatusRequest;
import io.metastore.api.rpc.StatusResponse;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.base.files.FileTrees;
import io.metastore.server.internal.features.backup.Origin;
import io.metastore.server.internal.features.backup.store.Marker;
import io.metastore.server.internal.services.grpc.EmbeddedMember;
import io.metastore.server.process.TestClient;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tukaani.xz.XZInputStream;

@Timeout(120)
@Tag("long")
class InspectCommandTest {
    @TempDir
    Path directory;

    private Path data;

    @BeforeEach
    void nameDataDirectory() {
        data = directory.resolve("default.etcd");
    }

    @Test
    void printsTheLastStatusOfACleanlyStoppedMember() throws Exception {
        StatusResponse status = write(3, StorageEngine.ROCKSDB, Map.of());

        assertThat(run(0)).isEqualTo("""
                        name:          default
                        member:        %x
                        cluster:       %x
                        history:       %s
                        term:          %s
                        last index:    %s
                        applied index: %5$s
                        revision:      4
                        """.formatted(
                        status.getHeader().getMemberId(),
                        status.getHeader().getClusterId(),
                        Files.readString(data.resolve("member/history")).split(",", -1)[1],
                        status.getRaftTerm(),
                        status.getRaftIndex()));
    }

    @Test
    void revisionIsALowerBoundWhileTheLogIsAheadOfTheState() throws Exception {
        write(3, StorageEngine.ROCKSDB, Map.of());
        Path older = Files.move(data.resolve("member/state"), directory.resolve("older"));
        StatusResponse status = write(2, StorageEngine.ROCKSDB, Map.of());
        FileTrees.delete(data.resolve("member/state"));
        Files.move(older, data.resolve("member/state"));

        assertThat(run(0))
                .contains("last index:    " + status.getRaftIndex() + "\n", "revision:      4 or higher (log entries");
    }

    @Test
    void readsTheMemoryEnginesSnapshot() throws Exception {
        write(3, StorageEngine.ROCKSDB, Map.of());
        StatusResponse status = write(2, StorageEngine.MEMORY, Map.of()); // the switch takes a snapshot
        assertThat(data.resolve("member/state")).doesNotExist();

        JsonObject found = json();

        assertThat(found.get("last_index").getAsLong()).isEqualTo(status.getRaftIndex());
        assertThat(found.get("revision").getAsLong()).isEqualTo(4);
    }

    @Test
    void forcedClusterNamesTheHistoryThatItLeft() throws Exception {
        write(1, StorageEngine.ROCKSDB, Map.of());
        JsonObject before = json();

        write(1, StorageEngine.ROCKSDB, Map.of(Flag.FORCE_NEW_CLUSTER, "true"));

        JsonObject after = json();
        assertThat(after.get("forced_from")).isEqualTo(before.get("history")).isNotEqualTo(after.get("history"));
    }

    @Test
    void restoredMemberNamesTheDigestOfItsSnapshot() throws Exception {
        write(1, StorageEngine.ROCKSDB, Map.of());

        new Marker(Map.of("digest", 0xf00000000000cafeL)).write(Origin.fileIn(data.resolve("member")));

        assertThat(run(0)).contains("digest:        f00000000000cafe\n");
        assertThat(json().get("digest").getAsString()).isEqualTo("f00000000000cafe");
    }

    @Test
    void followsTheLinkToAWalDirectoryOrTakesItsNewLocation() throws Exception {
        Path disk = directory.resolve("disk");
        write(3, StorageEngine.ROCKSDB, Map.of(Flag.WAL_DIR, disk.toString()));
        String expected = run(0);
        assertThat(expected).contains("revision:      4\n");

        Path moved = Files.move(disk, directory.resolve("moved"));

        assertThat(run(1)).contains("the raft log is not there", "--wal-dir");
        assertThat(run(0, "--wal-dir=" + moved)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"removed", "superseded", "lost", "forced"})
    void reportsEachMark(String mark) throws Exception {
        write(1, StorageEngine.MEMORY, Map.of());
        assertThat(json().get(mark).getAsBoolean()).isFalse();
        assertThat(run(0)).doesNotContain(mark);

        Files.writeString(data.resolve("member").resolve(mark), "the reason\n");

        assertThat(run(0))
                .containsPattern(
                        mark + ": +yes; marked by member/" + mark + (mark.equals("forced") ? "" : ": the reason"));
        assertThat(json().get(mark).getAsBoolean()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "clean, ''",
        "killed, ''",
        "a10d2fc2-rocksdb, ''",
        "a10d2fc2-memory, ''",
        "c8131157, ''",
        "bc863058, ''",
        "1b4791d4, ef350d3ba212b611",
        "3f7b0b58, b311dff8476c262f",
        "b9518803, cc55beb3fe2c7a6b",
        "c54203ad, 23229dc60a3d56bd",
        "29b517be, 2fd04ceede4bd5ab",
        "7962b72e, 1595f409ca81584d",
        "e43afdd2, 26230da317ec24b7"
    })
    void readsTheDirectoriesOfEarlierReleases(String sample, String history) throws Exception {
        unpack(sample);

        JsonObject found = json();

        StatusResponse status = write(0, StorageEngine.ROCKSDB, Map.of());
        assertThat(found.get("member").getAsString())
                .isEqualTo(Long.toHexString(status.getHeader().getMemberId()));
        assertThat(found.get("history").getAsString()).isEqualTo(history);
        assertThat(found.get("term").getAsLong()).isEqualTo(status.getRaftTerm() - 1);
        assertThat(found.get("last_index").getAsLong()).isBetween(10L, status.getRaftIndex() - 1);
        boolean applied = found.get("applied_index").equals(found.get("last_index"));
        long revision = status.getHeader().getRevision();
        assertThat(found.get("revision").getAsLong()).isBetween(applied ? revision : 1, revision);
    }

    @ParameterizedTest
    @CsvSource({
        "identity, is damaged",
        "history, is damaged",
        "raft/meta/vote, is damaged",
        "raft/log/0000000000000001.log, damaged",
        "state/CURRENT, cannot read"
    })
    void namesACorruptFile(String file, String error) throws Exception {
        write(1, StorageEngine.ROCKSDB, Map.of());

        Files.writeString(data.resolve("member").resolve(file), "x");

        assertThat(run(1)).startsWith("Error: ").contains(error, data.toString());
    }

    @Test
    void refusesALogThatHasLostEntries() throws Exception {
        write(1, StorageEngine.ROCKSDB, Map.of());
        Path segment = data.resolve("member/raft/log/0000000000000001.log");
        byte[] older = Files.readAllBytes(segment);
        write(1, StorageEngine.ROCKSDB, Map.of());

        Files.write(segment, older);

        assertThat(run(1)).contains("damaged or an older copy");
        Files.delete(data.resolve("member/raft/log/stable"));
        assertThat(run(1)).contains("high-water-mark records entry");
        Files.delete(data.resolve("member/raft/high-water-mark"));
        assertThat(run(1)).contains("the state holds entries up to");
    }

    @Test
    void refusesAnythingButAStoppedMember() throws Exception {
        assertThat(run(1)).contains("there is no directory");
        Files.createDirectory(data);
        assertThat(run(1)).contains("there is no member data in");
        assertThat(run(1, "-w", "table")).contains("expected simple or json");

        EmbeddedMember running = EmbeddedMember.start(data, StorageEngine.MEMORY);
        try (running) {
            assertThat(inspect(1)).contains("is in use: stop the member first");
        }

        data = data.resolve("member");
        assertThat(run(1)).contains("is a member directory");
    }

    private StatusResponse write(int keys, StorageEngine engine, Map<Flag, String> options) throws Exception {
        try (EmbeddedMember member = EmbeddedMember.start(data, engine, options)) {
            var maintenance = MaintenanceGrpc.newBlockingStub(member.channel());
            for (int i = 0; i < keys; i++) {
                TestClient.of(member.channel()).put("key");
            }
            return maintenance.status(StatusRequest.getDefaultInstance());
        }
    }

    private JsonObject json() throws IOException {
        return JsonParser.parseString(run(0, "-w", "json")).getAsJsonObject();
    }

    /** Also checks that the command creates and changes no file. */
    private String run(int exitCode, String... options) throws IOException {
        Map<Path, String> before = files();
        String output = inspect(exitCode, options);
        assertThat(files()).isEqualTo(before);
        return output;
    }

    private String inspect(int exitCode, String... options) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(output, true, UTF_8);
        List<String> line = Stream.concat(Stream.of("inspect", "--data-dir=" + data), Stream.of(options))
                .toList();
        assertThat(OfflineCommand.run(line, out, out)).as("%s", output).isEqualTo(exitCode);
        return output.toString(UTF_8);
    }

    private Map<Path, String> files() throws IOException {
        Map<Path, String> files = new TreeMap<>();
        try (Stream<Path> all = Files.walk(directory)) {
            for (Path file : all.filter(Files::exists).toList()) {
                byte[] content = Files.isRegularFile(file) ? Files.readAllBytes(file) : new byte[0];
                files.put(
                        file,
                        Files.getLastModifiedTime(file) + " " + Hashing.crc32c().hashBytes(content));
            }
        }
        return files;
    }

    private void unpack(String sample) throws IOException {
        try (var tar = new TarArchiveInputStream(
                new XZInputStream(getClass().getResourceAsStream("/released/" + sample + ".tar.xz")))) {
            for (var entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
                Path target = entry.resolveIn(directory);
                if (entry.isDirectory()) {
                    Files.createDirectories(target);
                } else if (entry.isLink()) {
                    Files.createLink(target, directory.resolve(entry.getLinkName()));
                } else {
                    Files.copy(tar, target);
                }
            }
        }
    }
}
