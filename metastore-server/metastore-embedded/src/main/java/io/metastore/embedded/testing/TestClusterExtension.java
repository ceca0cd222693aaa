package io.metastore.embedded.testing;

import static java.util.Objects.requireNonNull;

import io.metastore.embedded.client.MetaStoreClient;
import java.net.URI;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.platform.commons.support.AnnotationSupport;

/** Implements {@link MetaStoreTest}. Each cluster lives in the store of the class or method that owns it. */
final class TestClusterExtension implements BeforeEachCallback, ParameterResolver {
    private static final ExtensionContext.Namespace NAMESPACE =
            ExtensionContext.Namespace.create(TestClusterExtension.class);
    private static final Map<Class<?>, Function<TestCluster, Object>> PARAMETERS = Map.of(
            TestCluster.class,
            cluster -> cluster,
            MetaStoreClient.class,
            TestCluster::client,
            URI.class,
            cluster -> cluster.clientEndpoints().getFirst());

    /** From JUnit 5.12 on, this gives a constructor the same cluster as its concurrent test. */
    @Override
    public ExtensionContextScope getTestInstantiationExtensionContextScope(ExtensionContext root) {
        return ExtensionContextScope.TEST_METHOD;
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        cluster(context);
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return PARAMETERS.containsKey(parameter.getParameter().getType())
                && !OtherResolvers.supply(parameter.getParameter(), context);
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return requireNonNull(PARAMETERS.get(parameter.getParameter().getType()))
                .apply(cluster(context));
    }

    private static TestCluster cluster(ExtensionContext context) {
        MetaStoreTest settings = settings(context);
        ExtensionContext owner = context;
        while (annotation(owner).isEmpty()
                && !(settings.isolate() && owner.getExecutionMode() == ExecutionMode.CONCURRENT)) {
            owner = owner.getParent().orElseThrow();
        }
        // The key is unique because a store also returns the values of its parents.
        Owned owned = owner.getStore(NAMESPACE)
                .getOrComputeIfAbsent(
                        owner.getUniqueId(), id -> new Owned(start(settings), context.getUniqueId()), Owned.class);
        if (settings.isolate() && context.getTestMethod().isPresent()) {
            owned.wipeOnceFor(context.getUniqueId());
        }
        return owned.cluster;
    }

    private static MetaStoreTest settings(ExtensionContext context) {
        return annotation(context).orElseGet(() -> settings(context.getParent().orElseThrow()));
    }

    private static Optional<MetaStoreTest> annotation(ExtensionContext context) {
        return context.getElement().flatMap(element -> AnnotationSupport.findAnnotation(element, MetaStoreTest.class));
    }

    private static TestCluster start(MetaStoreTest settings) {
        return TestCluster.builder()
                .members(settings.members())
                .tls(settings.tls())
                .mutualTls(settings.mutualTls())
                .auth(settings.auth())
                .onDisk(settings.onDisk())
                .flags(settings.flags())
                .start();
    }

    @SuppressWarnings({"deprecation", "try"}) // JUnit before 5.13 closes only a CloseableResource
    private static final class Owned implements AutoCloseable, ExtensionContext.Store.CloseableResource {
        private final TestCluster cluster;
        private String lastUser;

        Owned(TestCluster cluster, String firstUser) {
            this.cluster = cluster;
            this.lastUser = firstUser;
        }

        synchronized void wipeOnceFor(String test) {
            if (!test.equals(lastUser)) {
                lastUser = test;
                cluster.wipe();
            }
        }

        @Override
        public void close() {
            cluster.close();
        }
    }
}
