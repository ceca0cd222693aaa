package io.metastore.server.config;

import io.metastore.server.config.value.Sizes;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads a YAML or JSON configuration file with etcd's keys (etcd: server/embed/config.go, configYAML).
 *
 * <p>Keys are flag names, except inside the blocks {@code client-transport-security}, {@code peer-transport-security},
 * {@code socket-options} and {@code discovery-config}. As in etcd, a number in place of a string is an error. Templates
 * quote every value, so a quoted number or boolean is read as if it were unquoted. Durations are strings such as
 * {@code 10m}, or integer nanoseconds for etcd's keys. Sizes may have a unit.
 *
 * <p>An unknown key only logs a warning, because etcd ignores it and its own sample file has such keys. An unknown key
 * in a security block, or a security flag outside its block, is rejected: ignoring it would weaken security. {@link
 * DroppedSettings} rejects more.
 */
final class ConfigFile {
    /** Security settings that etcd reads from a block only. */
    private static final Set<Flag> ONLY_IN_BLOCKS = Set.of(
            Flag.CERT_FILE,
            Flag.KEY_FILE,
            Flag.CLIENT_CERT_AUTH,
            Flag.CLIENT_CERT_FILE,
            Flag.CLIENT_KEY_FILE,
            Flag.CLIENT_CERT_ALLOWED_CN,
            Flag.CLIENT_CERT_ALLOWED_HOSTNAME,
            Flag.CLIENT_CERT_ALLOWED_URI,
            Flag.CLIENT_CERT_URI_AS_USER,
            Flag.TRUSTED_CA_FILE,
            Flag.AUTO_TLS,
            Flag.PEER_CERT_FILE,
            Flag.PEER_KEY_FILE,
            Flag.PEER_CLIENT_CERT_AUTH,
            Flag.PEER_CLIENT_CERT_FILE,
            Flag.PEER_CLIENT_KEY_FILE,
            Flag.PEER_TRUSTED_CA_FILE,
            Flag.PEER_CERT_ALLOWED_CN,
            Flag.PEER_CERT_ALLOWED_HOSTNAME,
            Flag.PEER_CERT_ALLOWED_URI,
            Flag.PEER_AUTO_TLS,
            Flag.PEER_SKIP_CLIENT_SAN_VERIFICATION);

    private static final Map<String, Flag> CLIENT_SECURITY = Map.ofEntries(
            Map.entry("cert-file", Flag.CERT_FILE),
            Map.entry("key-file", Flag.KEY_FILE),
            Map.entry("client-cert-file", Flag.CLIENT_CERT_FILE),
            Map.entry("client-key-file", Flag.CLIENT_KEY_FILE),
            Map.entry("client-cert-auth", Flag.CLIENT_CERT_AUTH),
            Map.entry("trusted-ca-file", Flag.TRUSTED_CA_FILE),
            Map.entry("auto-tls", Flag.AUTO_TLS),
            Map.entry("allowed-cn", Flag.CLIENT_CERT_ALLOWED_CN),
            Map.entry("allowed-hostname", Flag.CLIENT_CERT_ALLOWED_HOSTNAME),
            Map.entry("allowed-uri", Flag.CLIENT_CERT_ALLOWED_URI),
            Map.entry("uri-as-user", Flag.CLIENT_CERT_URI_AS_USER));

    /** In etcd this applies to metrics ports. MetaStore never checks a client's address against its certificate. */
    private static final String ALWAYS_SKIPPED = "client-transport-security.skip-client-san-verification";

    private static final Map<String, Flag> PEER_SECURITY = Map.ofEntries(
            Map.entry("cert-file", Flag.PEER_CERT_FILE),
            Map.entry("key-file", Flag.PEER_KEY_FILE),
            Map.entry("client-cert-file", Flag.PEER_CLIENT_CERT_FILE),
            Map.entry("client-key-file", Flag.PEER_CLIENT_KEY_FILE),
            Map.entry("client-cert-auth", Flag.PEER_CLIENT_CERT_AUTH),
            Map.entry("trusted-ca-file", Flag.PEER_TRUSTED_CA_FILE),
            Map.entry("auto-tls", Flag.PEER_AUTO_TLS),
            Map.entry("allowed-cn", Flag.PEER_CERT_ALLOWED_CN),
            Map.entry("allowed-hostname", Flag.PEER_CERT_ALLOWED_HOSTNAME),
            Map.entry("allowed-uri", Flag.PEER_CERT_ALLOWED_URI),
            Map.entry("skip-client-san-verification", Flag.PEER_SKIP_CLIENT_SAN_VERIFICATION));

