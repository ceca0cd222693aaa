package io.metastore.storage.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeRequest.SortOrder;
import io.metastore.api.rpc.RangeRequest.SortTarget;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.internal.index.VersionList;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Counts engine lookups and cursor steps. Ten times the garbage (records that a read must skip) may cost at most twice
 * the work.
 */
@Tag("long")
class ReadCostTest {
    private static final int LIVE = 20;
    private static final int GARBAGE = 1024;
    private static final KeyRange RANGE = KeyRange.ofPrefix(Key.of("a/"));
    private static final ByteString LARGE = ByteString.copyFrom(new byte[6000]);

    enum Garbage {
        DELETED_BEFORE,
        DELETED_AFTER,
        DELETED_BETWEEN,
        DELETED_ONE_BY_ONE,
        OVERWRITTEN,
        COMPACTED,
        OTHER_PREFIX
    }

    private static final Map<String, Consumer<Store>> READS = Map.ofEntries(
            Map.entry("list", store -> store.range(all(), LIVE)),
            Map.entry("first", store -> store.range(all().setLimit(1), 1)),
            Map.entry("last", store -> store.range(sorted(SortTarget.KEY).setLimit(1), 1)),
            Map.entry(
                    "last created",
                    store -> store.range(sorted(SortTarget.CREATE).setLimit(1), 1)),
            Map.entry("by value", store -> store.range(sorted(SortTarget.VALUE), LIVE)),
            Map.entry("count", store -> store.range(all().setCountOnly(true), 0)),
            Map.entry("keys", store -> store.range(all().setKeysOnly(true), LIVE)),
            Map.entry("filter", store -> store.range(all().setMaxModRevision(1), 0)),
            Map.entry("old revision", store -> store.range(all().setRevision(store.old), LIVE)),
            Map.entry(
                    "compare",
                    store -> store.fixture.apply(txn -> assertThat(
                                    txn.forEachMetadata(RANGE, head -> head.version() > 0))
                            .isTrue())),
            Map.entry(
                    "read in a write",
                    store -> store.fixture.apply(txn ->
                            assertThat(txn.range(RangeQuery.of(RANGE, 0)).kvs()).isEqualTo(LIVE))),
            Map.entry("delete", store -> {
                WriteTxn txn = store.fixture.mvcc.writer();
                txn.begin();
                assertThat(txn.deleteRange(RANGE, null)).isEqualTo(LIVE);
                txn.reset();
            }));

    @ParameterizedTest
    @EnumSource
    void garbageAddsNoWorkToARangeThatWasReadBefore(Garbage garbage) {
        Store small = new Store(garbage, GARBAGE);
        Store large = new Store(garbage, 10 * GARBAGE);
        READS.forEach((name, read) -> assertThat(large.warmCost(read))
                .as(name)
                .isLessThanOrEqualTo(2 * small.warmCost(read))
                .isLessThanOrEqualTo(LIVE));
    }

