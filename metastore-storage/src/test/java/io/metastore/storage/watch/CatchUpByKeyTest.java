package io.metastore.storage.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.WatchCreateRequest;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class CatchUpByKeyTest {
    private static final int EVENTS = 60;

    @Test
    void sparseWatchersGetEveryEventOnceBesideAFullScan() {
        ManualScheduler turns = new ManualScheduler();
        try (StoreHub hub = new StoreHub(WatchConfig.forHeap(1L << 30), turns.executor())) {
            List<Long> revisions = new ArrayList<>();
            for (int i = 0; i < EVENTS; i++) {
                for (int other = 0; other < 500; other++) {
                    hub.write("put z " + other);
                }
                // The values are large enough that catching up takes several steps.
                hub.write("put b " + i + ", put a " + "v".repeat(20_000));
                revisions.add(hub.store.currentRevision());
            }
            FakeClient client = new FakeClient(turns.executor()).connect(hub.hub);
            client.create(watch(1, "a", 1).setPrevKv(true));
            client.create(watch(2, "a", revisions.get(40) + 1));
            client.create(watch(3, "b", 1));
            client.create(watch(4, "z", 1));
            turns.runAll();
            assertThat(client.received())
                    .as("a scan would send one response per 1,000 revisions")
                    .filteredOn(response -> response.getWatchId() == 3 && response.getEventsCount() > 0)
                    .hasSize(1);
            hub.write("del a, del b");
            revisions.add(hub.store.currentRevision());
            turns.runAll();

            hub.assertHealthy();
            assertThat(revisionsOf(client, 1)).isEqualTo(revisions);
            assertThat(client.eventsOf(1).stream()
                            .skip(1)
                            .map(event -> event.getPrevKv().getModRevision()))
                    .containsExactlyElementsOf(revisions.subList(0, EVENTS));
            assertThat(revisionsOf(client, 2)).isEqualTo(revisions.subList(41, EVENTS + 1));
            assertThat(revisionsOf(client, 3)).isEqualTo(revisions);
            assertThat(client.eventsOf(4)).hasSize(500 * EVENTS);
        }
    }

    private static WatchCreateRequest.Builder watch(long id, String key, long from) {
        return WatchCreateRequest.newBuilder()
                .setWatchId(id)
                .setKey(ByteString.copyFromUtf8(key))
                .setStartRevision(from);
    }

    private static List<Long> revisionsOf(FakeClient client, long watchId) {
        return client.eventsOf(watchId).stream()
                .map(event -> event.getKv().getModRevision())
                .toList();
    }
}
