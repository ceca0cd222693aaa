package io.metastore.server;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;

/** Guards assertions that need {@code /proc}, which macOS and some sandboxes lack. */
public final class ProcFs {
    public static final boolean MOUNTED = Files.isReadable(Path.of("/proc/self/status"));

    private ProcFs() {}

    /** Skips the test without {@code /proc}. */
    public static void assumeMounted() {
        assumeTrue(MOUNTED, "needs /proc");
    }

    /** Returns whether this machine may lack the source of a metric family. */
    public static boolean mayLackMetric(String name) {
        return !MOUNTED && name.matches("process_((resident|virtual)_memory_.*|network_.*|open_fds)|os_fd_used");
    }
}
