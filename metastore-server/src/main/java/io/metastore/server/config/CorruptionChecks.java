package io.metastore.server.config;

import io.metastore.server.config.value.GoDuration;
import java.time.Duration;

/**
 * When members compare their hashes (etcd: server/etcdserver/corrupt.go).
 *
 * @param atStart whether to check before this member votes and serves
 * @param statesEvery interval of the leader's full hash check; zero disables it
 * @param compactionsEvery interval of the leader's compaction hash check; zero disables it
 */
public record CorruptionChecks(boolean atStart, Duration statesEvery, Duration compactionsEvery) {

    static CorruptionChecks from(TypedOptions typed) {
        Options options = typed.options();
        String text = options.get(Flag.FEATURE_GATES);
        if (FeatureGates.problemWith(text).isPresent()) {
            return new CorruptionChecks(
                    false, Duration.ZERO, Duration.ZERO); // reported by the code that reads the other gates
        }
        FeatureGates gates = FeatureGates.parse(text);
        Duration states = typed.duration(Flag.CORRUPT_CHECK_TIME);
        Duration compactions =
                GoDuration.parse(options.get(Flag.COMPACT_HASH_CHECK_TIME)).orElse(Duration.ZERO);
        if (compactions.isZero()) {
            typed.problems()
                    .add("--compact-hash-check-time must be >0 (set to %s)"
                            .formatted(options.get(Flag.COMPACT_HASH_CHECK_TIME)));
        }
        return new CorruptionChecks(
                gates.isOn(FeatureGates.Gate.INITIAL_CORRUPT_CHECK),
                states,
                gates.isOn(FeatureGates.Gate.COMPACT_HASH_CHECK) ? compactions : Duration.ZERO);
    }
}
