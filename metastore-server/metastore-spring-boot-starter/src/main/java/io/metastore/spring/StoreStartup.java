package io.metastore.spring;

import static io.metastore.spring.InvalidSettingsException.check;
import static java.util.Objects.requireNonNull;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactoryInitializer;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.InstantiationAwareBeanPostProcessor;
import org.springframework.util.ClassUtils;

/** The starter's steps in the refresh of a context with the auto-configuration, in their order. */
final class StoreStartup
        implements BeanFactoryPostProcessor,
                BeanFactoryInitializer<ConfigurableListableBeanFactory>,
                SmartInitializingSingleton {
    /** By name, because Spring Boot 4 has it in an optional module. */
    private static final String WEB_SERVER_FACTORY = "org.springframework.boot.web.server.WebServerFactory";

    private @Nullable Connection connection;

    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
        connection = Connection.in(beans);
        check(
                !connection.isOpen() || !Preview.beansDefineClient(beans),
                "the import has already connected without the application's MetaStore client, customizer or connection"
                        + " details; no annotation may need an imported property to define those beans");
        connection.rejectSettingsThatTheParentOverrides();
        PendingImport.afterConditions(beans);
        if (ClassUtils.isPresent(WEB_SERVER_FACTORY, beans.getBeanClassLoader())
                && !Preview.hasPropertyRegistrar(beans)) {
            importBeforeWebServer(beans);
        }
    }

    /** Spring creates a web server and its filters before it calls {@link #initialize}. */
    private static void importBeforeWebServer(ConfigurableListableBeanFactory beans) {
        Class<?> webServerFactory = ClassUtils.resolveClassName(WEB_SERVER_FACTORY, beans.getBeanClassLoader());
        beans.addBeanPostProcessor(new InstantiationAwareBeanPostProcessor() {
            @Override
            public @Nullable Object postProcessBeforeInstantiation(Class<?> type, String name) {
                if (webServerFactory.isAssignableFrom(type)) {
                    PendingImport.finish(beans);
                }
                return null;
            }
        });
    }

    /** Runs before the ordinary beans exist, and after a test has registered its dynamic properties. */
    @Override
    public void initialize(ConfigurableListableBeanFactory beans) {
        requireNonNull(connection).rejectChangedSettings();
        PendingImport.finish(beans);
    }

    /** A training run halts the JVM next, without destroying the beans. */
    @Override
    public void afterSingletonsInstantiated() {
        if (Connection.isTrainingRun()) {
            requireNonNull(connection).close();
        }
    }
}
