package io.metastore.server.config;

import io.metastore.server.config.value.LogRotation;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Audit log settings.
 *
 * @param file the current file; rotation renames it with a timestamp
 * @param rotation when to rotate, and how many rotated files to keep
 */
public record AuditConfig(Path file, LogRotation rotation) {
    /** Returns empty if the audit log is disabled. */
    static Optional<AuditConfig> from(TypedOptions typed) {
        long maxMegabytes = typed.between(Flag.AUDIT_LOG_MAX_MEGABYTES, 1, 1 << 20);
        int maxFiles = (int) typed.between(Flag.AUDIT_LOG_MAX_FILES, 0, 100_000);
        LogRotation rotation = new LogRotation(maxMegabytes << 20, 0, maxFiles, false, false);
        return typed.path(Flag.AUDIT_LOG).map(file -> new AuditConfig(file, rotation));
    }
}
