package io.metastore.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.metastore.server.config.Flag;
import io.metastore.server.config.Options;
import io.metastore.server.config.Version;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code bin/metastore} and related scripts with a fake java that prints how it was called. */
@Timeout(60)
@Tag("long")
class LauncherTest {
    @TempDir
    Path directory;

    @Test
    void findsTheProgramThroughSymlinks() throws Exception {
        Path home = directory.toRealPath().resolve("metastore-1");
        Path bin = Files.createDirectories(home.resolve("bin"));
        Files.copy(Path.of("src/main/dist/bin/metastore"), bin.resolve("metastore"));
        Path java = java(directory.resolve("java"));

        Path linkedHome = Files.createSymbolicLink(directory.resolve("metastore"), home);
        Path linkedBin = Files.createSymbolicLink(directory.resolve("bin"), bin);
        Path linkedFile = Files.createSymbolicLink(directory.resolve("server"), bin.resolve("metastore"));

        for (Path launcher :
                new Path[] {linkedHome.resolve("bin/metastore"), linkedBin.resolve("metastore"), linkedFile}) {
            assertThat(run(java, launcher, ""))
                    .contains("-Djava.library.path=" + home + "/lib/native:")
                    .endsWith(".Main --name=a\n");
        }
    }

    @Test
    void findsTheProgramWhenCdpathIsSet() throws Exception {
        Path home = directory.toRealPath();
        Path launcher = Files.createDirectories(home.resolve("bin")).resolve("metastore");
        Files.copy(Path.of("src/main/dist/bin/metastore"), launcher);
        Path java = java(home.resolve("java"));

        ProcessBuilder command = new ProcessBuilder("sh", "bin/metastore").directory(home.toFile());
        command.environment().put("METASTORE_JAVA", java.toString());
        command.environment().put("CDPATH", ".");

        assertThat(outputOf(command)).contains("-Djava.library.path=" + home + "/lib/native:");
    }

    /** The JVM uses the last occurrence of an option. */
    @Test
    void operatorsOptionsComeLast() throws Exception {
        Path launcher = Files.createDirectories(directory.resolve("bin")).resolve("metastore");
        Files.copy(Path.of("src/main/dist/bin/metastore"), launcher);
        Path java = java(Files.createDirectories(directory.resolve("jdk/bin")).resolve("java"));
        Files.writeString(directory.resolve("jdk/release"), "JAVA_VERSION=\"25.0.1\"\n");

        assertThat(run(java, launcher, "-XX:-UseCompactObjectHeaders"))
                .contains(" -XX:+UseCompactObjectHeaders ")
                .endsWith(" -XX:-UseCompactObjectHeaders io.metastore.server.Main --name=a\n");
    }

