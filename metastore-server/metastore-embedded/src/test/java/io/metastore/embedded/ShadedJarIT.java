package io.metastore.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.lang.reflect.Executable;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;

/** Checks the packaged jar. The unit tests run before relocation. */
class ShadedJarIT {
    @Test
    void containsNothingThatCanCollideWithTheHost() throws Exception {
        assertThat(entries())
                .filteredOn(
                        name -> !name.matches(
                                "io/metastore/(embedded|shaded)/.*|META-INF/(services/io.metastore.shaded|native/libio_metastore_shaded|maven/|MANIFEST).*|.*(LICENSE|NOTICE).*"))
                .isEmpty();
    }

    @Test
    void publicApiHasNoRelocatedOrInternalTypes() throws Exception {
        List<String> signatures = new ArrayList<>();
        for (String entry : entries()) {
            if (entry.matches("io/metastore/embedded/(client/|testing/)?[\\w$]+\\.class")) {
                Class<?> type = Class.forName(entry.replace(".class", "").replace('/', '.'));
                if (Modifier.isPublic(type.getModifiers())) {
                    Stream.<Executable>concat(Stream.of(type.getMethods()), Stream.of(type.getConstructors()))
                            .map(Executable::toGenericString)
                            .forEach(signatures::add);
                }
            }
        }
        assertThat(signatures)
                .isNotEmpty()
                .noneMatch(signature -> signature.matches(".*(\\.shaded\\.|\\.internal\\.|\\borg\\.).*"));
    }

    @Test
    void runsWithOnlySlf4jAndLeavesNothingBehind(@TempDir Path home, @TempDir Path logs) throws Exception {
        Path output = logs.resolve("output");
        String classPath = String.join(
                File.pathSeparator, location(MetaStore.class), location(Logger.class), location(ShadedJarHost.class));
        ProcessBuilder command = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + home,
                "-cp",
                classPath,
                ShadedJarHost.class.getName());
        Process host = command.directory(home.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(host.waitFor()).as(Files.readString(output)).isZero();
        } finally {
            host.destroyForcibly();
        }

        assertThat(output)
                .content()
                .contains("keys: 200", "metrics: true", "org.rocksdb:rocksdbjni", "new properties: []")
                .contains("console page: true", "console query: true")
                .doesNotContain("Vulnerable protobuf", "SEVERE", "\tat ");
        assertThat(home).isEmptyDirectory();
    }

    private static List<String> entries() throws Exception {
        try (JarFile jar = new JarFile(location(MetaStore.class))) {
            return jar.stream()
                    .filter(entry -> !entry.isDirectory())
                    .map(JarEntry::getName)
                    .toList();
        }
    }

    private static String location(Class<?> type) throws Exception {
        return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI())
                .toString();
    }
}
