package io.metastore.server.config;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A command line in the syntax of Go's flag package: {@code --x=v}, {@code --x v} or {@code -x v}. A boolean takes a
 * value only after {@code =}. The last occurrence of a flag wins. Parsing stops at {@code --} or the first non-flag.
 *
 * <p>Does not use picocli, because tools rely on these rules and their error messages (Go: flag.FlagSet.parseOne).
 */
public final class Arguments {
    private final Settings settings = new Settings();
    private boolean helpRequested;

    private Arguments() {}

    /** An invalid command line. The process exits with code 2. */
    public static final class UsageException extends Exception {
        private static final long serialVersionUID = 1;

        UsageException(String message) {
            super(message);
        }
    }

    /**
     * Parses a command line.
     *
     * @throws UsageException if a flag is unknown, or its value is missing or has the wrong type
     * @throws ConfigException if a positional argument follows the flags
     */
    public static Arguments parse(List<String> line) throws UsageException, ConfigException {
        Arguments arguments = new Arguments();
        int next = 0;
        while (next < line.size() && !arguments.helpRequested) {
            String argument = line.get(next);
            if (argument.equals("--")) {
                next++;
                break;
            }
            if (argument.length() < 2 || argument.charAt(0) != '-') {
                break;
            }
            next++;
            next += arguments.take(argument, next < line.size() ? Optional.of(line.get(next)) : Optional.empty());
        }
        if (next < line.size() && !arguments.helpRequested) {
            throw new ConfigException("\"%s\" is not a valid flag".formatted(line.get(next)));
        }
        return arguments;
    }

    /** Parses one flag and returns how many of the following arguments it consumed. */
    private int take(String argument, Optional<String> following) throws UsageException {
        String text = argument.substring(argument.startsWith("--") ? 2 : 1);
        if (text.isEmpty() || text.charAt(0) == '-' || text.charAt(0) == '=') {
            throw new UsageException("bad flag syntax: " + argument);
        }
        int equals = text.indexOf('=');
        String name = equals < 0 ? text : text.substring(0, equals);
        Optional<FlagKind> kind = Settings.kindOf(name);
        if (kind.isEmpty()) {
            helpRequested = name.equals("help") || name.equals("h");
            if (helpRequested) {
                return 0;
            }
            throw new UsageException("flag provided but not defined: -" + name);
        }
        if (equals >= 0) {
            set(name, kind.get(), text.substring(equals + 1));
            return 0;
        }
        if (kind.get() == FlagKind.BOOL) {
            set(name, kind.get(), "true");
            return 0;
        }
        set(name, kind.get(), following.orElseThrow(() -> new UsageException("flag needs an argument: -" + name)));
        return 1;
    }

    private void set(String name, FlagKind kind, String value) throws UsageException {
        if (DeprecatedFlags.LEGACY.contains(name)) {
            settings.set(name, value);
            return;
        }
        Optional<String> problem = kind.problemWith(name, value);
        if (problem.isPresent()) {
            throw new UsageException(
                    kind == FlagKind.BOOL
                            ? "invalid boolean value \"%s\" for -%s: %s".formatted(value, name, problem.get())
                            : "invalid value \"%s\" for flag -%s: %s".formatted(value, name, problem.get()));
        }
        settings.set(name, value);
    }

    public boolean isHelpAsked() {
        return helpRequested;
    }

    public boolean isVersionAsked() {
        return FlagKind.asBool(settings.valueOf(Flag.VERSION)).orElse(false);
    }

    public boolean isPrintingAsked() {
        return FlagKind.asBool(settings.valueOf(Flag.PRINT_CONFIG)).orElse(false);
    }

    Settings settings() {
        return settings;
    }

    Map<Flag, String> values() {
        return settings.values();
    }
}
