package io.metastore.raft.log;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;

/**
 * Reads and verifies a log on another thread while the rest of a member starts. It changes no file. Nobody may write to
 * the log between the start of the scan and its use. Not thread-safe.
 */
public final class LogScan implements AutoCloseable {
    private final Path dir;
    private final CompletableFuture<Boolean> succeeded = new CompletableFuture<>();
    private @Nullable LogRecovery recovery;

    private LogScan(Path dir, LogRecovery recovery) {
        this.dir = dir;
        this.recovery = recovery;
    }

    /** Starts to scan the log in {@code dir}, which need not exist. */
    public static LogScan start(Path dir, ThreadFactory threads) {
        LogRecovery recovery = new LogRecovery(dir);
        LogScan scan = new LogScan(dir, recovery);
        threads.newThread(() -> scan.run(recovery)).start();
        return scan;
    }

    private void run(LogRecovery running) {
        try {
            succeeded.complete(running.run());
        } catch (IOException | RuntimeException ignored) {
            // Opening the log repeats the scan and reports the failure.
        } finally {
            succeeded.complete(false);
        }
    }

    /** Waits for the scan and hands over its open segments. Null if it found none, failed or was taken before. */
    @Nullable
    LogRecovery take(Path wanted) {
        if (!wanted.equals(dir)) {
            return null;
        }
        LogRecovery taken = succeeded.join() ? recovery : null;
        recovery = null;
        return taken;
    }

    /** Waits for the scan and closes its files, unless a log uses them. */
    @Override
    public void close() throws IOException {
        LogRecovery left = take(dir);
        if (left != null) {
            left.discard();
        }
    }
}
