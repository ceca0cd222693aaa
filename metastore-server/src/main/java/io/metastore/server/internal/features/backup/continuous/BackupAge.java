package io.metastore.server.internal.features.backup.continuous;

import com.google.common.primitives.Longs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The age of the newest state that was restorable. A file keeps it, so that restarts cannot hide a failing backup. */
public final class BackupAge {
    private static final Logger LOG = LoggerFactory.getLogger(BackupAge.class);

    private final Path file;
    private volatile long nanos = System.nanoTime();

    BackupAge(Path memberData) throws IOException {
        file = memberData.resolve("backup-time");
        byte[] stored = Files.exists(file) ? Files.readAllBytes(file) : new byte[0];
        long millis = stored.length == Long.BYTES ? Longs.fromByteArray(stored) : 0;
        if (millis > 0) {
            nanos = System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(Math.max(0, System.currentTimeMillis() - millis));
        } else {
            restorableAt(nanos);
        }
    }

    public Duration get() {
        return Duration.ofNanos(System.nanoTime() - nanos);
    }

    public void restorableAt(long confirmedNanos) {
        nanos = confirmedNanos;
        try {
            PositionFile.overwrite(file, Longs.toByteArray(System.currentTimeMillis() - get().toMillis()));
        } catch (IOException failure) {
            LOG.warn("failed to record the backup time path={} error={}", file, failure.toString());
        }
    }
}
