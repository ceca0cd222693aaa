package io.metastore.storage.watch;

import static io.metastore.storage.watch.HubFixture.everything;
import static io.metastore.storage.watch.HubFixture.key;
import static io.metastore.storage.watch.HubFixture.lines;
import static io.metastore.storage.watch.HubFixture.range;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.rpc.Event;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A client that stops reading uses bounded memory, delays no other client and loses no events. */
@Timeout(60)
@Tag("long")
class SlowReaderTest {
    private static final int WRITES = 20_000;
    private static final String[] MANY_WRITES =
            Collections.nCopies(1_000, "put a 1").toArray(new String[0]);

    private final WatchConfig config =
            new WatchConfig(100_000, 64 << 10, 256 << 10, 16L << 20, 32 << 10, 1 << 20, 64 << 10);
    private final HubFixture store = new HubFixture(config);

    @Test
    void stalledReaderUsesBoundedMemoryAndLosesNoEvents() {
        FakeClient slow = store.client().stopsReading();
        slow.create(everything());
        long peak = 0;
        for (int i = 0; i < WRITES; i++) {
            store.writeBatch("put key" + i % 10 + " " + "v".repeat(100));
            if (i % 50 == 0) {
                store.settle();
            }
            peak = Math.max(peak, slow.stream().pendingBytes());
        }
        store.settle();
        assertThat(peak).isGreaterThan(32 << 10).isLessThan(256 << 10);
        assertThat(store.hub.slowWatchers()).isEqualTo(1);

        slow.reads(Long.MAX_VALUE);
        store.settle();

        List<Long> revisions = slow.eventsOf(0).stream()
                .map(event -> event.getKv().getModRevision())
                .toList();
        assertThat(revisions).isEqualTo(LongStream.range(2, WRITES + 2).boxed().toList());
        assertThat(store.hub.slowWatchers()).isZero();
        assertThat(store.hub.pendingBytes()).isZero();
    }

    @Test
    void oneReaderThatNeverReadsDoesNotDelayAThousandOthers() {
        FakeClient stuck = store.client().stopsReading();
        stuck.create(everything());
        List<FakeClient> healthy = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            FakeClient client = store.client();
            client.create(key("a"));
            healthy.add(client);
        }
        store.settle();
        for (int i = 0; i < 200; i++) {
            store.write("put a " + "v".repeat(1000));
            for (FakeClient client : healthy) {
                assertThat(client.received()).as("delivered immediately").hasSize(i + 2);
            }
        }
        assertThat(stuck.received()).isEmpty();
        assertThat(stuck.stream().pendingBytes()).isLessThan(256 << 10);
    }

    @Test
    void aSlowReaderOfManyWatchesHoldsSharedEventsOnce() {
        FakeClient slow = store.client().stopsReading();
        for (int i = 0; i < 1000; i++) {
            slow.create(key("a"));
        }
        store.write("put a " + "v".repeat(20_000));

        assertThat(store.hub.slowWatchers()).isZero();
        assertThat(store.hub.pendingBytes()).isLessThan(100_000);
    }

    @Test
    void aRevisionLargerThanTheBoundsStillArrives() {
        FakeClient slow = store.client().stopsReading();
        slow.create(everything());
        String large = "v".repeat(500 << 10);
        store.write("put a 1");
        store.write("put b " + large + ", put c " + large);
        store.write("put d 1");
        store.settle();
        assertThat(slow.stream().pendingBytes()).isLessThan(10_000);

        slow.reads(Long.MAX_VALUE);
        store.settle();
        assertThat(slow.received().stream().map(response -> response.getEventsCount()))
                .containsExactly(0, 1, 2, 1);
    }

    @Test
    void aRevisionThatDoesNotFitIsNotReadAgainAndAgain() {
        FakeClient slow = store.client().stopsReading();
        slow.create(everything());
        store.write("put a 1");
        store.write("put b " + "v".repeat(300 << 10));
        store.settle(); // must terminate

        assertThat(store.turns.waiting()).isZero();
    }

    @Test
    void previousValuesAreReadOnlyAsTheClientConsumesEvents() {
        FakeClient slow = store.client().stopsReading();
        String[] deletions = new String[100];
        for (int i = 0; i < deletions.length; i++) {
            store.write("put k" + i + " " + "v".repeat(10_000));
            deletions[i] = "del k" + i;
        }
        slow.create(everything().setPrevKv(true));
        store.writeBatch(deletions);
        store.settle();
        assertThat(store.history.previousValues()).isLessThan(20);

        slow.reads(Long.MAX_VALUE);
        store.settle();
        assertThat(slow.eventsOf(0)).hasSize(deletions.length).allMatch(Event::hasPrevKv);
    }

    @Test
    void compactionCancelsAStalledWatch() {
        FakeClient slow = store.client().stopsReading();
        slow.create(everything());
        for (int i = 0; i < 2000; i++) {
            store.write("put a " + "v".repeat(1000));
        }
        store.compact(1900);
        slow.reads(Long.MAX_VALUE);
        store.settle();

        List<String> delivered = lines(slow.received());
        assertThat(delivered.get(delivered.size() - 1)).isEqualTo("0 h 0 canceled compact_revision 1900");
        assertThat(slow.eventsOf(0).size()).isBetween(30, 100);
    }

    @Test
    void stalledDeliveryThreadDoesNotFillTheHeap() {
        FakeClient client = store.client();
        client.create(everything());
        store.settle();
        for (int i = 0; i < 5000; i++) {
            store.writeBatch("put a " + "v".repeat(1000)); // 5 MB for a 1 MB queue while delivery is stalled
        }
        store.settle();

        assertThat(client.eventsOf(0)).hasSize(5000);
    }

    @Test
    void batchWithManyMatchesIsQueuedInSeveralBlocks() {
        FakeClient client = store.client();
        client.create(key("a"));
        watchInManyWays();
        store.writeBatch(MANY_WRITES);
        store.settle();

        assertThat(client.eventsOf(0)).hasSize(MANY_WRITES.length);
        assertThat(client.writes()).as("its creation and two parts").isEqualTo(3);
    }

    @Test
    void veryManyWatchesThatFellBehindAreNotAllServedAtOnce() {
        FakeClient client = store.client();
        client.create(key("a"));
        watchInManyWays();
        store.install(MANY_WRITES);
        store.settle();

        assertThat(client.eventsOf(0)).hasSize(MANY_WRITES.length);
        assertThat(store.history.readings()).isEqualTo(2);
    }

    /** Creates enough watches for {@link #MANY_WRITES} to produce over a million matches. */
    private void watchInManyWays() {
        FakeClient slow = store.client();
        for (int i = 0; i < 1_100; i++) {
            slow.create(range("a", "b" + i));
        }
        slow.stopsReading();
    }

    @Test
    void laggingWatchersShareHistoryScans() {
        List<FakeClient> clients = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            FakeClient client = store.client();
            client.create(everything());
            clients.add(client);
        }
        for (int i = 0; i < 3000; i++) {
            store.history.write("put a 1");
        }
        store.install("put a 2");
        store.settle();

        assertThat(clients).allSatisfy(client -> assertThat(client.eventsOf(0)).hasSize(3001));
        assertThat(store.history.readings()).isLessThan(10);
    }
}
