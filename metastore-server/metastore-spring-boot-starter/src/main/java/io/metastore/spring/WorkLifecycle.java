package io.metastore.spring;

import io.metastore.embedded.internal.work.WorkGroup;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.env.Environment;

/**
 * Starts a context's workers, periodic tasks, latches and registrations after its other beans, and stops them first. They are those that use
 * the starter's client, and those that the refreshing thread creates with any client. A stop is not final, because Spring pauses test contexts.
 *
 * <p>It is a {@link BeanPostProcessor} only because Spring creates those before all ordinary beans, on the refreshing thread.
 */
final class WorkLifecycle implements SmartLifecycle, BeanPostProcessor, SmartInitializingSingleton, DisposableBean {
    static final String BEAN = "metaStoreWorkLifecycle";

    private static final String TIMEOUT = "spring.lifecycle.timeout-per-shutdown-phase";
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

    private final ConfigurableListableBeanFactory beans;
    private final Environment environment;
    private final WorkGroup work;

    /** The group of a context whose refresh has begun this one's. */
    private final @Nullable WorkGroup outer = WorkGroup.ofThread();

    private volatile Duration timeout = DEFAULT_TIMEOUT;

    WorkLifecycle(ConfigurableListableBeanFactory beans, Environment environment) {
        this.beans = beans;
        this.environment = environment;
        this.work = Connection.in(beans).work;
        WorkGroup.setForThread(work);
    }

    /** This bean has the last phase, but so does every other by default. Within a phase, only a dependency sets the order. */
    @Override
    public void afterSingletonsInstantiated() {
        if (Connection.isTrainingRun()) {
            return; // the store is closed by now, so no lazy bean may be created
        }
        timeout = Binder.get(environment).bind(TIMEOUT, Duration.class).orElseGet(() -> DEFAULT_TIMEOUT);
        beans.getBeansOfType(SmartLifecycle.class, false, false).forEach((name, other) -> {
            if (!name.equals(BEAN) && other.getPhase() == getPhase()) {
                beans.registerDependentBean(name, BEAN);
            }
        });
    }

    @Override
    public void start() {
        leaveThread();
        if (!Connection.isTrainingRun()) {
            work.start();
        }
    }

    /** Blocks, because Spring stops the next bean of the phase without waiting for a callback. */
    @Override
    public void stop() {
        work.stop(timeout);
    }

    @Override
    public boolean isRunning() {
        return work.isRunning();
    }

    /** A refresh that fails destroys the beans on its own thread. */
    @Override
    public void destroy() {
        leaveThread();
    }

    private void leaveThread() {
        if (work.equals(WorkGroup.ofThread())) {
            WorkGroup.setForThread(outer);
        }
    }
}
