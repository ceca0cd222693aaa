package io.metastore.spring;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.metrics.MicrometerMetrics;
import io.metastore.embedded.recipes.Recipe;
import io.metastore.embedded.recipes.WorkQueue;
import io.metastore.embedded.recipes.Workers;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.LazyInitializationExcludeFilter;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.ConfigurableEnvironment;

/** Supplies a {@link MetaStoreClient} with its health and metrics, and the {@link MetaStore} of an embedded member. */
@AutoConfiguration(before = ApplicationAvailabilityAutoConfiguration.class)
@Import({Boot3Health.class, Boot4Health.class, CloudRefresh.class})
public final class MetaStoreAutoConfiguration {
    MetaStoreAutoConfiguration() {}

    @Bean
    static StoreStartup metaStoreStartup() {
        return new StoreStartup();
    }

    @Bean(WorkLifecycle.BEAN)
    static WorkLifecycle metaStoreWorkLifecycle(
            ConfigurableListableBeanFactory beans, ConfigurableEnvironment environment) {
        return new WorkLifecycle(beans, environment);
    }

    /** Usually no other bean asks for these, so lazy ones would never run. */
    @Bean
    static LazyInitializationExcludeFilter metaStoreEagerWork() {
        return LazyInitializationExcludeFilter.forBeanTypes(Workers.class, WorkQueue.class, Recipe.class);
    }

    /** Never lazy, because a rejected login must fail the start. */
    @Bean
    @Lazy(false)
    StoreHealth metaStoreHealth(
            ObjectProvider<MetaStoreClient> clients, Connection connection, ConfigurableEnvironment environment)
            throws InterruptedException {
        MetaStoreClient client = clients.getIfUnique();
        StoreHealth health = new StoreHealth(client == null || connection.isMock(client) ? null : client);
        health.start(Settings.timeout(environment));
        return health;
    }

    @Bean
    @ConditionalOnMissingBean(ApplicationAvailability.class)
    StoreAvailability applicationAvailability(
            StoreHealth health, Connection connection, ConfigurableEnvironment environment) {
        Connection.Open store = connection.opened();
        return new StoreAvailability(
                Settings.affectsReadiness(environment) ? health::isReady : () -> true,
                store == null ? null : store.member());
    }

    /** Only the client bean opens the connection, so a test that replaces it opens none. Spring treats null as a missing bean. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnMissingBean(MetaStoreClient.class)
    static final class Client {
        /** Never lazy, because the peers need this member's vote even if no bean uses it. */
        @Bean(destroyMethod = "")
        @Lazy(false)
        MetaStoreClient metaStoreClient(Connection connection) {
            return connection.open().client();
        }

        @Bean(destroyMethod = "")
        @DependsOn("metaStoreClient")
        @Nullable
        MetaStore metaStoreMember(Connection connection) {
            Connection.Open store = connection.opened();
            return store == null ? null : store.member();
        }

        /** For Actuator's {@code configprops}. Spring's own binding would accept unknown names, and quote a bad password. */
        @Bean
        @DependsOn("metaStoreClient")
        @Nullable
        MetaStoreProperties metaStoreProperties(Connection connection) {
            Connection.Open store = connection.opened();
            return store == null ? null : store.properties();
        }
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