    private static final Map<String, Flag> SOCKET_OPTIONS =
            Map.of("reuse-port", Flag.SOCKET_REUSE_PORT, "reuse-address", Flag.SOCKET_REUSE_ADDRESS);

    /** The flags that etcd reads from blocks, by their keys there. */
    static final Map<String, Map<String, Flag>> BLOCKS = Map.of(
            "client-transport-security", CLIENT_SECURITY,
            "peer-transport-security", PEER_SECURITY,
            "socket-options", SOCKET_OPTIONS);

    private static final Map<String, Flag> DISCOVERY = Map.of("token", Flag.DISCOVERY_TOKEN);

    /** Security keys of old sample files. etcd 3.7 ignores them, which can leave a port without client verification. */
    private static final Map<String, Flag> OLD_KEYS = Map.of(
            "client-transport-security.ca-file", Flag.TRUSTED_CA_FILE,
            "peer-transport-security.ca-file", Flag.PEER_TRUSTED_CA_FILE,
            "peer-transport-security.peer-client-cert-auth", Flag.PEER_CLIENT_CERT_AUTH);

    private final Map<Flag, Object> misplaced = new EnumMap<>(Flag.class);
    private final Settings settings = new Settings();
    private final List<String> problems = new ArrayList<>();

    private ConfigFile() {}

    /**
     * @throws ConfigException if the file is unreadable, is not YAML, or has a value of the wrong type
     */
    static Settings read(Path file) throws ConfigException {
        ConfigFile reader = new ConfigFile();
        List<@Nullable Object> documents = YamlFile.read(
                file, repeated -> DroppedSettings.inRepeated(repeated).ifPresent(reader.problems::add));
        documents.stream().limit(1).forEach(reader::takeAll);
        documents.stream().skip(1).forEach(reader::skipDocument);
        if (!reader.problems.isEmpty()) {
            throw new ConfigException(reader.problems.stream()
                    .map(problem -> file + ": " + problem)
                    .toList());
        }
        return reader.settings;
    }

    /** etcd reads only the first document. */
    private void skipDocument(@Nullable Object document) {
        if (document instanceof Map<?, ?> keys
                && keys.keySet().stream().anyMatch(key -> nameIn(key).endsWith("-transport-security"))) {
            problems.add("only the first YAML document is read, but a later one has security settings; remove the ---");
        } else if (document != null) {
            problems.addAll(DroppedSettings.inIgnored("", document));
            settings.warn("ignoring a YAML document after the first in the configuration file");
        }
    }

    private void takeAll(@Nullable Object document) {
        if (document == null) {
            return;
        }
        if (!(document instanceof Map<?, ?> keys)) {
            problems.add("expected a mapping, found " + nameOf(document));
            return;
        }
        keys.forEach((key, value) -> takeKey(nameIn(key), value));
        misplaced.forEach(this::checkMisplaced);
    }

    /** A security key outside its block is harmless if it is off or repeats the block's value. */
    private void checkMisplaced(Flag flag, Object value) {
        String key = flag.flagName();
        if (isOff(value)
                || asText(key, flag.kind(), value, value instanceof List).equals(Optional.of(settings.valueOf(flag)))) {
            settings.warn("ignoring a security key outside its block in the configuration file: " + key);
        } else {
            problems.add("%s must be set in the %s-transport-security block"
                    .formatted(key, key.startsWith("peer-") ? "peer" : "client"));
        }
    }

    /** Keys are case-insensitive, as in etcd. */
    private static String nameIn(@Nullable Object key) {
        return String.valueOf(key).toLowerCase(Locale.ROOT);
    }

