package io.metastore.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.Logger;

/** Compiles and runs programs that follow the manual of the latest release. Each checks its results, and must exit by itself. */
@Timeout(300)
class ReleasedProgramsIT {
    private static final Path ARCHIVE = Path.of("src/test/resources/released/e43afdd2-programs.zip");

    @TempDir
    Path home;

    @ParameterizedTest
    @ValueSource(strings = {"Client", "Embedded", "Options", "Priority", "Recipes", "Replay", "Transact", "Workers"})
    void runsOnTheLibrary(String program) throws Exception {
        run(program + "Program.java", Jvm.path(MetaStore.class, Logger.class));
    }

    @Test
    void runsOnTheUnshadedServer() throws Exception {
        run("UnshadedServer.java", Path.of("../target/metastore/lib").toAbsolutePath() + "/*");
    }

    private void run(String source, String classPath) throws Exception {
        try (FileSystem archive = FileSystems.newFileSystem(ARCHIVE)) {
            Files.copy(archive.getPath(source), home.resolve(source));
        }
        Path output = home.resolve("output");

        Jvm.run(home, output, List.of("-cp", classPath), source);

        assertThat(output).content().containsPattern("(?m)\\bok$");
    }
}
