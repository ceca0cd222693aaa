package io.metastore.embedded.client;

import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.Checks;
import io.metastore.embedded.MetaStore;
import io.metastore.embedded.recipes.Counter;
import io.metastore.embedded.testing.Ports;
import io.metastore.embedded.testing.TestCluster;
import io.metastore.server.process.TcpProxy;
import java.net.URI;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Loses the request or the response of one commit. */
@Tag("long")
@Execution(ExecutionMode.CONCURRENT)
class LostCommitTest {
    private final TestCluster cluster = TestCluster.builder().start();
    private final URI endpoint = cluster.clientEndpoints().get(0);
    private final TcpProxy relay = new TcpProxy(endpoint);
    private final RemoteClient client = MetaStore.connect(relay.endpoint());
    private final AtomicInteger runs = new AtomicInteger();

    LostCommitTest() throws Exception {
        Counter.on(client, "n").increment();
    }

    @AfterEach
    void close() throws Exception {
        client.close();
        relay.close();
        cluster.close();
    }

    private long increment(Runnable beforeFirstCommit) {
        return client.transact(tx -> {
            long next = tx.getLong("n") + 1;
            tx.put("n", next);
            if (runs.incrementAndGet() == 1) {
                Checks.elsewhere(beforeFirstCommit);
            }
            return next;
        });
    }

    private long stored() {
        return Counter.on(cluster.client(), "n").get();
    }

    private String markers(String route) throws Exception {
        return Checks.post(endpoint, route, "{'key':'9A==','range_end':'AA=='}");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void appliedCommitIsNotRepeated(boolean deletesMarker) throws Exception {
        CompletableFuture<Long> result = CompletableFuture.supplyAsync(() -> increment(relay::mute));
        await(() -> stored() == 2);
        if (deletesMarker) {
            assertThat(markers("kv/deleterange")).contains("deleted");
        }

        assertThat(result.get()).isEqualTo(2);
        assertThat(runs).hasValue(1);
        assertThat(stored()).isEqualTo(2);
    }

    /** The write reads nothing, so only its marker can stop the late request. */
    @Test
    void lateCommitIsNotAppliedAfterItsRepetition() throws Exception {
        client.transact(tx -> {
            tx.put("blind", "v");
            if (runs.incrementAndGet() == 1) {
                relay.holdRequests(_ -> true);
            }
            return true;
        });
        assertThat(runs).hasValue(2);
        int transactions = transactionsHandled();

        relay.releaseRequests();
        await(() -> transactionsHandled() > transactions);

        assertThat(cluster.client().get("blind").orElseThrow().version()).isEqualTo(1);
    }

    private int transactionsHandled() {
        return Checks.metric(endpoint, "grpc_server_handled_total", "\"Txn\"");
    }

    @Test
    void identicalWriteOfAnotherClientIsNotTakenForItsOwn() {
        long value = increment(() -> {
            relay.holdRequests(_ -> true);
            cluster.client().put("n", "2");
        });

        assertThat(value).isEqualTo(3);
        assertThat(stored()).isEqualTo(3);
    }

    @Test
    void idleClientDeletesItsMarkers() throws Exception {
        assertThat(markers("kv/range")).contains("kvs");
        while (markers("kv/range").contains("kvs")) {
            Thread.sleep(100);
        }
        assertThat(increment(() -> {})).isEqualTo(2);
    }

    @Test
    void closingTheClientReportsAnUnknownOutcome() {
        assertThatThrownBy(() -> increment(() -> {
                    relay.mute();
                    relay.redirect(Ports.freeUrl());
                    cluster.client().watch("n", applied -> client.close());
                }))
                .isInstanceOf(OutcomeUnknownException.class);
    }
}
