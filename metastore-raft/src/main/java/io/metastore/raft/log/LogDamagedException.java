package io.metastore.raft.log;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;

/** Durable log data is missing or corrupt. Using the log would silently lose acknowledged writes. */
public final class LogDamagedException extends IOException {

    private static final long serialVersionUID = 1L;

    LogDamagedException(String message) {
        super(message);
    }

    LogDamagedException(Path file, long offset, String reason) {
        super(String.format(Locale.ROOT, "raft log is damaged: %s at offset %d: %s", file, offset, reason));
    }
}
