package io.metastore.spring;

import static io.metastore.spring.InvalidSettingsException.check;

import java.util.List;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.BeanDefinitionRegistryPostProcessor;
import org.springframework.boot.context.config.ConfigData;
import org.springframework.boot.context.config.ConfigDataLoader;
import org.springframework.boot.context.config.ConfigDataLoaderContext;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.config.ConfigDataLocationResolver;
import org.springframework.boot.context.config.ConfigDataLocationResolverContext;
import org.springframework.boot.context.config.ConfigDataResource;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.aot.AbstractAotProcessor;
import org.springframework.core.SpringProperties;

/**
 * Handles {@code spring.config.import=metastore:prefix/}. While Spring reads its files, this only reserves the import's place
 * among the property sources, and {@link PendingImport} loads the keys during the context's refresh. Any earlier, profiles and
 * tests could still change the starter's properties, logging would be off, and a failed start would not close the member.
 */
final class ConfigImport
        implements ConfigDataLocationResolver<ConfigImport.Resource>,
                ConfigDataLoader<ConfigImport.Resource>,
                ApplicationContextInitializer<ConfigurableApplicationContext> {
    static final String SCHEME = "metastore:";

    @Override
    public boolean isResolvable(ConfigDataLocationResolverContext context, ConfigDataLocation location) {
        return location.hasPrefix(SCHEME);
    }

    @Override
    public List<Resource> resolve(ConfigDataLocationResolverContext context, ConfigDataLocation location) {
        String prefix = location.getNonPrefixedValue(SCHEME);
        check(prefix.endsWith("/"), "the imported prefix must end with a slash, as in metastore:config/");
        return List.of(new Resource(prefix, location.isOptional()));
    }

    @Override
    public ConfigData load(ConfigDataLoaderContext context, Resource resource) {
        return new ConfigData(List.of(new Reservation(resource)));
    }

    @Override
    public void initialize(ConfigurableApplicationContext context) {
        context.addBeanFactoryPostProcessor(new BeanDefinitionRegistryPostProcessor() {
            @Override
            public void postProcessBeanDefinitionRegistry(BeanDefinitionRegistry registry) {
                fillReservation(context);
            }
        });
    }

    private static void fillReservation(ConfigurableApplicationContext context) {
        List<Reservation> reservations = context.getEnvironment().getPropertySources().stream()
                .filter(Reservation.class::isInstance)
                .map(Reservation.class::cast)
                .toList();
        check(
                reservations.size() < 2,
                "import only one MetaStore prefix, because two could show half of a transaction");
        if (!reservations.isEmpty() && !SpringProperties.getFlag(AbstractAotProcessor.AOT_PROCESSING)) {
            PendingImport.begin(context, reservations.getFirst());
        }
    }

    static final class Resource extends ConfigDataResource {
        final String prefix;
        final boolean optional;

        Resource(String prefix, boolean optional) {
            this.prefix = prefix;
            this.optional = optional;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Resource resource && prefix.equals(resource.prefix);
        }

        @Override
        public int hashCode() {
            return prefix.hashCode();
        }

        @Override
        public String toString() {
            return SCHEME + prefix;
        }
    }
}
