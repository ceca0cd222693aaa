package io.metastore.storage.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.storage.mvcc.Chunks;
import io.metastore.storage.mvcc.MvccConfig;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class LargeRevisionTest {
    private static final List<String> KEYS =
            IntStream.range(1000, 2000).mapToObj(i -> "k" + i).toList();

    private final ManualScheduler turns = new ManualScheduler();
    private StoreHub store;
    private FakeClient client;

    @BeforeEach
    void fill() {
        open(WatchConfig.tiny());
    }

    private void open(WatchConfig config) {
        store = new StoreHub(MvccConfig.forHeap(160_000), config, turns.executor());
        Chunks.limit(store.store, 10_000);
        store.write(KEYS.stream().map(key -> "put " + key + " " + key).collect(Collectors.joining(", ")));
        client = new FakeClient(turns.executor()).connect(store.hub);
    }

    @AfterEach
    void close() {
        store.assertHealthy();
        store.close();
    }

    private void watch(long id, String from, String to, boolean fragment) {
        client.create(WatchCreateRequest.newBuilder()
                .setWatchId(id)
                .setKey(ByteString.copyFromUtf8(from))
                .setRangeEnd(ByteString.copyFromUtf8(to))
                .setPrevKv(true)
                .setFragment(fragment));
    }

    /** Revision 3 deletes all keys, and revision 4 is small. */
    private void deleteAllAndPut() {
        store.write(KEYS.stream().map(key -> "del " + key).collect(Collectors.joining(", ")));
        store.write("put k1500 again, put x 1");
    }

    private void read(long responses) {
        client.reads(responses);
        turns.runAll();
    }

    private List<WatchResponse> responsesOf(long id) {
        return client.received().stream()
                .filter(response -> response.getWatchId() == id && !response.getCreated())
                .toList();
    }

    private void assertFragmentsAreContiguous() {
        List<WatchResponse> all = client.received();
        for (int i = 0; i < all.size(); i++) {
            if (all.get(i).getFragment()) {
                assertThat(all.get(i + 1).getWatchId()).isEqualTo(all.get(i).getWatchId());
            }
        }
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void onlyTheWatchThatCannotReceiveTheRevisionIsCanceled(long seed) {
        watch(1, "k", "l", true);
        watch(2, "k", "l", true);
        watch(3, "k", "l", false);
        watch(4, "k15", "k16", false);
        watch(5, "x", "", false);
        deleteAllAndPut();
        Random random = new Random(seed);
        for (int i = 0; i < 3000; i++) {
            if (!turns.runOne(random) || random.nextInt(8) == 0) {
                client.reads(random.nextInt(3));
            }
        }
        read(Long.MAX_VALUE);

        assertFragmentsAreContiguous();
        for (long id = 1; id <= 2; id++) {
            assertThat(client.eventsOf(id).stream()
                            .map(event -> event.getPrevKv().getValue().toStringUtf8()))
                    .hasSize(KEYS.size() + 1)
                    .containsSequence(KEYS);
            assertThat(responsesOf(id))
                    .hasSizeGreaterThan(50)
                    .filteredOn(response -> !response.getFragment())
                    .hasSize(2);
        }
        assertThat(responsesOf(3)).singleElement().satisfies(response -> {
            assertThat(response.getCanceled()).isTrue();
            assertThat(response.getCompactRevision()).isEqualTo(4);
            assertThat(response.getCancelReason()).contains("revision 3 exceed the response limit");
        });
        assertThat(responsesOf(4)).extracting(WatchResponse::getEventsCount).containsExactly(100, 1);
        assertThat(client.eventsOf(5)).hasSize(1);
        assertThat(store.hub.pendingEvents()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void cancellationDirectlyFollowsTheFragments(boolean byCompaction) {
        watch(1, "k", "l", true);
        watch(2, "x", "", false);
        deleteAllAndPut();
        read(5);
        store.write("put x 2");
        turns.runAll();
        assertThat(store.hub.pendingBytes()).isLessThan(100);

        if (byCompaction) {
            store.compact(4);
        } else {
            client.stream().cancel(1);
        }
        read(Long.MAX_VALUE);

        assertFragmentsAreContiguous();
        assertThat(responsesOf(1)).hasSizeBetween(2, 6).last().matches(WatchResponse::getCanceled);
        assertThat(client.eventsOf(2)).hasSize(2);
    }

    @Test
    void watchOfOtherKeysSurvivesACompactionRightAfterALargeRevision() {
        watch(1, "x", "", false);
        deleteAllAndPut();
        store.compact(4);
        read(Long.MAX_VALUE);

        assertThat(responsesOf(1)).extracting(WatchResponse::getEventsCount).containsExactly(1);
    }

    /** Neighbouring watchers share a read, also when the client pauses in the middle of it. */
    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void eachOfManySmallWatchesGetsItsOwnEventsOnce(long seed) {
        close();
        open(new WatchConfig(1000, 1 << 10, 4 << 10, 64 << 10, 8 << 10, 4 << 10, 1 << 10));
        Random random = new Random(seed);
        Map<Long, List<String>> expected = new HashMap<>();
        for (long id = 1; id <= 300; id++) {
            int first = random.nextInt(400);
            int count = 1 + random.nextInt(3);
            watch(id, KEYS.get(first), KEYS.get(first + count), random.nextBoolean());
            expected.put(id, KEYS.subList(first, first + count));
        }
        store.write(KEYS.stream().map(key -> "del " + key).collect(Collectors.joining(", ")));
        for (int i = 0; i < 3000; i++) {
            if (!turns.runOne(random) || random.nextInt(8) == 0) {
                client.reads(random.nextInt(4));
            }
        }
        read(Long.MAX_VALUE);

        expected.forEach((id, keys) -> {
            assertThat(responsesOf(id)).singleElement().matches(response -> !response.getFragment());
            assertThat(client.eventsOf(id))
                    .map(event -> event.getPrevKv().getValue().toStringUtf8())
                    .isEqualTo(keys);
        });
    }
}
