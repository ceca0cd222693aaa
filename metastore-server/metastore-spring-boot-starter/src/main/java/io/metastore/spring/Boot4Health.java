package io.metastore.spring;

import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** The health indicator, in the types of Spring Boot 4. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass({HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class})
final class Boot4Health {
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