    /** The first read has to scan tombstones that share a count block with live keys, so those cases are excluded. */
    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"DELETED_BETWEEN", "DELETED_ONE_BY_ONE"})
    void garbageAddsLittleWorkToTheFirstReadAfterARestart(Garbage garbage) {
        Store small = new Store(garbage, GARBAGE);
        Store large = new Store(garbage, 10 * GARBAGE);
        READS.forEach((name, read) ->
                assertThat(large.coldCost(read)).as(name).isPositive().isLessThanOrEqualTo(2 * small.coldCost(read)));
    }

    @Test
    void queueThatIsPolledNeverReadsTheEngine() {
        Store store = new Store(Garbage.DELETED_ONE_BY_ONE, GARBAGE);
        READS.get("list").accept(store);
        for (int i = 0; i < 2000; i++) {
            store.fixture.put("a/0" + i, "job");
            store.fixture.delete("a/0" + i);
            assertThat(store.cost(READS.get("first"))).isZero();
        }
        assertThat(store.fixture.mvcc.state().readCaches().index().bytes()).isLessThan(100_000);
    }

    @Test
    void onlyReturnedValuesAreRead() {
        Store store = new Store(Garbage.OVERWRITTEN, GARBAGE);
        Map.of(
                        "keys",
                        0,
                        "count",
                        0,
                        "filter",
                        0,
                        "compare",
                        0,
                        "delete",
                        0,
                        "first",
                        1,
                        "last created",
                        1,
                        "list",
                        LIVE)
                .forEach((name, values) -> {
                    store.coldCost(READS.get(name));
                    assertThat(store.lookups).as(name).isEqualTo(values);
                });
    }

    @Test
    void valueTooLargeForTheRecordCacheIsLoadedOnce() {
        Store store = new Store(Garbage.OVERWRITTEN, 0);
        Consumer<Store> get = s -> s.fixture.get("large", 0);
        store.fixture.put("large", "a".repeat(1 << 20));

        RangeQuery query = RangeQuery.of(KeyRange.ofKey(Key.of("large")), 0);

        assertThat(store.fixture.mvcc.rangeIfHot(query)).isNull();
        assertThat(store.cost(get)).isPositive();
        assertThat(store.cost(get)).isZero();
        assertThat(store.fixture.mvcc.rangeIfHot(query)).isNotNull();
        store.fixture.put("large", "b".repeat(1 << 20));
        assertThat(store.fixture.mvcc.rangeIfHot(query)).isNull();
        assertThat(store.fixture.get("large", 0).getKvs(0).getValue().byteAt(0)).isEqualTo((byte) 'b');
    }

    @Test
    void overwrittenVersionsAreFollowedOnce() {
        Store store = new Store(Garbage.OVERWRITTEN, 10 * GARBAGE);
        Consumer<Store> everyRevision = s -> {
            for (long revision = s.old; revision > 100; revision -= 7) {
                s.range(all().setKeysOnly(true).setRevision(revision), LIVE);
            }
        };
        assertThat(store.coldCost(everyRevision)).isLessThan(11 * GARBAGE);
        assertThat(store.cost(everyRevision)).isZero();
    }

    @Test
    void keyWithMoreVersionsThanTheIndexKeepsIsFoundInFewSteps() {
        Store store = new Store(Garbage.OTHER_PREFIX, 0);
        long base = store.fixture.mvcc.currentRevision();
        int versions = 3 * VersionList.MAX_VERSIONS;
        for (int i = 0; i < versions; i++) {
            store.fixture.put("hot", "");
        }
        for (int pass = 0; pass < 2; pass++) {
            for (int version = versions; version > 0; version -= 23 + pass) {
                store.lookups = 0;
                assertThat(store.fixture.get("hot", base + version).getKvs(0).getVersion())
                        .isEqualTo(version);
                assertThat(store.lookups).isLessThan(40);
            }
        }
    }

    @Test
    void otherPrefixesAddLittleWorkToAWatchCatchUp() {
        Consumer<Store> catchUp = store -> {
            List<Change> changes = new ArrayList<>();
            long next = store.fixture.mvcc.changesIn(RANGE, 1, 1, changes::add);
            assertThat(next).isEqualTo(store.fixture.mvcc.currentRevision() + 1);
            assertThat(changes)
                    .hasSize(2 * LIVE)
                    .filteredOn(change -> store.fixture.mvcc.keyValueBefore(change) != null)
                    .hasSize(LIVE);
        };
        assertThat(new Store(Garbage.OTHER_PREFIX, 10 * GARBAGE).coldCost(catchUp))
                .isLessThanOrEqualTo(2 * new Store(Garbage.OTHER_PREFIX, GARBAGE).coldCost(catchUp));
    }

    @Test
    void rangeThatIsOnlyWrittenIsEvictedFromTheReadIndex() {
        Store store = new Store(Garbage.OTHER_PREFIX, 0);
        assertThat(store.fixture.mvcc.state().readCaches().bytes()).isZero();
        READS.get("list").accept(store);
        assertThat(store.fixture.mvcc.state().readCaches().index().bytes()).isPositive();
        for (int i = 0; i < 1000; i++) {
            store.fixture.put(live(0), "");
        }
        assertThat(store.fixture.mvcc.state().readCaches().index().bytes()).isZero();
    }

    @Test
    void eventLoopReadsNeverTouchTheEngine() {
        Store store = new Store(Garbage.DELETED_BEFORE, GARBAGE);
        RangeQuery first = RangeQuery.fromRequest(all().setLimit(1).build());
        Consumer<Store> declined =
                s -> assertThat(s.fixture.mvcc.rangeIfHot(first)).isNull();
        assertThat(store.coldCost(declined)).isZero();
        READS.get("keys").accept(store);
        assertThat(store.cost(declined)).isZero();
        READS.get("first").accept(store);
        assertThat(store.cost(s ->
                        assertThat(s.fixture.mvcc.rangeIfHot(first).count()).isEqualTo(LIVE)))
                .isZero();
    }

    private static RangeRequest.Builder all() {
        return RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("a/"))
                .setRangeEnd(ByteString.copyFromUtf8("a0"));
    }

    private static RangeRequest.Builder sorted(SortTarget target) {
        return all().setSortTarget(target).setSortOrder(SortOrder.DESCEND);
    }

    private static String live(int number) {
        return "a/m" + (10 + number % LIVE);
    }

    /** A store with records that reads must skip, followed by two versions of each live key. */
    private static final class Store {
        final StoreFixture fixture;
        final long old;
        int lookups;
        int steps;

        Store(Garbage garbage, int amount) {
            InterruptedEngine engine = new InterruptedEngine(new MemoryEngine());
            engine.beforeGet = () -> lookups++;
            engine.onEachRecord = () -> steps++;
            fixture = new StoreFixture(engine);
            List<String> toDelete = new ArrayList<>();
            for (int i = 0; i < amount; i++) {
                String key = switch (garbage) {
                    case DELETED_BEFORE, DELETED_ONE_BY_ONE, COMPACTED -> "a/" + (100_000 + i);
                    case DELETED_AFTER -> "a/z" + (100_000 + i);
                    case DELETED_BETWEEN -> live(i) + "/" + i;
                    case OVERWRITTEN -> live(i);
                    case OTHER_PREFIX -> "b/" + i;
                };
                fixture.put(key, "");
                if (garbage == Garbage.DELETED_ONE_BY_ONE) {
                    fixture.delete(key);
                } else if (garbage != Garbage.OVERWRITTEN && garbage != Garbage.OTHER_PREFIX) {
                    toDelete.add(key);
                }
            }
            toDelete.forEach(fixture::delete);
            old = putLiveKeys();
            if (garbage == Garbage.COMPACTED) {
                fixture.compact(old);
                fixture.erase();
            }
            putLiveKeys();
        }

        private long putLiveKeys() {
            fixture.apply(txn -> IntStream.range(0, LIVE).forEach(i -> txn.put(Key.of(live(i)), LARGE, 0)));
            return fixture.mvcc.currentRevision();
        }

        void range(RangeRequest.Builder request, int expectedKvs) {
            RangeResult result = fixture.mvcc.range(RangeQuery.fromRequest(request.build()));
            assertThat(result.kvs()).isEqualTo(expectedKvs);
            assertThat(result.count()).isEqualTo(LIVE);
        }

        int cost(Consumer<Store> read) {
            lookups = 0;
            steps = 0;
            read.accept(this);
            return lookups + steps;
        }

        int coldCost(Consumer<Store> read) {
            fixture.reopen();
            return cost(read);
        }

        int warmCost(Consumer<Store> read) {
            coldCost(read);
            return cost(read);
        }
    }
}
