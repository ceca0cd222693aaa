package io.metastore.server.config;

import io.metastore.server.config.value.GoDuration;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The automatic compaction policy (etcd: server/etcdserver/api/v3compactor). */
public sealed interface AutoCompaction {
    /** No automatic compaction. */
    record Off() implements AutoCompaction {}

    /** Compacts history older than {@code retention}. */
    record Periodic(Duration retention) implements AutoCompaction {}

    /** Keeps the latest {@code retention} revisions. */
    record Revisions(long retention) implements AutoCompaction {}

    /** Compacts the oldest history when the member is nearly full. etcd has no such mode. */
    record NearQuota() implements AutoCompaction {}

    static AutoCompaction parse(String mode, String retention, List<String> problems) {
        if (retention.isEmpty()) {
            return parse(mode, "0", problems);
        }
        boolean number = retention.matches("\\d{1,18}");
        return switch (mode) {
            case "periodic" -> {
                Optional<Duration> period =
                        number ? Optional.of(Duration.ofHours(Long.parseLong(retention))) : GoDuration.parse(retention);
                if (period.isEmpty()) {
                    problems.add("--auto-compaction-retention: not a number of hours or a duration: " + retention
                            + "; expected " + FlagKind.EXPECTED_DURATION);
                    yield new Off();
                }
                yield period.get().isZero() ? new Off() : new Periodic(period.get());
            }
            case "revision" -> {
                if (!number) {
                    problems.add("--auto-compaction-retention: not a number of revisions: " + retention
                            + "; expected an integer such as 10000");
                    yield new Off();
                }
                long revisions = Long.parseLong(retention);
                yield revisions == 0 ? new Off() : new Revisions(revisions);
            }
            case "quota" -> {
                if (!retention.equals("0")) {
                    problems.add(
                            "--auto-compaction-mode=quota takes no --auto-compaction-retention, found " + retention);
                }
                yield new NearQuota();
            }
            default -> {
                problems.add(
                        "unknown auto-compaction-mode \"%s\"; expected periodic, revision or quota".formatted(mode));
                yield new Off();
            }
        };
    }
}
