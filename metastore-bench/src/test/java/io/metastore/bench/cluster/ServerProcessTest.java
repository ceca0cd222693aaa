package io.metastore.bench.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.bench.measure.ProcessUsage;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(30)
class ServerProcessTest {
    @TempDir
    private Path dir;

    private ServerProgram program(String script) throws Exception {
        Path program = dir.resolve("server");
        Files.writeString(program, "#!/bin/sh\n" + script);
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));
        return new ServerProgram("server", program, List.of("--extra=1"));
    }

    private static char state(long pid) throws Exception {
        String stat = Files.readString(Path.of("/proc", Long.toString(pid), "stat"));
        return stat.charAt(stat.lastIndexOf(')') + 2);
    }

    private static void awaitState(long pid, char wanted) throws Exception {
        if (!ProcessUsage.HAS_PROC) {
            return;
        }
        long end = System.nanoTime() + 5_000_000_000L;
        while (state(pid) != wanted && System.nanoTime() < end) {
            Thread.onSpinWait();
        }
        assertThat(state(pid)).isEqualTo(wanted);
    }

    @Test
    void startsSuspendsResumesAndStopsAServer() throws Exception {
        ServerProgram sleeper =
                program("echo \"$@\"; echo '{\"msg\":\"ready to serve client requests\"}'; exec sleep 60");

        ServerProcess server = new ServerProcess(sleeper, dir.resolve("a"), singleMember(), 1 << 20);
        long pid = server.pid();
        try {
            server.awaitReady();
            assertThat(server.untilReady()).isPositive();
            server.freeze();
            awaitState(pid, 'T');
            server.thaw();
            awaitState(pid, 'S');
            server.freeze();
        } finally {
            server.close();
        }

        assertThat(server.isAlive()).isFalse();
        assertThat(Files.readString(dir.resolve("a/server.log")))
                .contains("--data-dir=" + dir.resolve("a/data"))
                .contains("--listen-client-urls=http://" + server.endpoint())
                .contains("--quota-backend-bytes=1048576 --extra=1\n");
    }

    @Test
    void initialClusterListsAllInitialMembers() {
        List<MemberConfig> members =
                MemberConfig.initialMembers(List.of(new Ports(1, 11), new Ports(2, 12), new Ports(3, 13)));
        String all = "m1=http://localhost:11,m2=http://localhost:12,m3=http://localhost:13";
        assertThat(members)
                .containsExactly(
                        new MemberConfig("m1", new Ports(1, 11), all),
                        new MemberConfig("m2", new Ports(2, 12), all),
                        new MemberConfig("m3", new Ports(3, 13), all));
    }

    @Test
    void failedStartReportsTheServerOutput() throws Exception {
        ServerProgram broken = program("echo 'unknown flag'; exit 2");

        try (ServerProcess server = new ServerProcess(broken, dir.resolve("b"), singleMember(), 1 << 20)) {
            assertThatThrownBy(server::awaitReady)
                    .hasMessageContaining("did not become ready")
                    .hasMessageContaining("unknown flag");
        }
    }

    @Test
    void unexpectedExitIsLoggedOnce() throws Exception {
        ServerProgram dying = program("echo 'out of memory'; exit 3");
        ServerProcess server = new ServerProcess(dying, dir.resolve("c"), singleMember(), 1 << 20);
        assertThatThrownBy(server::awaitReady).isInstanceOf(IllegalStateException.class);
        while (server.isAlive()) {
            Thread.onSpinWait();
        }

        ByteArrayOutputStream stderr = new ByteArrayOutputStream();
        PrintStream before = System.err;
        System.setErr(new PrintStream(stderr, true, UTF_8));
        try {
            server.close();
            server.close();
        } finally {
            System.setErr(before);
        }

        assertThat(stderr.toString(UTF_8)).containsOnlyOnce("exited unexpectedly with 3; last output: out of memory");
    }

    @Test
    void rejectsAMissingExecutable() {
        assertThatThrownBy(() -> new ServerProgram("etcd", dir.resolve("none"), List.of()))
                .hasMessageContaining("no executable");
        assertThatThrownBy(() -> ServerProgram.of("no-such-program", null, List.of(), List.of()))
                .hasMessageContaining("--no-such-program");
    }

    private static MemberConfig singleMember() throws Exception {
        return MemberConfig.initialMembers(List.of(Ports.free())).get(0);
    }
}
