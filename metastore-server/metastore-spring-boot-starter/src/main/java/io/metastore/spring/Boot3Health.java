package io.metastore.spring;

import org.springframework.boot.actuate.autoconfigure.health.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** The health indicator, in the types of Spring Boot 3. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass({HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class})
final class Boot3Health {
    @Bean
    @ConditionalOnEnabledHealthIndicator("metastore")
    @ConditionalOnMissingBean(name = "metastoreHealthIndicator")
    HealthIndicator metastoreHealthIndicator(StoreHealth store) {
        return () -> {
            StoreHealth.Report report = store.report();
            return Health.status(report.status()).withDetails(report.details()).build();
        };
    }
}
