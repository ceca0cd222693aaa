package io.metastore.embedded.internal.setup;

import io.metastore.server.config.Arguments;
import io.metastore.server.config.ConfigException;
import io.metastore.server.config.Flag;
import io.metastore.server.config.Options;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Parses server flags that the application gives as text. */
public final class Flags {
    private Flags() {}

    /** Returns the names of all flags, without the leading hyphens. */
    public static List<String> names() {
        return Stream.of(Flag.values()).map(Flag::flagName).toList();
    }

    /** Whether the value of a boolean flag, which {@link #parse} has accepted, is true. */
    public static boolean isTrue(String value) {
        return value.matches("(?i)true|t|1");
    }

    /**
     * Parses arguments such as {@code --max-txn-ops=1024}, as the command line does.
     *
     * @throws IllegalArgumentException if a flag is unknown or its value is malformed
     */
    public static Map<Flag, String> parse(String... arguments) {
        try {
            Options options = Options.of(Arguments.parse(List.of(arguments)), Map.of());
            if (options.file().isPresent()) {
                throw new IllegalArgumentException("an embedded member does not read --config-file");
            }
            return options.values();
        } catch (Arguments.UsageException | ConfigException invalid) {
            throw new IllegalArgumentException(invalid.getMessage(), invalid);
        }
    }
}
