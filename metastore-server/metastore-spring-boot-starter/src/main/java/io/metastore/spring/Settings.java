package io.metastore.spring;

import static io.metastore.spring.InvalidSettingsException.check;

import java.io.FileNotFoundException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.BindResult;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.env.RandomValuePropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.ResourceUtils;

/** Reads the properties, and rejects those that would have no effect or contradict each other. */
final class Settings {
    /** The value of each text with placeholders, so that a {@code ${random.uuid}} does not count as a change. */
    private final Map<List<String>, String> resolved = new HashMap<>();

    private @Nullable MetaStoreProperties inUse;

    static MetaStoreProperties defaults() {
        return new Binder().bindOrCreate("metastore", MetaStoreProperties.class);
    }

    /** Ignores mistakes in other properties, as do the next two, because the application may have its own client. */
    static Duration timeout(ConfigurableEnvironment environment) {
        return one(environment, "timeout", Duration.class).orElse(defaults().timeout());
    }

    static boolean affectsReadiness(ConfigurableEnvironment environment) {
        return one(environment, "affects-readiness", Boolean.class).orElse(true);
    }

    static boolean hasSslBundle(ConfigurableEnvironment environment) {
        return !one(environment, "ssl-bundle", String.class).orElse("").isEmpty();
    }

    private static <T> Optional<T> one(ConfigurableEnvironment environment, String property, Class<T> type) {
        BindResult<T> result = Binder.get(withoutImport(environment)).bind("metastore." + property, type);
        return result.isBound() ? Optional.of(result.get()) : Optional.empty();
    }

    /** Resolves a path, or a location with {@code classpath:} or {@code file:}. */
    static Path file(String location) {
        if (!location.matches("(classpath|file):.*")) {
            return Path.of(location);
        }
        try {
            return ResourceUtils.getFile(location).toPath();
        } catch (FileNotFoundException missing) {
            throw new InvalidSettingsException(
                    location + " is missing or inside a jar, from which only metastore.ssl-bundle can read");
        }
    }

    /** Returns the properties that differ from those of the last read. */
    List<String> changedIn(ConfigurableEnvironment environment) {
        MetaStoreProperties now = bind(environment);
        return Stream.of(MetaStoreProperties.class.getRecordComponents())
                .filter(property -> !Objects.equals(
                        ReflectionUtils.invokeMethod(property.getAccessor(), inUse),
                        ReflectionUtils.invokeMethod(property.getAccessor(), now)))
                .map(property -> "metastore." + DataObjectPropertyName.toDashedForm(property.getName()))
                .toList();
    }

    /** Checks only the properties that also apply with a {@link MetaStoreConnectionDetails} bean. */
    MetaStoreProperties readClientProperties(ConfigurableEnvironment environment) {
        MetaStoreProperties properties = bind(environment);
        check(properties.timeout().toMillis() > 0, "metastore.timeout must be positive");
        check(properties.lockTtl().toSeconds() > 0, "metastore.lock-ttl must be at least 1s");
        inUse = properties;
        return properties;
    }

    MetaStoreProperties read(ConfigurableEnvironment environment) {
        MetaStoreProperties properties = readClientProperties(environment);
        // No default: instances that each started a store of their own would all hold the same lock.
        check(
                Stream.of(!properties.endpoints().isEmpty(), properties.dataDir() != null, properties.temporary())
                                .filter(isSet -> isSet)
                                .count()
                        == 1,
                "set exactly one of metastore.endpoints (a remote cluster), metastore.data-dir (an embedded member)"
                        + " and metastore.temporary=true (a sole member that loses its data, for tests)");
        together("username", properties.username(), "password", properties.password());
        together(
                "tls.certificate",
                properties.tls().certificate(),
                "tls.key",
                properties.tls().key());
        check(
                properties.sslBundle() == null || !isSet(properties.tls()),
                "set either metastore.ssl-bundle or metastore.tls");
        if (properties.endpoints().isEmpty()) {
            check(properties.tlsServerName() == null, "metastore.tls-server-name needs metastore.endpoints");
            check(
                    properties.sslBundle() == null,
                    "metastore.ssl-bundle needs metastore.endpoints; a member reads the PEM files of metastore.tls");
        } else {
            rejectMemberProperties(properties);
        }
        return properties;
    }

    static void together(String first, @Nullable Object firstValue, String second, @Nullable Object secondValue) {
        check(
                (firstValue == null) == (secondValue == null),
                "set metastore." + first + " and metastore." + second + " together");
    }

    static boolean isSet(MetaStoreProperties.Tls tls) {
        return tls.certificate() != null || tls.key() != null || tls.trustedCa() != null;
    }

    private static void rejectMemberProperties(MetaStoreProperties properties) {
        Set<String> names = new TreeSet<>();
        Map.of(
                        "name",
                        properties.name() != null,
                        "members",
                        !properties.members().isEmpty(),
                        "engine",
                        properties.engine() != null,
                        "client-url",
                        properties.clientUrl() != null,
                        "memory-budget",
                        properties.memoryBudget() != null,
                        "restore-from",
                        properties.restoreFrom() != null,
                        "flags",
                        !properties.flags().isEmpty(),
                        "peer-secret",
                        properties.peerSecret() != null,
                        "peer-tls",
                        isSet(properties.peerTls()))
                .forEach((name, isSet) -> {
                    if (isSet) {
                        names.add("metastore." + name);
                    }
                });
        check(
                names.isEmpty(),
                "metastore.endpoints selects a remote cluster, but these properties configure a member: " + names);
    }

    private MetaStoreProperties bind(ConfigurableEnvironment environment) {
        ConfigurableEnvironment own = withoutImport(environment);
        ConfigurableEnvironment stable = Environments.copy(
                own, source -> source.getName().equals(RandomValuePropertySource.RANDOM_PROPERTY_SOURCE_NAME));
        // Spring's own resolver would keep a placeholder that has no value, and name a directory ${DATA}.
        return new SettingsBinder(
                        own,
                        text -> resolved.computeIfAbsent(
                                List.of(text, stable.resolvePlaceholders(text)),
                                key -> own.resolveRequiredPlaceholders(text)))
                .bind();
    }

    /** A writer of the imported prefix must not redirect the client. */
    private static ConfigurableEnvironment withoutImport(ConfigurableEnvironment environment) {
        return Environments.copy(environment, Reservation::isImport);
    }
}
