package io.metastore.bench.workload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.bench.client.Client;
import io.metastore.bench.client.Client.Entry;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Shows that the workloads notice a server's faults. */
@Timeout(30)
class WrongResponsesTest {
    /** Loses every write, and finds every key of a transaction. */
    private static final class FaultyClient implements Client {
        private Listener listener;
        private Entry lastPut;
        private List<Entry> range = List.of();

        @Override
        public long put(String key, String value) {
            lastPut = new Entry(key, value);
            return 1;
        }

        @Override
        public Entry get(String key) {
            return new Entry(key, "stale");
        }

        @Override
        public void delete(String key) {}

        @Override
        public List<Entry> range(String prefix, int limit) {
            return range;
        }

        @Override
        public boolean create(String key, String value) {
            return false;
        }

        @Override
        public void compact(long revision) {}

        @Override
        public void watch(String prefix, Listener watcher) {
            listener = watcher;
        }

        @Override
        public void close() {}
    }

    private final FaultyClient client = new FaultyClient();
    private final Tally tally = new Tally();

    @ParameterizedTest
    @CsvSource({"W1, 0, last put", "W3, 1, no worker has put", "W3, 4, 100 keys", "W5, 0, existed", "W6, 400, last put"
    })
    void wrongResponseFailsTheOperation(Workload workload, long number, String message) {
        Script script = new Scripts(workload.plan(), "/p/").prepare(client);

        assertThatIllegalStateException()
                .isThrownBy(() -> script.operate(client, 0, number))
                .withMessageContaining(message);
    }

    @ParameterizedTest
    @CsvSource({
        "1 2 3,",
        "1 3, received 2 of 3 events",
        "1 2 3 4, received 4 of 3 events",
        "1 2 2, revision 2 followed 2",
        "1 3 2, revision 2 followed 3"
    })
    void eventsMustArriveOnceAndInOrder(String revisions, String failure) throws Exception {
        Script script = new WatchScript(
                new Plan.Data("/", 0, 1, false), "/p/", UnaryOperator.identity(), client, Duration.ofMillis(50));
        for (int put = 0; put < 3; put++) {
            script.operate(client, 0, put);
        }
        Stream.of(revisions.split(" "))
                .forEach(revision -> client.listener.onPut(Long.parseLong(revision), client.lastPut));

        script.finish(tally);

        if (failure == null) {
            assertThat(tally.failure()).isEmpty();
        } else {
            assertThat(tally.failure().orElseThrow()).contains(failure);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "/p/client-0/key-1, value-2, no worker has put",
        "/p/other, value-1, no worker has put",
        "/p/client-0/key-1, value-1, after"
    })
    void rangeMustHaveTheRunsKeysAndValuesInOrder(String key, String value, String message) {
        Script script = new Scripts(Workload.W3.plan(), "/p/").prepare(client);
        client.range = Collections.nCopies(100, new Entry(key, value));

        assertThatIllegalStateException()
                .isThrownBy(() -> script.operate(client, 0, 4))
                .withMessageContaining(message);
    }

    @ParameterizedTest
    @CsvSource({"watcher-1, watcher-0", "watcher-1/key, watcher-1/other", "' 1 ', ' 0 '", "' 1 ', ' 1 x'", "' 1 ', ''"})
    void eventMustHaveItsWatchersKeyAndTheValueThatWasPut(String right, String wrong) throws Exception {
        Script script = new WatchScript(
                new Plan.Data("/", 0, 2, false), "/p/", UnaryOperator.identity(), client, Duration.ofMillis(50));
        script.operate(client, 0, 1);

        client.listener.onPut(
                1,
                new Entry(
                        client.lastPut.key().replace(right, wrong),
                        client.lastPut.value().replace(right, wrong)));
        script.finish(tally);

        assertThat(tally.failure().orElseThrow()).contains("no worker has put");
    }

    @Test
    void stallBeyondTheEndCountsInEveryOperationThatWasDue() throws Exception {
        Script stallsOnce = (_, _, number) -> {
            Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(number == 0 ? 200 : 0));
            return "put";
        };

        try (Workers workers = new Workers(new Plan.Pace(1, 0, 0.0095, 1_000), stallsOnce, List.of(client), tally)) {
            assertThat(workers.await(Duration.ofSeconds(20))).isTrue();
        }

        assertThat(tally.successes()).isEqualTo(10);
        assertThat(tally.figures().get("p50-ms")).isGreaterThan(180);
    }
}
