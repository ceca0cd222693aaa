package io.metastore.spring;

import java.util.function.Predicate;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;

/** Copies environments. */
final class Environments {
    private Environments() {}

    /** Returns an environment with the same profiles and property sources, except the omitted ones. */
    static ConfigurableEnvironment copy(ConfigurableEnvironment original, Predicate<PropertySource<?>> omitted) {
        MutablePropertySources sources = new MutablePropertySources();
        original.getPropertySources().stream()
                .filter(omitted.or(ConfigurationPropertySources::isAttachedConfigurationPropertySource)
                        .negate())
                .forEach(sources::addLast);
        ConfigurableEnvironment copy = new AbstractEnvironment(sources) {};
        copy.setActiveProfiles(original.getActiveProfiles());
        copy.setDefaultProfiles(original.getDefaultProfiles());
        ConfigurationPropertySources.attach(copy);
        return copy;
    }
}
