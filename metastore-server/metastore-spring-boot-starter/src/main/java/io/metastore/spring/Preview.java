package io.metastore.spring;

import static java.util.Objects.requireNonNull;

import io.metastore.embedded.client.MetaStoreClient;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aot.AotDetector;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.ConfigurationClassPostProcessor;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * The bean definitions and the environment that a context would have without the imported keys. Conditions need the keys before
 * Spring reads the configuration classes, but only those classes say whether and how to open a store. So the preview reads
 * them into a scratch bean factory first. It creates none of the application's beans.
 *
 * @param wantsStore whether the auto-configuration applies
 * @param hasClient whether the context defines a client itself, in place of its parent's
 * @param needsBeans whether the client can exist only after other beans
 * @param environment includes the files of {@code @PropertySource}
 */
record Preview(boolean wantsStore, boolean hasClient, boolean needsBeans, ConfigurableEnvironment environment) {
    private static final Logger LOG = LoggerFactory.getLogger(Preview.class);

    private static final List<Class<?>> CLIENT_SETTINGS =
            List.of(RemoteBuilderCustomizer.class, MemberBuilderCustomizer.class, MetaStoreConnectionDetails.class);

    static Preview of(ConfigurableApplicationContext context) {
        if (AotDetector.useGeneratedArtifacts()) {
            return of(context.getBeanFactory(), context.getEnvironment()); // the build has read the classes
        }
        DefaultListableBeanFactory scratch = copy(context.getBeanFactory());
        ConfigurableEnvironment environment = Environments.copy(context.getEnvironment(), source -> false);
        ConfigurationClassPostProcessor reader = new ConfigurationClassPostProcessor();
        reader.setEnvironment(environment);
        reader.setResourceLoader(context);
        reader.setBeanClassLoader(requireNonNull(scratch.getBeanClassLoader()));
        try {
            reader.postProcessBeanDefinitionRegistry(scratch);
        } catch (RuntimeException unreadable) {
            // An annotation can have a placeholder for an imported key. Spring reports any other mistake in its own
            // pass.
            LOG.debug("the configuration classes need the imported keys", unreadable);
            return new Preview(true, false, testOverridesClient(scratch), environment);
        }
        return of(scratch, environment);
    }

    private static Preview of(ConfigurableListableBeanFactory beans, ConfigurableEnvironment environment) {
        boolean testChangesClient = testOverridesClient(beans) || hasPropertyRegistrar(beans);
        return new Preview(
                has(beans, MetaStoreAutoConfiguration.class),
                has(beans, MetaStoreClient.class),
                testChangesClient || beansDefineClient(beans),
                environment);
    }

    /** Whether the application has its own client, or beans that configure the starter's. */
    static boolean beansDefineClient(ConfigurableListableBeanFactory beans) {
        return !has(beans, MetaStoreAutoConfiguration.Client.class)
                || CLIENT_SETTINGS.stream().anyMatch(type -> has(beans, type));
    }

    private static boolean testOverridesClient(ConfigurableListableBeanFactory beans) {
        return BeanOverrides.types(beans)
                .anyMatch(type -> MetaStoreClient.class.isAssignableFrom(type)
                        || CLIENT_SETTINGS.stream().anyMatch(setting -> setting.isAssignableFrom(type)));
    }

    /** Whether a test has a {@code DynamicPropertyRegistrar}, which sets properties just before Spring creates the other beans. */
    static boolean hasPropertyRegistrar(ConfigurableListableBeanFactory beans) {
        try {
            return has(
                    beans,
                    Class.forName(
                            "org.springframework.test.context.DynamicPropertyRegistrar",
                            false,
                            beans.getBeanClassLoader()));
        } catch (ClassNotFoundException notATest) {
            return false;
        }
    }

    private static boolean has(ConfigurableListableBeanFactory beans, Class<?> type) {
        return beans.getBeanNamesForType(type, true, false).length > 0;
    }

    private static DefaultListableBeanFactory copy(ConfigurableListableBeanFactory beans) {
        DefaultListableBeanFactory copy = new DefaultListableBeanFactory(beans.getParentBeanFactory());
        copy.copyConfigurationFrom(beans);
        copy.setAllowBeanDefinitionOverriding(true);
        for (String name : beans.getBeanDefinitionNames()) {
            if (beans.getBeanDefinition(name) instanceof AbstractBeanDefinition definition) {
                copy.registerBeanDefinition(name, definition.cloneBeanDefinition());
            }
        }
        // The singletons include the scan filters of a test slice. The report must show only Spring's own pass.
        for (String name : beans.getSingletonNames()) {
            Object singleton = beans.getSingleton(name);
            if (singleton != null && !(singleton instanceof ConditionEvaluationReport)) {
                copy.registerSingleton(name, singleton);
            }
        }
        return copy;
    }
}
