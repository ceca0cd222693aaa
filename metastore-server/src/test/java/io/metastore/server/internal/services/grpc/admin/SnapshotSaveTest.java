package io.metastore.server.internal.services.grpc.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.features.backup.SnapshotCommand;
import io.metastore.server.internal.net.tls.TestCa;
import io.metastore.server.internal.services.grpc.EmbeddedMember;
import io.metastore.server.internal.services.grpc.auth.AuthFixture;
import io.metastore.storage.backup.SnapshotStatus;
import io.metastore.storage.bolt.BoltFile;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code metastore snapshot save} against a running member. */
@Timeout(60)
@Tag("long")
class SnapshotSaveTest {
    @TempDir
    Path directory;

    private EmbeddedMember member;
    private Path file;

    @BeforeEach
    void start() throws Exception {
        member = EmbeddedMember.start(directory.resolve("data"), StorageEngine.MEMORY);
        file = directory.resolve("saved.db");
    }

    @AfterEach
    void stop() {
        member.close();
    }

    @Test
    void aFileIsSavedThatCanBeRestored() throws Exception {
        AuthFixture.put(member.channel(), "a");
        AuthFixture.put(member.channel(), "b");
        Path killed = Files.createFile(directory.resolve("saved.db.123.part"));

        assertThat(save()).isEqualTo("0 Snapshot saved at %s\nServer version 3.7.0\n".formatted(file));

        assertThat(killed).doesNotExist();
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");
        try (BoltFile saved = BoltFile.open(file)) {
            assertThat(SnapshotStatus.of(saved).totalKeys()).isEqualTo(2);
        }
        assertThat(run("restore", file.toString(), "--data-dir=" + directory.resolve("restored")))
                .startsWith("0 ");
    }

    @Test
    void requiresRootWhenAuthIsEnabled() throws Exception {
        String root = "root:" + AuthFixture.ROOT_PASSWORD;
        assertThat(save("--user", root)).as("while auth is off").startsWith("0 ");
        Files.delete(file);
        new AuthFixture(member.channel()).setUp().enable();

        assertThat(save()).isEqualTo("1 Error: etcdserver: user name is empty\n");
        assertThat(save("--user=alice", "--password=" + AuthFixture.ALICE_PASSWORD))
                .isEqualTo("1 Error: etcdserver: permission denied\n");
        try (var left = Files.list(directory)) {
            assertThat(left).containsExactly(directory.resolve("data"));
        }
        assertThat(save("--user", root)).startsWith("0 ");
    }

    /** If the endpoint has no scheme, the certificate options imply TLS. */
    @Test
    void savesOverTls() throws Exception {
        TestCa ca = new TestCa(directory, "ca");
        TestCa.Issued certificate = ca.issue("server");
        Map<Flag, String> options = Map.of(
                Flag.LISTEN_CLIENT_URLS,
                "https://127.0.0.1:0",
                Flag.ADVERTISE_CLIENT_URLS,
                "https://127.0.0.1:0",
                Flag.CERT_FILE,
                certificate.certificate().toString(),
                Flag.KEY_FILE,
                certificate.key().toString());
        try (EmbeddedMember secured =
                EmbeddedMember.start(directory.resolve("secured"), StorageEngine.MEMORY, options)) {
            String endpoint = secured.server().clientEndpoints().get(0);
            for (String url : List.of(endpoint, "https://" + endpoint)) {
                assertThat(run("save", file.toString(), "--endpoints=" + url, "--cacert=" + ca.certificate()))
                        .as(url)
                        .startsWith("0 ");
            }
        }
    }

    @Test
    void reportsWhyASnapshotCannotBeRequested() {
        assertThat(save("--user=root")).startsWith("128 Error: a password is required");
        assertThat(run("save")).isEqualTo("128 Error: snapshot save expects one argument <filename>\n");
        assertThat(run("save", file.toString(), "--endpoints=a:1,b:2"))
                .isEqualTo("128 Error: snapshot must be requested to one selected node, not multiple [a:1 b:2]\n");
        assertThat(run("save", file.toString(), "--endpoints=127.0.0.1:1"))
                .startsWith("1 Error: no member is reachable: http://127.0.0.1:1");
        assertThat(run("save", file.toString(), "--endpoints=http:/a:1"))
                .startsWith("1 Error: invalid client URL: ")
                .contains("\"http:/a:1\"");
        assertThat(run("save", "s3://bucket/a.db", "--endpoints=http:/a:1")).contains("not the URL s3://bucket/a.db");
        assertThat(file).doesNotExist();
    }

    private String save(String... options) {
        List<String> arguments = new ArrayList<>(List.of(
                "save",
                file.toString(),
                "--endpoints=" + member.server().clientEndpoints().get(0)));
        arguments.addAll(Arrays.asList(options));
        return run(arguments.toArray(String[]::new));
    }

    /** Returns the exit code and the output. */
    private static String run(String... arguments) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream print = new PrintStream(output, true, UTF_8);
        int code = SnapshotCommand.run(List.of(arguments), Map.of(), print, print);
        return code + " " + output.toString(UTF_8);
    }
}
