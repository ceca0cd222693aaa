package io.metastore.bench.jmh;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Temporary data directories under {@code -Dmetastore.bench.dir}. The default is {@code target}, because the system's
 * temporary directory may be a RAM disk.
 */
final class Scratch {
    private Scratch() {}

    static Path newDirectory() throws IOException {
        Path parent = Path.of(System.getProperty("metastore.bench.dir", "target"));
        Files.createDirectories(parent);
        return Files.createTempDirectory(parent, "jmh-");
    }
}
