package io.metastore.storage.watch;

import static io.metastore.storage.watch.HubFixture.everything;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class DeliveryLatencyTest {
    private static final long MILLI = 1_000_000;

    private final HubFixture store = new HubFixture(new WatchConfig(1000, 4096, 4096, 1 << 20, 2048, 1 << 20, 2048));
    private final List<Long> latencies = new ArrayList<>();

    @BeforeEach
    void observe() {
        store.hub.observeDeliveries(latencies::add);
    }

    @Test
    void fanOutIsObservedOnce() {
        for (int i = 0; i < 10; i++) {
            store.client().create(everything());
        }
        store.settle();
        long start = System.nanoTime();

        store.write("put a 1");

        assertThat(latencies).hasSize(1);
        assertThat(latencies.get(0)).isBetween(1L, System.nanoTime() - start);
    }

    @Test
    void requestedHistoryIsNotObserved() {
        store.write("put a 1");
        FakeClient client = store.client();
        client.create(everything().setStartRevision(1));
        store.settle();

        assertThat(client.eventsOf(0)).hasSize(1);
        assertThat(latencies).isEmpty();
    }

    @Test
    void catchUpIncludesTheTimeThatTheClientDidNotRead() {
        FakeClient slow = store.client().stopsReading();
        slow.create(everything());
        store.settle();
        for (int i = 0; i < 50; i++) {
            store.write("put a " + "v".repeat(1000));
        }
        long published = System.nanoTime();
        assertThat(store.hub.slowWatchers()).isOne();
        slow.reads(10);
        store.settle();
        latencies.clear();
        long waited = System.nanoTime() - published;

        slow.reads(Long.MAX_VALUE);
        store.settle();

        assertThat(latencies).isNotEmpty().allMatch(nanos -> nanos >= waited);
    }

    @Test
    void olderRevisionsHaveCoarserTimes() {
        PublishTimes times = new PublishTimes();
        for (long batch = 1; batch <= 100_000; batch++) {
            times.add(10 * batch, 10 * batch + 9, (batch - 100_000) * MILLI);
        }

        assertThat(times.ageNanos(1_000_010, MILLI)).isZero();
        assertThat(times.ageNanos(1_000_009, MILLI)).isEqualTo(MILLI);
        assertThat(times.ageNanos(990_015, 0)).isEqualTo(999 * MILLI);
        assertThat(times.ageNanos(700_000, 0)).isBetween(30_000 * MILLI, 30_032 * MILLI);
        assertThat(times.ageNanos(10, 0)).isBetween(32_000 * MILLI, 33_000 * MILLI);
    }
}
