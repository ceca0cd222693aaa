package io.metastore.spring;

import io.metastore.embedded.client.ConnectionState;
import org.springframework.boot.actuate.autoconfigure.health.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** The health indicator, in the types of Spring Boot 3. It sends no request, so it responds at once in an outage. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass({HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class})
final class Boot3Health {
    @Bean
    @ConditionalOnEnabledHealthIndicator("metastore")
    @ConditionalOnMissingBean(name = "metastoreHealthIndicator")
    HealthIndicator metastoreHealthIndicator(Connection connection) {
        Connection.Open store = connection.open();
        return () -> {
            ConnectionState state = store.client().connectionState();
            return (state == ConnectionState.CONNECTED ? Health.up() : Health.down())
                    .withDetail("state", state)
                    .build();
        };
    }
}
