package io.metastore.server.config;

import io.metastore.server.config.DeprecatedFlags.Meaning.Gated;
import io.metastore.server.config.DeprecatedFlags.Meaning.Ignored;
import io.metastore.server.config.DeprecatedFlags.Meaning.Renamed;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Values from one source under their current flag names, with deprecation warnings. Not thread-safe. */
final class Settings {
    private final Map<Flag, String> values = new EnumMap<>(Flag.class);
    private final List<String> warnings = new ArrayList<>();

    /** Returns the value type of a current or deprecated flag, or empty for an unknown name. */
    static Optional<FlagKind> kindOf(String name) {
        Optional<Flag> flag = Flag.named(name);
        if (flag.isPresent()) {
            return flag.map(Flag::kind);
        }
        return DeprecatedFlags.of(name).map(meaning -> switch (meaning) {
            case Renamed(Flag renamed) -> renamed.kind();
            case Gated _ -> FlagKind.BOOL;
            case Ignored(FlagKind kind) -> kind;
        });
    }

    /** Sets a known flag. As in Go, the last value wins, but feature gates accumulate. */
    void set(String name, String value) {
        if (name.equals(Flag.FEATURE_GATES.flagName())) {
            addGates(value);
            return;
        }
        Optional<Flag> flag = Flag.named(name);
        if (flag.isPresent()) {
            values.put(flag.get(), flag.get().kind().plain(name, value));
            return;
        }
        switch (DeprecatedFlags.of(name).orElseThrow()) {
            case Renamed(Flag renamed) -> {
                warnings.add("--%s was renamed to --%s in etcd 3.6".formatted(name, renamed.flagName()));
                values.put(renamed, renamed.kind().plain(name, value));
            }
            case Gated(var gated) -> {
                String gate = gated.gateName() + "=" + value;
                warnings.add("--%s was replaced by --feature-gates=%s in etcd 3.6".formatted(name, gate));
                addGates(gate);
            }
            case Ignored _ -> warnings.add("--%s has no effect: the feature was removed from etcd".formatted(name));
        }
    }

    private void addGates(String gates) {
        values.merge(Flag.FEATURE_GATES, gates, (before, more) -> before.isEmpty() ? more : before + "," + more);
    }

    void put(Flag flag, String value) {
        values.put(flag, value);
    }

    void warn(String warning) {
        warnings.add(warning);
    }

    boolean isSet(Flag flag) {
        return values.containsKey(flag);
    }

    String valueOf(Flag flag) {
        return values.getOrDefault(flag, flag.defaultValue());
    }

    Map<Flag, String> values() {
        return values;
    }

    List<String> warnings() {
        return warnings;
    }
}
