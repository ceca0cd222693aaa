package io.metastore.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.ProcFs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the launcher behavior that tools rely on to start, stop and pause etcd. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@Execution(ExecutionMode.CONCURRENT)
class LauncherIT {

    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

    @TempDir
    Path directory;

    @Test
    void launcherExecsServerSoSignalsReachIt() {
        ProcFs.assumeMounted();
        try (ProcessMember member = start()) {
            assertThat(ProcessHandle.of(member.pid()).orElseThrow().descendants())
                    .isEmpty();
            assertThat(Path.of("/proc/" + member.pid() + "/cmdline")).content().startsWith("etcd\0");
            assertThat(Path.of("/proc/" + member.pid() + "/comm")).hasContent("etcd");
            assertThat(member.log())
                    .contains(
                            "\"status\":\"SERVING\"",
                            "serving client traffic insecurely; this is strongly discouraged!");

            List.of("USR1", "USR2", "ALRM", "VTALRM", "PROF", "XCPU", "XFSZ", "IO", "PWR", "PIPE")
                    .forEach(member::signal);

            TestClient.of(member).waitingForReady().put("k", "v");
            assertThat(member.stop()).isZero();
        }
    }

    @Test
    void stopsOnSigtermAndRestartsWithAllData() {
        try (ProcessMember member = start()) {
            TestClient.of(member).waitingForReady().put("k", "v");

            member.stop();

            member.start();
            assertThat(TestClient.of(member).waitingForReady().value("k")).isEqualTo("v");
        }
    }

    @Test
    void exitsCleanlyAsPid1OfContainer() throws Exception {
        ProcFs.assumeMounted();
        String unshare = Binaries.tool("unshare").toString();
        Process trial = new ProcessBuilder(unshare, "--fork", "--pid", "true").start();
        Binaries.needForFault(trial.waitFor() == 0, "this machine does not allow PID namespaces");
        Program program = Binaries.metastore();
        List<String> command = List.of(
                unshare, "--fork", "--pid", "--kill-child", program.command().get(0));
        Program contained = new Program("contained", command, program.environment());
        try (ProcessMember member = new ProcessMember(contained, directory.resolve("data")).start()) {
            ProcessHandle server = ProcessHandle.of(member.pid())
                    .flatMap(outside -> outside.children().findFirst())
                    .orElseThrow();

            server.destroy();

            assertThat(member.exitsWithin(STOP_TIMEOUT)).isTrue();
            assertThat(member.exitCode()).isZero();
        }
    }

    @Test
    void resumesAfterSigstop() {
        try (ProcessMember member = start()) {
            TestClient.of(member).waitingForReady().put("k", "before");
            member.pause();
            member.resume();

            TestClient.of(member).waitingForReady().put("k", "after");

            assertThat(TestClient.of(member).waitingForReady().value("k")).isEqualTo("after");
        }
    }

    /** The member listens only on its client and peer ports on 127.0.0.1. */
    @Test
    void listensOnlyOnConfiguredAddresses() throws Exception {
        ProcFs.assumeMounted();
        try (ProcessMember member = start()) {
            int clientPort = Integer.parseInt(member.endpoint().replaceAll(".*:", ""));

            List<String> listening = Eventually.answer(STOP_TIMEOUT, () -> listening(member.pid()));

            assertThat(listening)
                    .containsExactlyInAnyOrder(
                            "0100007F:%04X".formatted(clientPort), "0100007F:%04X".formatted(member.peerPort()));
        }
    }

