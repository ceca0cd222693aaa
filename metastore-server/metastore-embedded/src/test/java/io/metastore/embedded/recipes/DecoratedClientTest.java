package io.metastore.embedded.recipes;

import static io.metastore.embedded.Checks.assertRejected;
import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.AsyncMetaStoreClient;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.Query;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class DecoratedClientTest {
    @Test
    void recipesWorkThroughNestedDecorators() throws Exception {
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
    void periodicTaskRunsInAFullStoreThroughADecoratorOfANamespace(@TempDir Path directory) throws Exception {
        try (MetaStore store = MetaStore.onDisk(directory)
                .retainAllHistory()
                .flags("--quota-backend-bytes=1000000")
                .start()) {
            MetaStoreClient root = store.client();
            MetaStoreClient client = decorate(MetaStoreClient.class, root).withNamespace("app/");
            byte[] value = new byte[64 << 10];
            assertRejected(
                    Reason.NO_SPACE, () -> IntStream.range(0, 100).forEach(i -> client.put("session/" + i, value)));
            assertRejected(Reason.NO_SPACE, () -> client.lock("ordinary"));
            AtomicLong lockKeys = new AtomicLong();

            try (PeriodicTask _ = PeriodicTask.start(client, "cleanup", Duration.ofDays(36_500), () -> {
                lockKeys.set(root.count(Query.prefix("app/cleanup/")));
                client.deletePrefix("session/");
            })) {
                await(() -> root.get("app/cleanup").isPresent());
            }

            assertThat(lockKeys).hasValue(1);
            assertThat(root.count(Query.prefix("app/session/"))).isZero();
            assertThat(root.admin().alarms()).isNotEmpty();
        }
    }

    @Test
    void queuesOfTwoDecoratedNamespacesStayApart() throws Exception {
        try (MetaStore store = MetaStore.inMemory().start()) {
            MetaStoreClient root = decorate(MetaStoreClient.class, store.client());
            try (WorkQueue first = WorkQueue.on(root.withNamespace("a/"), "q/");
                    WorkQueue second = WorkQueue.on(root.withNamespace("b/"), "q/")) {
                first.add("for a");
                String id = second.add("for b");

                try (Claim job = second.take()) {
                    assertThat(job.value()).isEqualTo("for b");
                    assertThat(root.get("b/q/claims/" + id)).isPresent();
                    assertThat(job.complete()).isTrue();
                }
                assertThat(first.size()).isOne();
            }
        }
    }

    @Test
    void decoratorThatDoesNotOverrideUnwrapIsRefused() {
        try (MetaStore store = MetaStore.inMemory().start()) {
            MetaStoreClient client = proxy(
                    MetaStoreClient.class,
                    (self, method, arguments) -> method.isDefault()
                            ? InvocationHandler.invokeDefault(self, method, arguments)
                            : method.invoke(store.client(), arguments));

            assertThatIllegalArgumentException()
                    .isThrownBy(() -> WorkQueue.on(client, "q/"))
                    .withMessageContainingAll(client.getClass().getName(), "delegate.unwrap()");
        }
    }

    @Test
    void decoratorThatFailsIsNotTakenForAMock() {
        MetaStoreClient broken = proxy(MetaStoreClient.class, (_, _, _) -> {
            throw new IllegalStateException("the circuit is open");
        });

        assertThatIllegalStateException().isThrownBy(() -> Counter.on(broken, "n"));
    }

    @Test
    void recipeUnwrapsOnceAndStartsNoTransactionOfItsOwn() {
        try (MetaStore store = MetaStore.inMemory().start()) {
            List<String> calls = new CopyOnWriteArrayList<>();
            MetaStoreClient client = proxy(MetaStoreClient.class, (_, method, arguments) -> {
                calls.add(method.getName());
                return method.invoke(store.client(), arguments);
            });
            Counter counter = Counter.on(client, "n");
            try (WorkQueue queue = WorkQueue.on(client, "q/")) {
                client.transact(tx -> queue.add(tx, "" + counter.increment(tx), ""));
            }

            assertThat(calls).containsExactly("unwrap", "unwrap", "transact");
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

    /** Like a class that implements {@code unwrap} and the abstract methods, and also wraps the clients that those return. */
    private static <T> T decorate(Class<T> type, T target) {
        return proxy(type, (self, method, arguments) -> {
            if (method.getName().equals("unwrap")) {
                return method.invoke(target);
            }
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
