package io.metastore.bench.measure;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectorySizeTest {
    @Test
    void countsHardLinksOnce(@TempDir Path dir) throws IOException {
        Path nested = Files.createDirectory(dir.resolve("nested"));
        Files.createLink(nested.resolve("link"), Files.write(dir.resolve("a"), new byte[100]));
        Files.write(nested.resolve("b"), new byte[11]);

        assertThat(DirectorySize.of(dir)).isEqualTo(111);
    }
}
