package io.metastore.spring;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.metrics.MicrometerMetrics;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;

/** Supplies a {@link MetaStoreClient} with its health and metrics, and the {@link MetaStore} of an embedded member. */
@AutoConfiguration(before = ApplicationAvailabilityAutoConfiguration.class)
@Import({Boot3Health.class, Boot4Health.class})
public final class MetaStoreAutoConfiguration {
    MetaStoreAutoConfiguration() {}

    @Bean
    static BeanFactoryPostProcessor metaStoreConnectionRegistrar() {
        return Connection::in;
    }

    /** Never lazy, because the peers need this member's vote even if no bean uses it. */
    @Bean(destroyMethod = "")
    @Lazy(false)
    MetaStoreClient metaStoreClient(Connection connection) {
        return connection.open().client();
    }

    /** Spring treats the null of a remote cluster as a missing bean. */
    @Bean(destroyMethod = "")
    @Nullable
    MetaStore metaStoreMember(Connection connection) {
        return connection.open().member();
    }

    @Bean
    @ConditionalOnMissingBean(ApplicationAvailability.class)
    StoreAvailability applicationAvailability(Connection connection) {
        return new StoreAvailability(connection.open());
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MeterBinder.class)
    static final class Metrics {
        @Bean
        MeterBinder metaStoreMetrics(Connection connection) {
            return registry -> connection.metrics.publishTo(MicrometerMetrics.of(registry));
        }
    }
}
