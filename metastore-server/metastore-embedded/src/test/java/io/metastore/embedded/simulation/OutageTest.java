package io.metastore.embedded.simulation;

import static io.metastore.embedded.Checks.assertRejected;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.api.EtcdError;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.recipes.Counter;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class OutageTest {
    private final SimulatedStore store = new SimulatedStore();
    private final ClientRuntime runtime = new ClientRuntime();

    @AfterEach
    void close() {
        runtime.close();
        store.close();
    }

    @Test
    void timeoutIncludesTheFirstRequestThatFails() {
        Duration timeout = Duration.ofMillis(200);
        FaultyNetwork network = new FaultyNetwork(
                new Random(),
                0,
                (method, request) -> {
                    Uninterruptibles.sleepUninterruptibly(timeout);
                    throw EtcdError.TIMEOUT.status().asRuntimeException();
                },
                () -> {});
        network.heal();
        AtomicInteger runs = new AtomicInteger();

        assertRejected(
                Reason.UNAVAILABLE,
                () -> network.connect(runtime, null)
                        .withTimeout(timeout)
                        .transact(tx -> tx.get("k" + runs.incrementAndGet())));

        assertThat(runs).hasValue(1);
    }

    @Test
    void commitThatWasNeverSentIsRejectedWithoutAFence() {
        FaultyNetwork network =
                new FaultyNetwork(new Random(), 0, (method, request) -> store.handle(request), () -> {});
        network.heal();
        MetaStoreClient client = network.connect(runtime, null);
        Counter counter = Counter.on(client, "n");
        counter.increment();

        assertRejected(
                Reason.UNAVAILABLE,
                () -> client.withTimeout(Duration.ofMillis(200)).transact(tx -> {
                    long next = counter.increment(tx);
                    network.disconnect();
                    return next;
                }));
    }
}
