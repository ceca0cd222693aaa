package io.metastore.embedded.recipes;

import static io.metastore.embedded.Checks.assertRejected;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.client.AsyncMetaStoreClient;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.testing.MetaStoreTest;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class RegistrationUpdateTest {
    private static final Duration TTL = Duration.ofHours(1);

    private final Semaphore startedWrites = new Semaphore(0);
    private final Semaphore allowedWrites = new Semaphore(0);

    @Test
    @MetaStoreTest
    void updateCompletesWithItsWriteAlthoughALaterOneWaits(MetaStoreClient client) throws Exception {
        Registration registration = Registration.start(gated(client), "me", "0", TTL);
        startedWrites.acquire();
        CompletableFuture<Void> superseded = registration.update("1");
        CompletableFuture<Void> written = registration.update("2");
        allowedWrites.release();
        startedWrites.acquire();
        CompletableFuture<Void> later = registration.update("3");
        assertThat(written).isNotDone();

        allowedWrites.release();

        superseded.get();
        written.get();
        startedWrites.acquire();
        assertThat(client.get("me").map(KeyValue::value)).contains("2");
        assertThat(later).isNotDone();
        allowedWrites.release();
        later.get();
        registration.close();
        assertRejected(Reason.CLOSED, registration.update("4")::get);
    }

    @Test
    @MetaStoreTest
    void dependentStagesRunOnTheClientsPool(MetaStoreClient client) throws Exception {
        try (Registration registration = Registration.start(client, "me", "0", TTL)) {
            Set<String> threads = new HashSet<>();
            for (int i = 0; i < 50; i++) {
                CompletableFuture<String> thread = new CompletableFuture<>();
                registration
                        .update("v" + i)
                        .thenRun(() -> thread.complete(Thread.currentThread().getName()));
                threads.add(thread.get());
            }
            threads.remove(Thread.currentThread().getName()); // the update had already completed
            assertThat(threads).containsExactly("metastore-client-callback");
        }
    }

    @Test
    void updatesOfAnOutageTakeBoundedMemoryAndCompleteOnlyWhenStored() {
        PendingUpdates updates = new PendingUpdates(Runnable::run);
        List<CompletableFuture<Void>> early =
                IntStream.range(0, 30_000).mapToObj(i -> updates.add()).toList();
        assertThat(early.stream().distinct().count()).isEqualTo(10_000);

        updates.onWriteStarted();
        CompletableFuture<Void> late = updates.add();
        updates.onWriteStored();
        assertThat(early.get(0)).isCompleted();
        assertThat(late).isNotDone();

        updates.onWriteStarted();
        updates.onWriteStored();
        assertThat(late).isCompleted();
        assertThat(early).allMatch(CompletableFuture::isDone);
    }

    /** Each asynchronous transaction of the returned client waits for a permit. */
    private MetaStoreClient gated(MetaStoreClient client) {
        AsyncMetaStoreClient async = proxy(AsyncMetaStoreClient.class, (self, method, arguments) -> {
            if (method.getName().equals("commit")) {
                startedWrites.release();
                allowedWrites.acquire();
            }
            return method.invoke(client.async(), arguments);
        });
        return proxy(MetaStoreClient.class, (self, method, arguments) -> switch (method.getName()) {
            case "async" -> async;
            case "unwrap" -> client;
            default -> self;
        });
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
