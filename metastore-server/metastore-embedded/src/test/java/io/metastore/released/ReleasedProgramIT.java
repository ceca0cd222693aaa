package io.metastore.released;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Compiles and runs a program written for preview C. It is a resource, so that refactorings leave it unchanged. */
@Timeout(300)
class ReleasedProgramIT {
    @Test
    void clientRecipesAndMembershipStillWork(@TempDir Path directory) throws Exception {
        Path output = directory.resolve("output");
        Process program = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Djava.io.tmpdir=" + directory,
                        "-cp",
                        System.getProperty("java.class.path"),
                        "src/test/resources/released/ReleasedClientApi.java")
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(program.waitFor()).as(Files.readString(output)).isZero();
            assertThat(Files.readAllLines(output)).contains("ok");
        } finally {
            program.destroyForcibly();
        }
    }
}
