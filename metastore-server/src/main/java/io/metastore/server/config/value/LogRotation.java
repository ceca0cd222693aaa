package io.metastore.server.config.value;

import java.math.BigInteger;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/**
 * Log rotation settings (etcd: gopkg.in/natefinch/lumberjack.v2).
 *
 * @param maxBytes size at which the file is rotated; positive
 * @param maxAgeDays age at which rotated files are deleted; 0 keeps them
 * @param maxBackups number of rotated files to keep; 0 keeps all
 * @param localTime whether file names use local time instead of UTC
 * @param compress whether rotated files are compressed
 */
public record LogRotation(long maxBytes, int maxAgeDays, int maxBackups, boolean localTime, boolean compress) {
    private static final long DEFAULT_MEGABYTES = 100;

    public static Optional<LogRotation> parse(String json, List<String> problems) {
        Object parsed;
        try {
            parsed = new Load(LoadSettings.builder().build()).loadFromString(json);
        } catch (YamlEngineException malformed) {
            parsed = null;
        }
        if (!(parsed instanceof Map<?, ?> keys)) {
            problems.add(
                    "improperly formatted log rotation config: " + json + "; expected JSON such as {\"maxsize\": 100}");
            return Optional.empty();
        }
        int before = problems.size();
        long megabytes = number(inMebibytes(keys.get("maxsize")), "maxsize", problems);
        LogRotation rotation = new LogRotation(
                (megabytes == 0 ? DEFAULT_MEGABYTES : megabytes) << 20,
                (int) number(keys.get("maxage"), "maxage", problems),
                (int) number(keys.get("maxbackups"), "maxbackups", problems),
                bool(keys.get("localtime"), "localtime", problems),
                bool(keys.get("compress"), "compress", problems));
        return problems.size() == before ? Optional.of(rotation) : Optional.empty();
    }

    /** Converts a string such as {@code "1GiB"}, and returns any other value unchanged. */
    private static @Nullable Object inMebibytes(@Nullable Object value) {
        return Sizes.parse(String.valueOf(value), Sizes.MIB)
                .filter(size -> size.bitLength() < Integer.SIZE)
                .<Object>map(BigInteger::intValue)
                .orElse(value);
    }

    private static long number(@Nullable Object value, String key, List<String> problems) {
        if (value == null) {
            return 0;
        }
        if (value instanceof Integer number && number >= 0) {
            return number;
        }
        problems.add("invalid log rotation config: %s is %s".formatted(key, value));
        return 0;
    }

    private static boolean bool(@Nullable Object value, String key, List<String> problems) {
        if (value == null || value instanceof Boolean) {
            return Boolean.TRUE.equals(value);
        }
        problems.add("invalid log rotation config: %s is %s".formatted(key, value));
        return false;
    }
}
