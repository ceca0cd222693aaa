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
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class LargeRevisionTest {
    private static final List<String> KEYS =
            IntStream.range(1000, 2000).mapToObj(i -> "k" + i).toList();

    private final ManualScheduler turns = new ManualScheduler();
    private final ManualScheduler lane = new ManualScheduler();
    private StoreHub store;
    private FakeClient client;

    @BeforeEach
    void fill() {
        open(WatchConfig.tiny(), 20_000);
    }

    private void open(WatchConfig config, long maxResponseBytes) {
        store = new StoreHub(MvccConfig.forHeap(8 * maxResponseBytes), config, turns.executor());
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

    /** With a stalled client, the responses for the single keys also exceed the stream's limit. */
    @ParameterizedTest(name = "stalled {0}, previous values {1}")
    @CsvSource({"false, false", "true, false", "false, true"})
    void watchersOfEachKeyNeedNoCatchUp(boolean stalled, boolean previous) {
        watchEachKey(1 << 20, previous);
        watch(5000, "k15", "k16", false);
        client.reads(stalled ? 0 : Long.MAX_VALUE);

        deleteAllAndPutWithoutCatchUp();

        assertThat(store.hub.slowWatchers()).isEqualTo(stalled ? 2 : 1); // a stalled stream rejects the later put
        assertEachKeyWasDeletedOnce(previous);
        assertThat(client.eventsOf(5000))
                .map(event -> event.getKv().getKey().toStringUtf8())
                .hasSize(101)
                .containsSequence(KEYS.subList(500, 600))
                .endsWith("k1500");
    }

    /** The deletions take 314,000 bytes, and their previous values 20,000 more. */
    @ParameterizedTest(name = "{0} bytes, previous values {1}")
    @CsvSource({"200000, false, 1000", "310000, false, 1000", "320000, false, 0", "320000, true, 1000"})
    void watchersOfEachKeyCatchUpIfTheirEventsExceedTheMemory(long maxBytes, boolean previous, int catchingUp) {
        watchEachKey(maxBytes, previous);

        deleteAllAndPutWithoutCatchUp();

        assertThat(store.hub.slowWatchers()).isEqualTo(catchingUp);
        assertEachKeyWasDeletedOnce(previous);
    }

    @Test
    void watcherOfOneKeyGetsAllItsChangesOfARevisionTogether() {
        watchEachKey(1 << 20, false);

        store.write(KEYS.stream().map(key -> "del " + key).collect(Collectors.joining(", ", "put k1999 last, ", "")));
        lane.runAll();

        assertThat(responsesOf(1000)).extracting(WatchResponse::getEventsCount).containsExactly(2);
    }

    /** The stream gets an event loop of its own, so that a test can run it without catch-up. */
    private void watchEachKey(long maxBytes, boolean previous) {
        close();
        int maxStreamBytes = previous ? 1 << 20 : 4 << 10;
        open(new WatchConfig(2000, 1 << 10, maxStreamBytes, 1 << 20, 8 << 10, 1 << 20, 1 << 10), maxBytes);
        client = new FakeClient(lane.executor()).connect(store.hub);
        for (int i = 0; i < KEYS.size(); i++) {
            client.create(WatchCreateRequest.newBuilder()
                    .setWatchId(i + 1)
                    .setKey(ByteString.copyFromUtf8(KEYS.get(i)))
                    .setPrevKv(previous));
        }
    }

    private void deleteAllAndPutWithoutCatchUp() {
        store.write(KEYS.stream().map(key -> "del " + key).collect(Collectors.joining(", ")));
        lane.runAll();
        store.write("put k1500 again");
        lane.runAll();
    }

    private void assertEachKeyWasDeletedOnce(boolean previous) {
        client.reads(Long.MAX_VALUE);
        Random random = new Random(1);
        while (lane.runOne(random) || turns.runOne(random)) {}
        for (int i = 0; i < KEYS.size(); i++) {
            String key = KEYS.get(i);
            assertThat(client.eventsOf(i + 1))
                    .map(event -> event.getKv().getModRevision() + " "
                            + event.getPrevKv().getValue().toStringUtf8())
                    .containsExactlyElementsOf(
                            List.of("3 " + (previous ? key : ""), "4 ").subList(0, key.equals("k1500") ? 2 : 1));
        }
        assertThat(store.hub.slowWatchers()).isZero();
    }

    /** Neighbouring watchers share a read, also when the client pauses in the middle of it. */
    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void eachOfManySmallWatchesGetsItsOwnEventsOnce(long seed) {
        close();
        open(new WatchConfig(1000, 1 << 10, 4 << 10, 64 << 10, 8 << 10, 4 << 10, 1 << 10), 20_000);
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
