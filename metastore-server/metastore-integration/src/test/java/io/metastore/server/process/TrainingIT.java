package io.metastore.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.process.failpoints.Failpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code metastore train}: later starts load classes from its AOT/CDS archive until the program changes. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class TrainingIT {

    private static final String FROM_ARCHIVE = "shared objects file";

    @TempDir
    Path directory;

    @Test
    void laterStartsUseClassArchiveUntilProgramChanges() throws Exception {
        Path home = copyOfDistribution(directory);
        assertThat(classesFromArchive(home, "untrained")).isEmpty();

        ProcessBuilder train = new ProcessBuilder(home.resolve("bin/metastore").toString(), "train")
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("train.log").toFile());
        // Make every JVM write to standard output, as some do by default on some machines.
        train.environment().put("JAVA_TOOL_OPTIONS", "-Xlog:gc -Dmetastore.training.rounds=20");
        Process training = train.start();
        assertThat(training.waitFor(3, TimeUnit.MINUTES)).isTrue();
        assertThat(training.exitValue())
                .as(Files.readString(directory.resolve("train.log")))
                .isZero();
        assertThat(Files.readString(directory.resolve("train.log")))
                .doesNotContain("sun.misc.Unsafe", "private key can be read by others");

        assertThat(classesFromArchive(home, "trained"))
                .hasSizeGreaterThan(500)
                // The archive also includes classes that are loaded before the member starts.
                .anyMatch(line -> line.contains(" io.metastore.server.internal.process.logging.LogSetup "))
                .anyMatch(line -> line.contains(" io.metastore.server.internal.features.audit.LineQueue "));
        assertThat(classesFromArchive(home, "watched", Failpoint.javaOption(directory)))
                .as("with an agent")
                .hasSizeGreaterThan(500);
        assertThat(classesOfStartWithTls(home))
                .filteredOn(line -> line.contains(" org.bouncycastle.")
                        || line.contains(" io.metastore.server.internal.net.tls.ServerTls "))
                .as("certificate generation and TLS classes")
                .hasSizeGreaterThan(10)
                .allMatch(line -> line.contains(FROM_ARCHIVE));
        try (Stream<Path> jars = Files.list(home.resolve("lib"))) {
            Path jar = jars.filter(file -> file.toString().endsWith(".jar"))
                    .findFirst()
                    .orElseThrow();
            Files.setLastModifiedTime(jar, FileTime.from(Instant.now().plusSeconds(60)));
        }
        assertThat(classesFromArchive(home, "changed")).isEmpty();
    }

    /** JDK 25 exits with 0 if the child process that writes the cache is killed. */
    @Test
    void cacheThatTheJvmRejectsIsNotInstalled() throws Exception {
        Path home = copyOfDistribution(directory);
        Path java = Files.createDirectories(directory.resolve("jdk/bin")).resolve("java");
        Files.writeString(java, """
                #!/bin/sh
                for option; do
                  case $option in -XX:AOTCacheOutput=*|-XX:ArchiveClassesAtExit=*) exec head -c 100000 /dev/zero >"${option#*=}" ;; esac
                done
                exec '%s/bin/java' "$@"
                """.formatted(System.getProperty("java.home")));
        Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwx------"));
        Files.copy(Path.of(System.getProperty("java.home"), "release"), directory.resolve("jdk/release"));
        ProcessBuilder train = new ProcessBuilder(home.resolve("bin/metastore").toString(), "train")
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("train.log").toFile());
        train.environment().put("METASTORE_JAVA", java.toString());

        assertThat(train.start().waitFor()).isOne();

        assertThat(directory.resolve("train.log")).content().contains("the JVM cannot use the cache");
        assertThat(home.resolve("lib")).isDirectoryNotContaining("glob:**/train*");
    }

    /** Returns the classes that a start loads from the archive, except the JDK's, which have a default archive. */
    private List<String> classesFromArchive(Path home, String name, String... options) throws IOException {
        Path classes = directory.resolve(name + ".classes");
        Program program = Program.of("metastore", home.resolve("bin/etcd"))
                .withFlags("--audit-log=" + directory.resolve(name + ".audit"))
                .withEnvironment("METASTORE_JAVA_OPTS", "-Xlog:class+load:file=" + classes)
                .withJavaOption(String.join(" ", options));
        try (ProcessMember member = new ProcessMember(program, directory.resolve(name)).start()) {
            member.stop();
        }
        try (Stream<String> lines = Files.lines(classes)) {
            List<String> ours =
                    lines.filter(line -> line.contains(" io.metastore.")).toList();
            assertThat(ours).isNotEmpty();
            return ours.stream().filter(line -> line.contains(FROM_ARCHIVE)).toList();
        }
    }

    private List<String> classesOfStartWithTls(Path home) throws IOException {
        Path classes = directory.resolve("tls.classes");
        Program program = Program.of("metastore", home.resolve("bin/etcd"))
                .withFlags("--auto-tls")
                .withEnvironment("METASTORE_JAVA_OPTS", "-Xlog:class+load:file=" + classes);
        try (ProcessMember member =
                new ProcessMember(program, directory.resolve("tls")).secured().start()) {
            member.stop();
        }
        return Files.readAllLines(classes);
    }

    /** Returns the home of a copy that has no cache. */
    static Path copyOfDistribution(Path parent) throws IOException {
        Path home = parent.resolve("metastore");
        copy(Path.of(Binaries.metastore().command().get(0)).resolveSibling("..").normalize(), home);
        return home;
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> all = Files.walk(from)) {
            all.filter(file -> !file.getFileName().toString().startsWith("trained-"))
                    .forEach(file -> {
                        try {
                            Files.copy(file, to.resolve(from.relativize(file)), StandardCopyOption.COPY_ATTRIBUTES);
                        } catch (IOException failure) {
                            throw new UncheckedIOException(failure);
                        }
                    });
        }
    }
}
