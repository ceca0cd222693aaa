package io.metastore.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Detects leaked file descriptors. */
public final class OpenFiles {
    private static final Path DESCRIPTORS = Path.of("/proc/self/fd");

    private OpenFiles() {}

    /** Fails if this process has a file open under the directory. Checks nothing without {@code /proc}. */
    public static void assertNoneUnder(Path directory) throws IOException {
        if (!Files.isDirectory(DESCRIPTORS)) {
            return;
        }
        Path real = directory.toRealPath();
        try (Stream<Path> descriptors = Files.list(DESCRIPTORS)) {
            assertThat(descriptors.map(OpenFiles::target).filter(file -> file.startsWith(real)))
                    .isEmpty();
        }
    }

    private static Path target(Path descriptor) {
        try {
            return Files.readSymbolicLink(descriptor);
        } catch (IOException closedMeanwhile) {
            return descriptor;
        }
    }
}
