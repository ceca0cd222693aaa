package io.metastore.spring;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;

/** Makes Spring Cloud rebind its beans after a change, before the application's listeners run. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(EnvironmentChangeEvent.class)
final class CloudRefresh implements ApplicationListener<ConfigChangedEvent>, Ordered {
    private static final Logger LOG = LoggerFactory.getLogger(CloudRefresh.class);

    private final ApplicationContext context;

    CloudRefresh(ApplicationContext context) {
        this.context = context;
    }

    /** These are the steps of Spring Cloud's ContextRefresher, except that it would also read all files again. */
    @Override
    public void onApplicationEvent(ConfigChangedEvent change) {
        try {
            context.publishEvent(new EnvironmentChangeEvent(context, change.changed()));
        } catch (BeanCreationException invalid) {
            // Not the exception, because its causes quote the value.
            LOG.error("cannot rebind bean={} changed={}", invalid.getBeanName(), change.changed());
        }
        context.getBeanProvider(RefreshScope.class).ifAvailable(RefreshScope::refreshAll);
    }

    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }
}
