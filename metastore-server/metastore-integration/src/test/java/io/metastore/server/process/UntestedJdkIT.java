package io.metastore.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Trains and starts a member on a JDK after the tested one: the test's own, with another version number and fewer options. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class UntestedJdkIT {
    /** The options that every JDK gets. All but the first are in the manual of the java command. */
    private static final Set<String> SUPPORTED = Set.of(
            "ExitOnOutOfMemoryError",
            "ArchiveClassesAtExit",
            "CICompilerCount",
            "MaxDirectMemorySize",
            "MaxNewSize",
            "MetaspaceSize",
            "MinHeapFreeRatio",
            "NewRatio",
            "NewSize",
            "ReservedCodeCacheSize",
            "SegmentedCodeCache",
            "SharedArchiveFile",
            "ShrinkHeapInSteps",
            "TrimNativeHeapInterval",
            "UsePerfData",
            "UseSerialGC",
            "UseTransparentHugePages");

    /** The launcher's case patterns begin with an asterisk. */
    private static final Pattern OPTION = Pattern.compile("(?<!\\*)-XX:[+-]?(\\w+)");

    private static final String JAVA = """
            #!/bin/sh
            for option; do
              for name in $REJECTED; do
                case $option in -XX:[+-]$name|-XX:$name=*) echo "Unrecognized VM option '$name'" >&2; exit 1 ;; esac
              done
            done
            exec '%s/bin/java' "$@"
            """;

    @TempDir
    static Path directory;

    private static Path home;
    private static Path java;

    private static List<String> internalOptions() throws IOException {
        Path sources = Path.of("src/main/dist");
        String scripts = Files.readString(sources.resolve("bin/metastore"))
                + Files.readString(sources.resolve("libexec/train.sh"));
        List<String> names = OPTION.matcher(scripts)
                .results()
                .map(option -> option.group(1))
                .filter(name -> !SUPPORTED.contains(name))
                .distinct()
                .toList();
        assertThat(names).contains("ArchiveRelocationMode");
        return names;
    }

    @BeforeAll
    static void trainWithoutAnyInternalOption() throws Exception {
        home = TrainingIT.copyOfDistribution(directory);
        java = Files.createDirectories(directory.resolve("jdk/bin")).resolve("java");
        Files.writeString(java, JAVA.formatted(System.getProperty("java.home")));
        Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwx------"));
        Files.writeString(directory.resolve("jdk/release"), "JAVA_VERSION=\"99.0.1\"\n");

        ProcessBuilder train = metastore("train");
        train.environment().put("REJECTED", String.join(" ", internalOptions()));
        train.environment().put("METASTORE_JAVA_OPTS", "-Dmetastore.training.rounds=5");
        assertSucceeds(train);
    }

    @Test
    void trainedMemberStartsIfTheJdkRejectsEveryInternalOption() throws Exception {
        Path classes = directory.resolve("classes");
        Program program = Program.of("metastore", home.resolve("bin/etcd"))
                .withFlags("--memory-budget=256MiB")
                .withEnvironment("METASTORE_JAVA", java.toString())
                .withEnvironment("REJECTED", String.join(" ", internalOptions()))
                .withEnvironment("METASTORE_JAVA_OPTS", "-Xlog:class+load:file=" + classes);

        try (ProcessMember member = new ProcessMember(program, directory.resolve("member")).start()) {
            member.stop();
        }

        assertThat(Files.readAllLines(classes))
                .anyMatch(line -> line.contains(" io.metastore.server.Main source: shared objects file"));
    }

    @Test
    void jvmWarningsStayOffStandardOutput() throws Exception {
        ProcessBuilder version = metastore("--version");
        // The JVM warns that no log has these tags.
        version.environment().put("METASTORE_JAVA_OPTS", "-Xlog:gc+jni+os+safepoint:stderr");

        assertSucceeds(version);

        assertThat(directory.resolve("err")).content().contains("[warning]");
        assertThat(directory.resolve("out"))
                .content()
                .contains("MetaStore Version")
                .doesNotContain("[warning]");
    }

    private static ProcessBuilder metastore(String argument) {
        ProcessBuilder command = new ProcessBuilder(
                        home.resolve("bin/metastore").toString(), argument)
                .redirectOutput(directory.resolve("out").toFile())
                .redirectError(directory.resolve("err").toFile());
        command.environment().put("METASTORE_JAVA", java.toString());
        return command;
    }

    private static void assertSucceeds(ProcessBuilder command) throws Exception {
        Process process = command.start();
        assertThat(process.waitFor(4, TimeUnit.MINUTES)).isTrue();
        assertThat(process.exitValue())
                .as(Files.readString(directory.resolve("err")))
                .isZero();
    }
}