    /** Cgroup limits come from systemd's {@code MemoryMax} or from a container. */
    @Test
    void heapIsSizedForTheLowestCgroupLimit() throws Exception {
        Path launcher = launcherOfAnotherMachine();
        Path java = java(directory.resolve("java"));

        write("proc/self/cgroup", "0::/system.slice/metastore.service\n");
        write("sys/fs/cgroup/system.slice/memory.max", "1073741824\n");
        write("sys/fs/cgroup/system.slice/metastore.service/memory.max", "max\n");
        assertThat(run(java, launcher, "")).contains(" -Xmx512m ");

        write("proc/self/cgroup", "5:cpu,cpuacct:/\n4:memory:/outer/inner\n0::/\n");
        write("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
        write("sys/fs/cgroup/memory/outer/memory.limit_in_bytes", "943718400\n");
        write("sys/fs/cgroup/memory/outer/inner/memory.limit_in_bytes", "838860800\n");
        assertThat(run(java, launcher, "")).contains(" -Xmx393m ");
    }

    @Test
    void recordCacheGetsOnlySpareMemoryOffTheHeap() throws Exception {
        write("proc/meminfo", "MemTotal: 16777216 kB\n");
        assertThat(launch(Map.of(), "--memory-budget=256MiB")).contains(" -Dmetastore.slab.bytes=0 ");
        assertThat(launch(Map.of(), "--memory-budget=2GiB"))
                .contains(" -Xmx1024m -XX:MaxDirectMemorySize=795m ", " -Dmetastore.slab.bytes=" + (113 << 20) + " ");
    }

    @ParameterizedTest
    @CsvSource({"256MiB, 28m", "2GiB, 84m"})
    void compiledCodeIsBoundedByTheBudget(String budget, String size) throws Exception {
        write("proc/meminfo", "MemTotal: 16777216 kB\n");
        Map<String, String> java = Map.of("METASTORE_JAVA", jdk("jdk", "25").toString());
        assertThat(launch(java, "--memory-budget=" + budget)).contains(" -XX:ReservedCodeCacheSize=" + size + " ");
        assertThat(launch(java)).doesNotContain("ReservedCodeCacheSize");
    }

    @Test
    void memoryBudgetComesFromFlagVariableOrFile() throws Exception {
        String sized = " -Xmx90m -XX:MaxDirectMemorySize=60m ";
        assertThat(launch(Map.of(), "--memory-budget=268435456")).contains(sized);
        assertThat(launch(Map.of(), "-memory-budget", "268435456")).contains(sized);
        assertThat(launch(Map.of("ETCD_MEMORY_BUDGET", "268435456"))).contains(sized);
        Path file = write("etcd.yaml", "# memory-budget: 1\nmemory-budget: 268435456 # 256 MiB\n");
        assertThat(launch(Map.of(), "--memory-budget=1", "--config-file=" + file))
                .contains(sized);
        assertThat(launch(Map.of(), "--memory-budget=134217728"))
                .startsWith("metastore: 128 MiB of memory is below the minimum");
    }

    @ParameterizedTest
    @CsvSource({
        "512Mi, 536870912",
        "512 mib, 536870912",
        "512m, 536870912",
        "512MB, 512000000",
        "0.5G, 536870912",
        "1.08GB, 1080000000",
        "0.0005TiB, 549755814",
        "524288k, 536870912",
        "' 536870912B\t', 536870912"
    })
    void launcherAndServerAgreeOnSizes(String size, long bytes) throws Exception {
        assertThat(Options.of(Map.of(Flag.MEMORY_BUDGET, size)).get(Flag.MEMORY_BUDGET))
                .isEqualTo(Long.toString(bytes));
        assertThat(launch(Map.of("ETCD_MEMORY_BUDGET", size)))
                .isEqualTo(launch(Map.of("ETCD_MEMORY_BUDGET", Long.toString(bytes))));
        assertThat(launch(Map.of("METASTORE_HEAP", size))).contains(" -Xmx" + (bytes >> 20) + "m ");
    }

    @ParameterizedTest
    @ValueSource(strings = {"lots", "1,5G", "1.5", "-1G", "1.2.3G", "512Mbit", "09G", "99999999999T", "*"})
    void invalidSizeIsRefusedByName(String size) throws Exception {
        String error = ": expected a size such as 512MiB or 2GB, found " + size + "\n";
        assertThat(launch(Map.of(), "--memory-budget=" + size)).isEqualTo("metastore: --memory-budget" + error);
        assertThat(launch(Map.of("METASTORE_HEAP", size))).isEqualTo("metastore: METASTORE_HEAP" + error);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "memory-budget:\n  268435456\n",
                "\uFEFFmemory-budget: 256Mi\r\n",
                "memory-budget: 268_435_456\r\n",
                "{\"name\":\"a#1\",\"memory-budget\":268435456}",
                "initial-cluster: memory-budget-test=http://127.0.0.1:2380\nmemory-budget: 0x10000000\n"
            })
    void launcherReadsTheMemoryBudgetWithTheServersParser(String yaml) throws Exception {
        assertThat(launch(Map.of("ETCD_CONFIG_FILE", write("etcd.yaml", yaml).toString())))
                .contains(" -Xmx90m ");
    }

    @Test
    void configurationFromAPipeReachesBothParserAndServer() throws Exception {
        assumeThat(Path.of("/dev/fd")).isDirectory();
        Path java = java(directory.resolve("java"));
        Files.writeString(java, Files.readString(java) + "cat /dev/fd/8\n");
        ProcessBuilder command = new ProcessBuilder(
                "sh",
                "-c",
                "echo 'memory-budget: 268435456' | sh \"$0\" --config-file=/dev/stdin",
                launcherOfAnotherMachine().toString());
        command.environment().put("METASTORE_JAVA", java.toString());

        assertThat(outputOf(command))
                .contains(" -Xmx90m ")
                .endsWith("--config-file=/dev/fd/8\nmemory-budget: 268435456\n");
    }

    @Test
    void configuredGarbageCollectorReplacesTheDefault() throws Exception {
        assertThat(launch(Map.of())).contains("UseSerialGC");
        for (String variable :
                List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS", "METASTORE_JAVA_OPTS")) {
            assertThat(launch(Map.of(variable, "-ea -XX:+UseG1GC"))).doesNotContain("UseSerialGC", "NewSize");
        }
    }

    @Test
    void jvmLogGoesToStandardErrorUnlessTheOperatorHasConfiguredIt() throws Exception {
        assertThat(launch(Map.of())).contains(" -Xlog:all=off:stdout -Xlog:all=warning:stderr ");
        // The launcher's options follow this variable's, and would override them.
        assertThat(launch(Map.of("JAVA_TOOL_OPTIONS", "-Xlog:gc"))).doesNotContain("-Xlog:all");
    }

