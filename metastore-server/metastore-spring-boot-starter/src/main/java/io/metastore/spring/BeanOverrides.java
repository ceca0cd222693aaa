package io.metastore.spring;

import static java.util.Objects.requireNonNull;

import java.util.Collection;
import java.util.stream.Stream;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.ResolvableType;

/**
 * Finds the beans that a test replaces after Spring has read the definitions. Spring has no API for them, so this reads its
 * fields.
 */
final class BeanOverrides {
    /** Applies {@code @MockitoBean}, {@code @MockitoSpyBean} and {@code @TestBean}. */
    private static final String OVERRIDES =
            "org.springframework.test.context.bean.override.internalBeanOverridePostProcessor";

    /** Applies the {@code @MockBean} of Spring Boot 3. */
    private static final String MOCKS = "org.springframework.boot.test.mock.mockito.MockitoPostProcessor";

    private BeanOverrides() {}

    static Stream<Class<?>> types(ConfigurableListableBeanFactory beans) {
        return Stream.concat(overrides(beans), mocks(beans));
    }

    private static Stream<Class<?>> overrides(ConfigurableListableBeanFactory beans) {
        Object processor = beans.getSingleton(OVERRIDES);
        return processor == null ? Stream.empty() : types(field(processor, "beanOverrideHandlers"), "beanType");
    }

    private static Stream<Class<?>> mocks(ConfigurableListableBeanFactory beans) {
        if (!beans.containsBeanDefinition(MOCKS)) {
            return Stream.empty();
        }
        return beans
                .getBeanDefinition(MOCKS)
                .getConstructorArgumentValues()
                .getIndexedArgumentValues()
                .values()
                .stream()
                .flatMap(definitions -> types(requireNonNull(definitions.getValue()), "typeToMock"));
    }

    /** Skips the elements without the field, which are Spring Boot's spies. */
    private static Stream<Class<?>> types(Object collection, String field) {
        return ((Collection<?>) collection)
                .stream()
                        .filter(element -> new DirectFieldAccessor(element).isReadableProperty(field))
                        .map(element -> ((ResolvableType) field(element, field)).toClass());
    }

    private static Object field(Object owner, String name) {
        return requireNonNull(new DirectFieldAccessor(owner).getPropertyValue(name));
    }
}
