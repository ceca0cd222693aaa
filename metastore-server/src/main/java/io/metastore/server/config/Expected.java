package io.metastore.server.config;

import io.metastore.server.config.value.Sizes;
import org.jspecify.annotations.Nullable;

/** Describes the values of a flag for an error message, with an example that the flag accepts. */
final class Expected {
    static final String DURATION = "a duration such as 30s, 1h30m or 7d";

    private Expected() {}

    static String valueOf(Flag flag) {
        return valueOf(flag.flagName(), flag.kind());
    }

    static String valueOf(String flagName, FlagKind kind) {
        if (Sizes.isSize(flagName)) {
            return Sizes.EXPECTED;
        }
        Flag flag = Flag.named(flagName).orElse(null);
        String byDefault = flag == null ? "" : flag.defaultValue();
        return switch (kind) {
            case BOOL -> "true or false";
            case DURATION -> DURATION;
            case INT, UINT -> numberOf(flag) + " such as " + (byDefault.matches("[1-9]\\d*") ? byDefault : "4");
            case URLS -> "URLs such as http://10.0.0.1:" + (flagName.contains("peer") ? "2380" : "2379");
            case GATES -> "gates such as InitialCorruptCheck=true";
            case TEXT, LIST, CLUSTER_STATE, FALLBACK -> "a value such as " + byDefault;
        };
    }

    /** Names the unit of the flags that look as if they took a duration. */
    private static String numberOf(@Nullable Flag flag) {
        if (flag == Flag.HEARTBEAT_INTERVAL || flag == Flag.ELECTION_TIMEOUT) {
            return "an integer of milliseconds";
        }
        return flag == Flag.AUTH_TOKEN_TTL ? "an integer of seconds" : "an integer";
    }
}
