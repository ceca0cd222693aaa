package io.metastore.spring;

import static io.metastore.spring.InvalidSettingsException.check;

import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.UnboundConfigurationPropertiesException;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.Environment;

/** Reads the properties, and rejects those that would have no effect or contradict each other. */
final class Settings {
    private Settings() {}

    static MetaStoreProperties read(Environment environment) {
        MetaStoreProperties properties = bind(environment);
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
        check(properties.timeout().toMillis() > 0, "metastore.timeout must be positive");
        check(properties.lockTtl().toSeconds() > 0, "metastore.lock-ttl must be at least 1s");
        if (properties.endpoints().isEmpty()) {
            check(properties.tlsServerName() == null, "metastore.tls-server-name needs metastore.endpoints");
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
                        "name", properties.name() != null,
                        "members", !properties.members().isEmpty(),
                        "engine", properties.engine() != null,
                        "client-url", properties.clientUrl() != null,
                        "memory-budget", properties.memoryBudget() != null,
                        "restore-from", properties.restoreFrom() != null,
                        "flags", !properties.flags().isEmpty(),
                        "peer-tls", isSet(properties.peerTls()))
                .forEach((name, isSet) -> {
                    if (isSet) {
                        names.add("metastore." + name);
                    }
                });
        check(
                names.isEmpty(),
                "metastore.endpoints selects a remote cluster, but these properties configure a member: " + names);
    }

    private static MetaStoreProperties bind(Environment environment) {
        // Spring's own resolver would keep a placeholder that has no value, and name a directory ${DATA}.
        Binder binder = new Binder(
                ConfigurationPropertySources.get(environment),
                value -> value instanceof String text ? environment.resolveRequiredPlaceholders(text) : value);
        // The filter exempts system properties and variables, such as the METASTORE_PORT that Kubernetes sets.
        BindHandler strict = new NoUnboundElementsBindHandler(new EmptyIsUnset(), new UnboundElementsSourceFilter());
        try {
            return binder.bindOrCreate("metastore", Bindable.of(MetaStoreProperties.class), strict);
        } catch (BindException invalid) {
            Throwable cause = NestedExceptionUtils.getMostSpecificCause(invalid);
            if (cause instanceof UnboundConfigurationPropertiesException unknown) {
                throw new InvalidSettingsException("unknown properties: "
                        + unknown.getUnboundProperties().stream()
                                .map(property -> property.getName().toString())
                                .toList());
            }
            String name = invalid.getName().toString();
            throw new InvalidSettingsException(name + " is invalid: "
                    + (name.endsWith("password") ? "it has a placeholder without a value" : cause.getMessage()));
        }
    }

    /** Lets a profile or a variable unset a property. */
    private static final class EmptyIsUnset implements BindHandler {
        @Override
        public @Nullable Object onSuccess(
                ConfigurationPropertyName name, Bindable<?> target, BindContext context, Object result) {
            return "".equals(result) ? null : result;
        }
    }
}
