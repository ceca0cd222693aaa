package io.metastore.server.architecture;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts source files, to cover modules that are not on the class path and to leave out generated classes. */
class PackageSizeTest {
    private static final int MAX_CLASSES = 40;

    @ParameterizedTest
    @ValueSource(strings = {"api", "raft", "storage", "server", "server/metastore-embedded", "bench"})
    void noPackageHasMoreThanFortyClasses(String module) throws IOException {
        try (Stream<Path> files = Files.walk(Path.of("../metastore-" + module, "src/main/java"))) {
            Map<Path, Long> sizes = files.filter(
                            file -> file.toString().endsWith(".java") && !file.endsWith("package-info.java"))
                    .collect(groupingBy(Path::getParent, counting()));

            assertThat(sizes)
                    .isNotEmpty()
                    .allSatisfy((directory, classes) ->
                            assertThat(classes).as("classes in %s", directory).isLessThanOrEqualTo(MAX_CLASSES));
        }
    }
}
