package io.metastore.server.config;

import io.metastore.server.config.value.GoDuration;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * Continuous backup settings.
 *
 * @param directory unused if {@code s3} is present
 * @param interval the longest time between increments
 * @param snapshotInterval the time between full snapshots
 * @param retention how far back a restore can go
 */
public record BackupConfig(
        Path directory, Duration interval, Duration snapshotInterval, Duration retention, Optional<S3Config> s3) {
    private static final Duration MIN_DURATION = Duration.ofMillis(100);

    /** Returns empty if continuous backup is disabled. */
    static Optional<BackupConfig> from(TypedOptions typed) {
        Duration interval = duration(typed, Flag.BACKUP_INTERVAL);
        Duration snapshotInterval = duration(typed, Flag.BACKUP_SNAPSHOT_INTERVAL);
        Duration retention = duration(typed, Flag.BACKUP_RETENTION);
        String directory = typed.options().get(Flag.BACKUP_DIR);
        Optional<S3Config> s3 = S3Config.parse(directory, typed.options()::get, typed.problems());
        if (s3.isPresent()) {
            return Optional.of(new BackupConfig(Path.of(""), interval, snapshotInterval, retention, s3));
        }
        // An unused setting is still logged.
        S3Config.checkEndpoint(typed.options().get(Flag.BACKUP_S3_ENDPOINT), typed.problems());
        return typed.path(Flag.BACKUP_DIR)
                .map(path -> new BackupConfig(path, interval, snapshotInterval, retention, Optional.empty()));
    }

    private static Duration duration(TypedOptions typed, Flag flag) {
        String text = typed.options().get(flag);
        Duration duration = GoDuration.parse(text).orElse(Duration.ZERO);
        if (duration.compareTo(MIN_DURATION) < 0) {
            typed.problems()
                    .add("--%s: expected a duration of at least 100ms, found %s; for example %s"
                            .formatted(flag.flagName(), text, flag.defaultValue()));
        }
        return duration;
    }
}