    private void takeKey(String key, @Nullable Object value) {
        switch (key) {
            case "client-transport-security" -> takeBlock(key, value, CLIENT_SECURITY, true);
            case "peer-transport-security" -> takeBlock(key, value, PEER_SECURITY, true);
            case "socket-options" -> takeBlock(key, value, SOCKET_OPTIONS, false);
            case "discovery-config" -> takeBlock(key, value, DISCOVERY, true);
            case "proxy" -> {
                // The v2 proxy was removed, so only "off" is accepted (YAML 1.1 reads it as false).
                if (!isOff(value)) {
                    problems.add("proxy: the v2 proxy is not supported");
                }
            }
            case "discovery" -> {
                if (value != null && !value.equals("")) {
                    problems.add("discovery: the discovery service is not supported");
                }
            }
            // etcd 3.7 ignores this key. Files from older releases set it to 'proxy'.
            case "discovery-fallback" -> {}
            default -> takeFlag(key, value);
        }
    }

    private void takeFlag(String key, @Nullable Object value) {
        Optional<Flag> flag = Flag.named(key);
        if (flag.isPresent() && ONLY_IN_BLOCKS.contains(flag.get())) {
            if (value != null) {
                misplaced.put(flag.get(), value);
            }
            return;
        }
        if (value != null && DeprecatedFlags.isRemoved(key)) {
            settings.set(key, "");
            return;
        }
        Optional<FlagKind> kind = Settings.kindOf(key);
        if (kind.isEmpty()
                || flag.filter(known -> known.group() == FlagGroup.START).isPresent()) {
            problems.addAll(DroppedSettings.inIgnored(key, value));
            settings.warn("unrecognized key in the configuration file: " + key);
            return;
        }
        asText(key, kind.get(), value, listed(key))
                .filter(text -> !text.isEmpty() || !emptyMeansUnset(key, kind.get()))
                .filter(text -> !text.equals("0") || !key.equals(Flag.SELF_SIGNED_CERT_VALIDITY.flagName()))
                .ifPresent(text -> settings.set(key, text));
    }

    /** Templates render an unset value as an empty string. */
    private static boolean emptyMeansUnset(String key, FlagKind kind) {
        return kind == FlagKind.URLS || kind == FlagKind.LIST || key.equals(Flag.INITIAL_CLUSTER_STATE.flagName());
    }

    /** etcd reads these keys as YAML lists, and all other lists as comma-separated strings. */
    static boolean listed(String key) {
        return key.equals("log-outputs") || key.equals("cipher-suites");
    }

    private void takeBlock(String block, @Nullable Object value, Map<String, Flag> keys, boolean strict) {
        if (value == null) {
            return;
        }
        if (!(value instanceof Map<?, ?> entries)) {
            problems.add("%s: expected a mapping, found %s".formatted(block, nameOf(value)));
            return;
        }
        entries.forEach((name, setting) -> {
            String key = block + "." + name;
            Flag flag = keys.get(nameIn(name));
            if (flag != null) {
                asText(key, flag.kind(), setting, flag.kind() == FlagKind.LIST)
                        .ifPresent(text -> settings.put(flag, text));
            } else if (!strict) {
                problems.addAll(DroppedSettings.inIgnored(nameIn(name), setting));
                settings.warn("unrecognized key in the configuration file: " + key);
            } else if (!isOff(setting)
                    && !OLD_KEYS.containsKey(nameIn(key))
                    && !nameIn(key).equals(ALWAYS_SKIPPED)) {
                problems.add("%s: unknown key; valid keys are %s"
                        .formatted(key, keys.keySet().stream().sorted().collect(Collectors.joining(", "))));
            } else if (isOff(setting)) {
                problems.addAll(DroppedSettings.inIgnored(nameIn(name), setting));
            }
        });
        entries.forEach((name, setting) -> takeOldKey(block + "." + nameIn(name), setting));
    }

    /** An old key can enable verification, but cannot disable it or replace the current key's CA. */
    private void takeOldKey(String key, @Nullable Object value) {
        Flag flag = OLD_KEYS.get(key);
        if (flag == null || isOff(value)) {
            return;
        }
        if (isOff(settings.valueOf(flag))) {
            asText(key, flag.kind(), value, false).ifPresent(text -> settings.put(flag, text));
        }
        settings.warn("%s is deprecated; using --%s=%s".formatted(key, flag.flagName(), settings.valueOf(flag)));
    }

