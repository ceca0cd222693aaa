package io.metastore.embedded.testing;

import java.lang.annotation.Annotation;
import java.lang.reflect.Parameter;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Recognizes the parameters of a JUnit test that another resolver supplies. JUnit fails a test if two resolvers support the same
 * parameter, and offers no way to ask the others.
 *
 * <p>It uses reflection, because junit-jupiter-params is optional and its API differs between versions.
 */
final class OtherResolvers {
    private static final String PARAMS = "org.junit.jupiter.params.";

    private OtherResolvers() {}

    /**
     * Whether the parameter has an annotation such as {@code @Autowired} or {@code @Mock}, or takes an argument of a parameterized
     * test or class.
     */
    static boolean supply(Parameter parameter, ExtensionContext context) {
        if (!Stream.of(parameter.getAnnotations()).allMatch(OtherResolvers::isAboutNullness)) {
            return true;
        }
        // JUnit 5.13 added the second type, and later versions moved it.
        Optional<Class<?>> info =
                load(parameter, PARAMS + "ParameterInfo").or(() -> load(parameter, PARAMS + "support.ParameterInfo"));
        if (info.isEmpty()) {
            return isFirstOfParameterizedTest(parameter);
        }
        try {
            for (Optional<ExtensionContext> next = Optional.of(context);
                    next.isPresent();
                    next = next.flatMap(ExtensionContext::getParent)) {
                if (takesArgument(parameter, info.get(), next.get())) {
                    return true;
                }
            }
            return false;
        } catch (ReflectiveOperationException unknownVersion) {
            return isFirstOfParameterizedTest(parameter);
        }
    }

    private static boolean isAboutNullness(Annotation annotation) {
        return annotation.annotationType().getSimpleName().matches("(?i)nullable|no[nt]null");
    }

    private static boolean takesArgument(Parameter parameter, Class<?> infoType, Object context)
            throws ReflectiveOperationException {
        ClassLoader loader = infoType.getClassLoader();
        Object info = infoType.getMethod("get", ExtensionContext.class).invoke(null, context);
        if (info == null) {
            return false;
        }
        Object arguments = infoType.getMethod("getArguments").invoke(info);
        Object declarations = infoType.getMethod("getDeclarations").invoke(info);
        int count = (int) call(loader, "aggregator.ArgumentsAccessor", "size", arguments);
        for (Object declaration : (List<?>) call(loader, "support.ParameterDeclarations", "getAll", declarations)) {
            if (parameter.equals(call(loader, "support.ParameterDeclaration", "getAnnotatedElement", declaration))) {
                return (int) call(loader, "support.ParameterDeclaration", "getParameterIndex", declaration) < count;
            }
        }
        return false;
    }

    /** Without the number of arguments, only the first parameter is certain to take one. */
    private static boolean isFirstOfParameterizedTest(Parameter parameter) {
        return parameter.equals(parameter.getDeclaringExecutable().getParameters()[0])
                && Stream.of(parameter.getDeclaringExecutable().getAnnotations())
                        .anyMatch(annotation ->
                                annotation.annotationType().getName().equals(PARAMS + "ParameterizedTest"));
    }

    private static Object call(ClassLoader loader, String type, String method, Object target)
            throws ReflectiveOperationException {
        return Class.forName(PARAMS + type, false, loader).getMethod(method).invoke(target);
    }

    private static Optional<Class<?>> load(Parameter parameter, String name) {
        ClassLoader loader =
                parameter.getDeclaringExecutable().getDeclaringClass().getClassLoader();
        try {
            return Optional.of(Class.forName(name, false, loader));
        } catch (ClassNotFoundException absent) {
            return Optional.empty();
        }
    }
}