    @Test
    void bundledLaterJdkGetsNoExperimentalOptionAndNeedsNoProc() throws Exception {
        jdk("runtime", "26.0.2");
        String other = jdk("other", "25").getParent().getParent().toString();
        assertThat(launch(Map.of("METASTORE_JAVA", "", "JAVA_HOME", other)))
                .startsWith("-XX:")
                .contains("--enable-native-access")
                .doesNotContain("CompactObjectHeaders");
    }

    @Test
    void cacheIsRequestedOnlyWithSpareMemoryAndUsedUntilAJarChanges() throws Exception {
        String missing = "-Dmetastore.missing.cache=";
        write("lib/a.jar", "1");
        write("proc/meminfo", "MemTotal: 1048576 kB\n");
        assertThat(launch(Map.of())).doesNotContain(missing);
        write("proc/meminfo", "MemTotal: 8388608 kB\n");
        assertThat(launch(Map.of("METASTORE_AUTO_TRAIN", "0"))).doesNotContain(missing);

        Path cache = write(launch(Map.of()).split(missing)[1].split(" ")[0], "");
        assertThat(launch(Map.of())).contains("-XX:SharedArchiveFile=" + cache).doesNotContain(missing);
        write("lib/a.jar", "22");
        assertThat(launch(Map.of())).contains(missing).doesNotContain("SharedArchiveFile");
    }

    @Test
    void optimizingCompilerUsesOnlySpareCpu() throws Exception {
        String idle = "-Dmetastore.idle.compiler=true";
        String gradual = "-XX:Tier2InvokeNotifyFreqLog=17";
        write("lib/a.jar", "1");
        write("proc/meminfo", "MemTotal: 8388608 kB\n");
        write("proc/self/exe", "");
        write("proc/self/cgroup", "0::/pod/member\n");
        write("sys/fs/cgroup/pod/member/cpu.max", "max 100000\n");
        String java = jdk("jdk-25", "25.0.1").toString();
        Map<String, String> jdk25 = Map.of("METASTORE_JAVA", java);
        write(launch(jdk25).split("-Dmetastore.missing.cache=")[1].split(" ")[0], "");

        assertThat(launch(jdk25)).contains(idle).doesNotContain(gradual);
        assertThat(launch(jdk25, "snapshot", "status")).doesNotContain(idle);
        assertThat(launch(Map.of("METASTORE_JAVA", java, "METASTORE_JAVA_OPTS", "-XX:TieredStopAtLevel=1")))
                .doesNotContain(idle);
        assertThat(launch(Map.of("METASTORE_JAVA", java, "METASTORE_JAVA_OPTS", "-XX:CICompilerCount=4")))
                .doesNotContain(idle);

        write("sys/fs/cgroup/pod/cpu.max", "150000 100000\n");
        assertThat(launch(jdk25)).contains(gradual, idle);
        write("sys/fs/cgroup/pod/cpu.max", "200000 100000\n");
        assertThat(launch(jdk25)).doesNotContain(gradual);

        write("proc/self/cgroup", "3:cpu,cpuacct:/\n");
        write("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
        write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "50000\n");
        assertThat(launch(jdk25)).contains(gradual);
        write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
        assertThat(launch(jdk25)).doesNotContain(gradual);
    }

    private String launch(Map<String, String> environment, String... arguments) throws Exception {
        ProcessBuilder command =
                new ProcessBuilder("sh", launcherOfAnotherMachine().toString());
        command.command().addAll(List.of(arguments));
        command.environment().keySet().retainAll(List.of("PATH"));
        command.environment().put("HOME", directory.toString());
        command.environment()
                .put("METASTORE_JAVA", java(directory.resolve("java")).toString());
        command.environment().putAll(environment);
        return outputOf(command);
    }

    @Test
    void choosesTheNewestJavaAndRejectsOldVersions() throws Exception {
        Path launcher = launcherOfAnotherMachine();
        Path old = jdk("usr/lib/jvm/jdk-21", "21.0.2");
        Path onPath = Files.createDirectories(directory.resolve("path")).resolve("java");
        ProcessBuilder command = new ProcessBuilder("sh", launcher.toString());
        command.environment().remove("METASTORE_JAVA");
        command.environment().remove("JAVA_HOME");
        command.environment().put("PATH", onPath.getParent() + ":" + System.getenv("PATH"));

        Files.createSymbolicLink(onPath, old);
        assertThat(outputOf(command)).startsWith("metastore: no Java 25 or later found, only 21.0.2 at " + onPath);

        Files.delete(onPath);
        Files.createSymbolicLink(onPath, jdk("jdk-25", "25.0.1"));
        assertThat(outputOf(command)).contains(" -XX:+UseCompactObjectHeaders ");
    }