    static boolean isOff(@Nullable Object value) {
        return value == null
                || value.equals("")
                || value.equals(List.of())
                || !asBoolean(value).orElse(true);
    }

    private static boolean isScalar(@Nullable Object value) {
        return value instanceof String || value instanceof YamlFile.Literal;
    }

    private static Optional<Boolean> asBoolean(Object value) {
        return isScalar(value) ? YamlFile.asBoolean(value.toString().strip()) : Optional.empty();
    }

    /** Converts a YAML value to flag syntax. Returns empty if it is absent or invalid. */
    private Optional<String> asText(String key, FlagKind kind, @Nullable Object value, boolean list) {
        if (value == null) {
            return Optional.empty();
        }
        boolean hasUrls = kind == FlagKind.URLS
                || key.equals(Flag.STANDBY_OF.flagName())
                || key.equals(Flag.INITIAL_CLUSTER.flagName());
        if (list || (value instanceof List && hasUrls)) {
            return listAsText(key, value);
        }
        Optional<String> text = switch (kind) {
            case TEXT, LIST, URLS, GATES, CLUSTER_STATE, FALLBACK ->
                value instanceof String || (value instanceof YamlFile.Literal literal && literal.isAlsoString())
                        ? Optional.of(value.toString())
                        : mismatch(key, "a quoted string such as \"1\"", value);
            case BOOL -> asBoolean(value).map(String::valueOf).or(() -> mismatch(key, "true or false", value));
            case INT, UINT -> integerAsText(key, value);
            case DURATION -> durationAsText(key, value);
        };
        Optional<String> problem =
                text.filter(given -> !given.isEmpty()).flatMap(given -> kind.problemWith(key, given));
        problem.ifPresent(wrong -> problems.add("%s: invalid value \"%s\": %s".formatted(key, value, wrong)));
        return problem.isPresent() ? Optional.empty() : text;
    }

    private Optional<String> integerAsText(String key, Object value) {
        Optional<BigInteger> number = wholeNumber(value);
        if (number.isPresent()) {
            return Optional.of(number.get().toString());
        }
        return Sizes.isSize(key) && value instanceof String text && !text.isEmpty()
                ? Optional.of(text)
                : mismatch(key, FlagKind.INT.expected(key), value);
    }

    private Optional<String> durationAsText(String key, Object value) {
        Optional<BigInteger> nanos = wholeNumber(value);
        if (nanos.isPresent()) {
            if (nanos.get().signum() != 0 && Flag.named(key).filter(Flag::isOwn).isPresent()) {
                return mismatch(key, "a duration with a unit, such as 30s, 1h30m or 7d", value);
            }
            return Optional.of(nanos.get() + "ns");
        }
        return value instanceof String text ? Optional.of(text) : mismatch(key, FlagKind.EXPECTED_DURATION, value);
    }

    private Optional<String> listAsText(String key, Object value) {
        if (!(value instanceof List<?> parts)) {
            return mismatch(key, "a list such as [a, b]", value);
        }
        for (Object part : parts) {
            // Flag syntax would drop or split such an item, and an empty list of allowed names allows every name.
            if (!isScalar(part)
                    || (!listed(key)
                            && (part.toString().isBlank() || part.toString().contains(",")))) {
                problems.add(key + ": each item must be a non-empty string without commas");
                return Optional.empty();
            }
        }
        return Optional.of(parts.stream().map(String::valueOf).collect(Collectors.joining(",")));
    }

    private Optional<String> mismatch(String key, String expected, Object value) {
        problems.add("%s: expected %s, found %s".formatted(key, expected, nameOf(value)));
        return Optional.empty();
    }

    /** Accepts 8.589934592e+09 too, which is how templates render large integers. */
    private static Optional<BigInteger> wholeNumber(Object value) {
        try {
            return isScalar(value)
                    ? YamlFile.asNumber(value.toString().strip()).map(BigDecimal::toBigIntegerExact)
                    : Optional.empty();
        } catch (ArithmeticException fraction) {
            return Optional.empty();
        }
    }

    private static String nameOf(Object value) {
        return switch (value) {
            case Map<?, ?> _ -> "a mapping";
            case List<?> _ -> "a list";
            case String text -> "the string '%s'".formatted(text);
            default -> value.toString();
        };
    }
}
