package io.metastore.server.config;

import io.metastore.internal.json.JsonText;
import io.metastore.server.config.value.GoDuration;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Prints the effective settings as a configuration file. Explicit settings name their source, and defaults appear as
 * comments. A member that reads the file therefore starts as it would with the same flags.
 */
public final class PrintedConfig {
    private static final String COMMENT = "# ";
    /** This flag accepts only one value and has no key in a configuration file. */
    private static final Set<Flag> OMITTED = Set.of(Flag.DISCOVERY_FALLBACK);

    private final Options options;
    private final ServerConfig config;
    private final StringBuilder text = new StringBuilder();

    private PrintedConfig(Options options, ServerConfig config) {
        this.options = options;
        this.config = config;
    }

    /**
     * Returns the text of the configuration file.
     *
     * @param config the configuration built from {@code options}
     */
    public static String text(Options options, ServerConfig config) {
        return new PrintedConfig(options, config).write();
    }

    private String write() {
        options.warnings()
                .forEach(warning -> text.append("# warning: ").append(warning).append('\n'));
        Set<Flag> inBlocks = ConfigFile.BLOCKS.values().stream()
                .flatMap(block -> block.values().stream())
                .collect(Collectors.toSet());
        for (Flag flag : Flag.values()) {
            if (isShown(flag) && !inBlocks.contains(flag)) {
                boolean isList = flag.kind() == FlagKind.LIST && ConfigFile.listed(flag.flagName());
                setting("", flag.flagName(), flag, isList);
            }
        }
        new TreeMap<>(ConfigFile.BLOCKS).forEach(this::block);
        return text.toString();
    }

    /** A flag that has no effect is shown only if it is set explicitly. */
    private boolean isShown(Flag flag) {
        return flag.group() != FlagGroup.START
                && !OMITTED.contains(flag)
                && (flag.effect().kind() == FlagEffect.Kind.SERVED || options.isSet(flag));
    }

    private void block(String name, Map<String, Flag> settings) {
        boolean isAnySet = settings.values().stream().anyMatch(options::isSet);
        text.append(isAnySet ? "" : COMMENT).append(name).append(":\n");
        new TreeMap<>(settings).forEach((key, flag) -> {
            if (isShown(flag)) {
                setting("  ", key, flag, flag.kind() == FlagKind.LIST);
            }
        });
    }

    private void setting(String indent, String key, Flag flag, boolean isList) {
        boolean isSet = options.isSet(flag);
        String value = isSet ? options.get(flag) : effectiveDefault(flag);
        text.append(isSet ? "" : COMMENT).append(indent).append(key).append(": ");
        text.append(isList ? list(value) : written(flag, value));
        text.append(isSet ? "  # " + options.sourceOf(flag) : "").append('\n');
    }

    /** Returns the effective value of an unset flag, which can differ from its declared default. */
    private String effectiveDefault(Flag flag) {
        return switch (flag) {
            case DATA_DIR -> config.dataDir().toString();
            case INITIAL_CLUSTER ->
                config.discovery().isAsked() ? "" : config.initialCluster().toString();
            case INITIAL_ADVERTISE_PEER_URLS -> InitialCluster.texts(config.advertisePeerUrls());
            case ADVERTISE_CLIENT_URLS -> InitialCluster.texts(config.advertiseClientUrls());
            case QUOTA_BACKEND_BYTES -> String.valueOf(config.storage().quotaBytes());
            case CORS -> String.join(",", config.http().corsOrigins());
            default -> flag.defaultValue();
        };
    }

    private static String list(String value) {
        return TlsOptions.items(value).stream().map(JsonText::quote).collect(Collectors.joining(", ", "[", "]"));
    }

    /** Formats a value for the file. etcd reads its own durations only as integer nanoseconds. */
    private static String written(Flag flag, String value) {
        return switch (flag.kind()) {
            case BOOL -> FlagKind.asBool(value).map(String::valueOf).orElseGet(() -> JsonText.quote(value));
            case INT, UINT -> value;
            case DURATION ->
                GoDuration.parse(value)
                        .filter(time -> !flag.isOwn())
                        .map(time -> String.valueOf(time.toNanos()))
                        .orElseGet(() -> JsonText.quote(value));
            case TEXT, LIST, URLS, GATES, CLUSTER_STATE, FALLBACK -> JsonText.quote(value);
        };
    }
}