    @Test
    void findsTheJdkBehindAVersionManagersShim() throws Exception {
        Path shim = java(directory.resolve("shim"));
        Files.writeString(shim, "#!/bin/sh\necho \"    java.home = $SELECTED\" >&2\necho \"$@\"\n");
        jdk("21", "21.0.2");
        jdk("25", "25.0.1");

        assertThat(launch(Map.of("METASTORE_JAVA", shim.toString(), "SELECTED", directory + "/21")))
                .startsWith("metastore: no Java 25 or later found, only 21.0.2 at " + shim);
        assertThat(launch(Map.of("METASTORE_JAVA", shim.toString(), "SELECTED", directory + "/25")))
                .contains(" -XX:+UseCompactObjectHeaders ");
    }

    /** Otherwise RocksDB spawns three processes at each start to detect musl. */
    @Test
    void passesTheAbsenceOfMuslToRocksDb() throws Exception {
        ProcFs.assumeMounted();
        String text = Files.readString(Path.of("src/main/dist/bin/metastore"));
        Path launcher = write("bin/metastore", text.replace("/lib/ld-musl-", directory + "/lib/ld-musl-"));
        Path java = java(directory.resolve("java"));
        Files.writeString(java, "#!/bin/sh\necho \"musl: ${ROCKSDB_MUSL_LIBC:-perhaps}\"\n");

        assertThat(run(java, launcher, "")).isEqualTo("musl: false\n");

        write("lib/ld-musl-x86_64.so.1", "");
        assertThat(run(java, launcher, "")).isEqualTo("musl: perhaps\n");
    }

    /** The Kubernetes documentation puts an option before the subcommand. */
    @Test
    void etcdutlWrapperForwardsToMetastore() throws Exception {
        Path tool = Files.createDirectories(directory.resolve("bin")).resolve("etcdutl");
        Files.copy(Path.of("src/main/dist/bin/etcdutl"), tool);
        java(tool.resolveSibling("metastore"));
        String file = tool.toString();

        assertThat(outputOf(new ProcessBuilder("sh", file, "--data-dir", "a b", "snapshot", "restore", "x.db")))
                .isEqualTo("snapshot restore x.db --data-dir a b\n");
        assertThat(outputOf(new ProcessBuilder("sh", file, "-wjson", "snapshot", "status", "x.db")))
                .isEqualTo("snapshot status x.db -wjson\n");
        assertThat(outputOf(new ProcessBuilder("sh", file, "version")))
                .isEqualTo("etcdutl version: " + Version.ETCD + "\nAPI version: 3.7\n");
        assertThat(outputOf(new ProcessBuilder("sh", file, "defrag"))).isEqualTo("defrag\n");
        assertThat(outputOf(new ProcessBuilder("sh", file, "migrate")))
                .startsWith("Error: no command \"migrate\" here");
    }

    private Path jdk(String home, String version) throws IOException {
        write(home + "/release", "JAVA_VERSION=\"" + version + "\"\n");
        return java(Files.createDirectories(directory.resolve(home + "/bin")).resolve("java"));
    }

    /** Returns a launcher that reads machine-specific files from the test directory. */
    private Path launcherOfAnotherMachine() throws IOException {
        String launcher = Files.readString(Path.of("src/main/dist/bin/metastore"));
        return write("bin/metastore", launcher.replaceAll("/(proc|sys/fs|usr/lib/jvm|opt)/", directory + "/$1/"));
    }

    private Path write(String file, String text) throws IOException {
        Path path = directory.resolve(file);
        Files.createDirectories(path.getParent());
        return Files.writeString(path, text);
    }

    private static Path java(Path file) throws IOException {
        Files.writeString(file, """
                #!/bin/sh
                case $* in *ConfiguredBudget*) LD_LIBRARY_PATH='%1$s/lib/server:%1$s/lib' exec '%1$s/bin/java' -cp '%2$s' "$@" ;; esac
                echo "$@"
                """.formatted(System.getProperty("java.home"), System.getProperty("java.class.path")));
        return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }

    private static String run(Path java, Path launcher, String options) throws Exception {
        ProcessBuilder command = new ProcessBuilder("sh", launcher.toString(), "--name=a");
        command.environment().put("METASTORE_JAVA", java.toString());
        command.environment().put("METASTORE_JAVA_OPTS", options);
        return outputOf(command);
    }

    private static String outputOf(ProcessBuilder command) throws Exception {
        Process process = command.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor(30, TimeUnit.SECONDS)).isTrue();
        return output;
    }
}