    /** Returns the listening addresses in the kernel's format, without the IPv4-mapped IPv6 prefix. */
    private static List<String> listening(long pid) throws IOException {
        Path process = Path.of("/proc", Long.toString(pid));
        Set<String> open = new HashSet<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(process.resolve("fd"))) {
            for (Path file : files) {
                open.add(Files.readSymbolicLink(file).toString());
            }
        }
        List<String> addresses = new ArrayList<>();
        for (String table : List.of("net/tcp", "net/tcp6")) {
            for (String line : Files.readAllLines(process.resolve(table))) {
                String[] fields = line.strip().split("\\s+", -1);
                boolean listens = fields[3].equals("0A");
                if (listens && open.contains("socket:[" + fields[9] + "]")) {
                    addresses.add(fields[1].substring(fields[1].length() - "0100007F:0000".length()));
                }
            }
        }
        return addresses;
    }

    @Test
    void printsEtcdVersionThenOwnVersion() throws IOException {
        String etcd = Binaries.metastore().command().get(0);
        String metastore = Path.of(etcd).resolveSibling("metastore").toString();

        String etcdVersion = "etcd Version: 3\\.7\\.\\d+\nGit SHA: .*\nGo Version: .*\nGo OS/Arch: .*\n";
        assertThat(output(etcd, "--version")).matches(etcdVersion);
        assertThat(output(etcd, "--name=a", "--version")).matches(etcdVersion);
        assertThat(output(metastore, "--version"))
                .matches(etcdVersion + "MetaStore Version: \\d.*\nMetaStore Commit: \\w+\nFeature Level: \\d+\n");
    }

    private static String output(String... command) throws IOException {
        Process process = new ProcessBuilder(command).start();
        return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    @Test
    void runsFromPathWithColonSpaceAndWildcard() throws IOException {
        Path bin = Path.of(Binaries.metastore().command().get(0)).getParent();
        // The launcher needs /proc to work around a colon.
        String name = ProcFs.MOUNTED ? "a: [b]*" : "a [b]*";
        Path home = Files.createDirectories(directory.resolve(name + "/bin")).getParent();
        Files.createSymbolicLink(home.resolve("lib"), bin.resolveSibling("lib"));
        Path launcher = Files.copy(bin.resolve("metastore"), home.resolve("bin/metastore"));

        assertThat(output("sh", launcher.toString(), "--version")).contains("MetaStore Version");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "xx_XX.UTF-8"})
    void decodesNonAsciiArgumentsWithoutAnInstalledLocale(String locale) throws IOException {
        // Let printf produce the bytes, because this JVM's encoding of the character depends on its locale.
        ProcessBuilder shell = new ProcessBuilder(
                "sh",
                "-c",
                "exec \"$0\" \"--warning-apply-duration=1$(printf '\\302\\265')x\" 2>&1",
                Binaries.metastore().command().get(0));
        shell.environment().keySet().removeIf(name -> name.startsWith("LC_") || name.equals("LANG"));
        shell.environment().put("LANG", locale);
        String output = new String(shell.start().getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(output).contains("invalid value \"1\u00b5x\" for flag -warning-apply-duration: parse error");
    }

    @Test
    void refusesAFlagThatItDoesNotKnow() {
        Program program = Binaries.metastore().withFlags("--no-such-flag=1");
        try (ProcessMember member = new ProcessMember(program, directory.resolve("data"))) {
            assertThat(member.startRefused()).contains("no-such-flag");
        }
    }

    @Test
    void leavesNothingBehindInTheTemporaryDirectoryWhenKilled() throws IOException {
        Path temporary = Files.createDirectory(directory.resolve("tmp"));
        Program program = Binaries.metastore().withEnvironment("JAVA_TOOL_OPTIONS", "-Djava.io.tmpdir=" + temporary);
        try (ProcessMember member = new ProcessMember(program, directory.resolve("data")).start()) {
            for (int i = 0; i < 3; i++) {
                TestClient.of(member).waitingForReady().put("k", "v");
                member.kill();
                member.start();
            }
            try (var left = Files.list(temporary)) {
                List<String> names = left.map(path -> path.getFileName().toString())
                        .filter(name -> !name.startsWith("hsperfdata"))
                        .toList();
                assertThat(names).isEmpty();
            }
        }
    }

    @Test
    void usesConfiguredHeapSize() {
        assertThat(heapBytes("METASTORE_JAVA_OPTS", "-Xmx500m")).isBetween(400L << 20, 500L << 20);
        assertThat(heapBytes("METASTORE_HEAP", "200m")).isBetween(150L << 20, 200L << 20);
    }

    private long heapBytes(String variable, String value) {
        Program program = Binaries.metastore().withEnvironment(variable, value);
        try (ProcessMember member = new ProcessMember(program, directory.resolve(variable)).start()) {
            Matcher logged = Pattern.compile("heapBytes\":(\\d+)").matcher(member.log());
            assertThat(logged.find()).isTrue();
            return Long.parseLong(logged.group(1));
        }
    }

    private ProcessMember start() {
        return new ProcessMember(Binaries.metastore(), directory.resolve("data")).start();
    }
}
