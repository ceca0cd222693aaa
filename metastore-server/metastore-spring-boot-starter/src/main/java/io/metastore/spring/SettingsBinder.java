package io.metastore.spring;

import io.metastore.embedded.internal.setup.Flags;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.UnboundConfigurationPropertiesException;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.ConfigurationPropertyState;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.Environment;

/** Binds {@link MetaStoreProperties} once, in Spring's order of precedence. It rejects unknown names, and an empty value unsets. */
final class SettingsBinder extends NoUnboundElementsBindHandler {
    private static final ConfigurationPropertyName FLAGS = name("flags");
    private static final ConfigurationPropertyName TEMPORARY = name("temporary");

    /** A sole member without a directory ignores these, if {@code temporary=true} comes from a source that overrides theirs. */
    private static final List<ConfigurationPropertyName> CLUSTER_PROPERTIES = Stream.of(
                    "name",
                    "members",
                    "engine",
                    "peer-secret",
                    "peer-tls.certificate",
                    "peer-tls.key",
                    "peer-tls.trusted-ca")
            .map(SettingsBinder::name)
            .toList();

    private final List<ConfigurationPropertySource> sources;
    private final UnaryOperator<String> placeholders;
    private final Binder binder;

    SettingsBinder(Environment environment, UnaryOperator<String> placeholders) {
        // The filter exempts system properties and variables, such as the METASTORE_PORT that Kubernetes sets.
        super(BindHandler.DEFAULT, new UnboundElementsSourceFilter());
        this.sources = StreamSupport.stream(
                        ConfigurationPropertySources.get(environment).spliterator(), false)
                .toList();
        this.placeholders = placeholders;
        this.binder = new Binder(sources, this::resolve);
    }

    MetaStoreProperties bind() {
        try {
            return binder.bindOrCreate("metastore", Bindable.of(MetaStoreProperties.class), this);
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
                    + (name.matches(".*(password|secret)")
                            ? "it has a placeholder without a value"
                            : cause.getMessage()));
        }
    }

    @Override
    public <T> @Nullable Bindable<T> onStart(ConfigurationPropertyName name, Bindable<T> target, BindContext context) {
        // Spring binds a list itself, because its elements can come from a higher source than the empty value.
        boolean isList = List.class.equals(target.getType().resolve());
        if (isOverriddenByTemporary(name) || (!isList && context.getDepth() > 0 && isEmpty(name))) {
            super.onSuccess(name, target, context, ""); // marks the name as known
            return null;
        }
        return super.onStart(name, target, context);
    }

    @Override
    public Object onSuccess(ConfigurationPropertyName name, Bindable<?> target, BindContext context, Object result) {
        Object bound = name.equals(FLAGS) && result instanceof Map<?, ?> flags ? byFlagName(flags) : result;
        return super.onSuccess(name, target, context, bound);
    }

    /** Each spelling of a flag is a key of its own, such as max.txn.ops for a variable. The map is in the order of precedence. */
    private Map<String, String> byFlagName(Map<?, ?> spellings) {
        Map<String, String> flags = new LinkedHashMap<>();
        spellings.forEach((spelling, value) -> {
            String flag = Flags.names().stream()
                    .filter(known -> letters(known).equalsIgnoreCase(letters(spelling.toString())))
                    .findFirst()
                    .orElse(spelling.toString());
            if (!isEmpty(ConfigurationPropertyName.adapt(FLAGS + "." + flag, '.'))) {
                flags.putIfAbsent(flag, value.toString());
            }
        });
        return flags;
    }

    private static String letters(String flag) {
        return flag.replaceAll("[-._]", "");
    }

    private boolean isEmpty(ConfigurationPropertyName name) {
        return sources.stream()
                .map(source -> source.getConfigurationProperty(name))
                .filter(Objects::nonNull)
                .findFirst()
                .filter(property -> resolve(property.getValue()) instanceof CharSequence text && text.isEmpty())
                .isPresent();
    }

    /** The file of a config tree is another CharSequence, in which Spring resolves no placeholders either. */
    private Object resolve(Object value) {
        return value instanceof String text ? placeholders.apply(text) : value;
    }

    private boolean isOverriddenByTemporary(ConfigurationPropertyName name) {
        if (!CLUSTER_PROPERTIES.contains(name)) {
            return false;
        }
        for (ConfigurationPropertySource source : sources) {
            if (source.getConfigurationProperty(name) != null
                    || source.containsDescendantOf(name) == ConfigurationPropertyState.PRESENT) {
                return false;
            }
            if (source.getConfigurationProperty(TEMPORARY) != null) {
                return new Binder(sources, value -> placeholders.apply(value.toString()))
                        .bind(TEMPORARY.toString(), Boolean.class)
                        .orElse(false);
            }
        }
        return false;
    }

    private static ConfigurationPropertyName name(String property) {
        return ConfigurationPropertyName.of("metastore." + property);
    }
}
