package io.metastore.server.config;

import io.metastore.server.config.value.LogRotation;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/**
 * Logging settings of the standalone process (etcd: server/embed/config_logging.go). An embedded member ignores them
 * and logs through the host's SLF4J backend.
 *
 * @param level minimum level: debug, info, warn, error, panic or fatal
 * @param outputs {@code stderr}, {@code stdout} or file paths
 * @param rotation applies to the single file output; empty disables rotation
 */
public record LogConfig(String level, Format format, List<String> outputs, Optional<LogRotation> rotation) {
    /** The log line format. */
    public enum Format {
        JSON,
        CONSOLE
    }

    private static final String DEFAULT = "default";
    private static final String JOURNAL = "systemd/journal";
    private static final Set<String> LEVELS = Set.of("debug", "info", "warn", "error", "panic", "fatal");

    public LogConfig {
        outputs = List.copyOf(outputs);
    }

    static LogConfig from(Options options, List<String> problems) {
        String logger = options.get(Flag.LOGGER);
        if (logger.equals("capnslog")) {
            problems.add("--logger=capnslog is removed in v3.5");
        } else if (!logger.equals("zap")) {
            problems.add("unknown logger option \"%s\"; expected zap".formatted(logger));
        }
        String level = levelNamed(options.get(Flag.LOG_LEVEL));
        if (!LEVELS.contains(level)) {
            problems.add("unrecognized level: \"%s\"; expected debug, info, warn, error, panic or fatal"
                    .formatted(options.get(Flag.LOG_LEVEL)));
        }
        List<String> outputs = outputs(options.get(Flag.LOG_OUTPUTS), problems);
        Optional<LogRotation> rotation = Optional.empty();
        if (FlagKind.asBool(options.get(Flag.ENABLE_LOG_ROTATION)).orElse(false)) {
            if (outputs.stream().filter(LogConfig::isFile).count() != 1) {
                problems.add("--log-outputs requires a single file path when --log-rotate-config-json is defined");
            }
            rotation = LogRotation.parse(options.get(Flag.LOG_ROTATION_CONFIG_JSON), problems);
        }
        return new LogConfig(level, format(options.get(Flag.LOG_FORMAT), problems), outputs, rotation);
    }

    /** Case-insensitive, as in zap. zap's dpanic level acts as error in production. */
    private static String levelNamed(String name) {
        String level = name.toLowerCase(Locale.ROOT);
        return switch (level) {
            case "" -> "info";
            case "dpanic" -> "error";
            default -> level;
        };
    }

    private static Format format(String name, List<String> problems) {
        return switch (name) {
            case "json", "" -> Format.JSON;
            case "console" -> Format.CONSOLE;
            default -> {
                problems.add("unknown log format: %s, supported values json, console".formatted(name));
                yield Format.JSON;
            }
        };
    }

    private static List<String> outputs(String list, List<String> problems) {
        List<String> named = TlsOptions.items(list).stream().distinct().toList();
        if (named.size() > 1 && named.contains(DEFAULT)) {
            problems.add("multi logoutput for \"default\" is not supported yet");
        }
        if (named.isEmpty()) {
            return List.of("stderr");
        }
        // systemd forwards a service's stderr to the journal.
        return named.stream()
                .map(name -> name.equals(DEFAULT) || name.equals(JOURNAL) ? "stderr" : name)
                .distinct()
                .toList();
    }

    /** Returns whether the output is a file path. */
    public static boolean isFile(String output) {
        return !output.equals("stderr") && !output.equals("stdout");
    }
}
