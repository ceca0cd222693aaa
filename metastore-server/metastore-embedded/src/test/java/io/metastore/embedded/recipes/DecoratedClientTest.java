package io.metastore.embedded.recipes;

import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.AsyncMetaStoreClient;
import io.metastore.embedded.client.MetaStoreClient;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class DecoratedClientTest {
    @Test
    void recipesWorkThroughADecoratorThatDoesNotImplementUnwrap() throws Exception {
        try (MetaStore store = MetaStore.inMemory().start()) {
            MetaStoreClient target = store.client().withNamespace("app/");
            MetaStoreClient client = decorate(MetaStoreClient.class, decorate(MetaStoreClient.class, target));
            assertThat(client.unwrap()).isSameAs(target);

            Counter counter = Counter.on(client, "n");
            try (WorkQueue queue = WorkQueue.on(client, "q/");
                    Workers _ = queue.consume(1, job -> job.complete(counter::increment));
                    PeriodicTask _ = PeriodicTask.start(client, "task", Duration.ofDays(36_500), () -> queue.add(""))) {
                await(() -> store.client().get("app/n").isPresent());
            }

            assertThat(counter.increment()).isEqualTo(2);
            assertThatIllegalArgumentException().isThrownBy(() -> store.client().transact(counter::increment));
        }
    }

    @Test
    void recipesAcceptAMock() {
        MetaStoreClient lenient = proxy(MetaStoreClient.class, (_, method, _) -> switch (method.getName()) {
            case "count" -> 3L;
            default -> null;
        });
        MetaStoreClient strict = proxy(MetaStoreClient.class, (_, method, _) -> switch (method.getName()) {
            case "transact" -> 4L;
            default -> throw new UnsupportedOperationException(method.getName());
        });

        try (WorkQueue queue = WorkQueue.on(lenient, "q/")) {
            assertThat(queue.size()).isEqualTo(3);
        }
        assertThat(Counter.on(strict, "n").get()).isEqualTo(4);
    }

    /** Like a class that implements only the abstract methods, and also wraps the clients that they return. */
    private static <T> T decorate(Class<T> type, T target) {
        return proxy(type, (self, method, arguments) -> {
            if (method.isDefault()) {
                return InvocationHandler.invokeDefault(self, method, arguments);
            }
            try {
                return switch (method.invoke(target, arguments)) {
                    case null -> null;
                    case AsyncMetaStoreClient async -> decorate(AsyncMetaStoreClient.class, async);
                    case MetaStoreClient view
                    when !method.getName().equals("transact") -> decorate(MetaStoreClient.class, view);
                    case Object result -> result;
                };
            } catch (InvocationTargetException thrown) {
                throw thrown.getCause();
            }
        });
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
