package io.metastore.storage.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.storage.engine.EngineConfig;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.engine.RocksEngine;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CacheLookupsTest {
    private static final String LARGE = "x".repeat(6000);
    private static final KeyRange RANGE = KeyRange.ofPrefix(Key.of("a/"));

    private StoreFixture store = new StoreFixture(new MemoryEngine());

    @Test
    void getMissesOnceAndThenHits() {
        store.put("small", "v");
        store.put("large", LARGE);
        store.reopen();
        RangeQuery small = RangeQuery.of(KeyRange.ofKey(Key.of("small")), 0);

        assertCounts("record", 0, 0, () -> store.mvcc.rangeIfHot(small));
        assertCounts("record", 0, 1, () -> store.mvcc.range(small));
        assertCounts("record", 1, 0, () -> store.mvcc.rangeIfHot(small));
        assertCounts("record", 1, 0, () -> store.put("small", "w"));
        assertCounts("record", 0, 1, () -> store.put("new", "w"));
        assertCounts("inline_values", 0, 1, () -> store.get("large", 0));
        assertThat(store.mvcc.cacheHits()).containsEntry("inline_values", 1L);
        assertThat(store.mvcc.cacheMisses()).containsEntry("spill_file", 0L);
    }

    @Test
    void evictedRecordMissesMemoryAndHitsTheSpillFile(@TempDir Path directory) {
        try (RocksEngine engine = RocksEngine.open(directory, EngineConfig.DEFAULT)) {
            store = new StoreFixture(engine, StoreFixture.CONFIG.withCache(64 << 10, 64 << 20));
            putKeys("a/", 2000, "v".repeat(100));

            assertCounts("spill_file", 1, 0, () -> store.get("a/0", 0));
            assertCounts("record", 0, 1, () -> store.get("a/1", 0));
            assertCounts("spill_file", 0, 1, () -> store.get("absent", 0));
            store.mvcc.close();
        }
    }

    @Test
    void listCountsEachPageAndEachValue() {
        putKeys("a/", 3, LARGE);
        RangeQuery all = RangeQuery.of(RANGE, 0);

        assertCounts("key_index", 0, 0, () -> store.mvcc.rangeIfHot(all));
        assertCounts("key_index", 0, 1, () -> store.mvcc.count(RANGE, 0));
        assertCounts("value_loader", 0, 0, () -> store.mvcc.rangeIfHot(all));
        assertCounts("value_loader", 0, 3, () -> store.mvcc.range(all));
        assertCounts("value_loader", 3, 0, () -> store.mvcc.range(all));
        assertCounts("key_index", 1, 0, () -> store.mvcc.range(all));
    }

    @Test
    void oldRevisionMissesUntilItsChainIsKnown() {
        long first = store.put("k", "1");
        store.put("k", "2");
        store.put("k", "3");

        // One lookup finds the next change, and one the version that it supersedes.
        assertCounts("version_index", 0, 2, () -> store.get("k", first));
        assertCounts("version_index", 2, 0, () -> store.get("k", first));
        assertCounts("version_index", 0, 0, () -> store.get("k", 0));
    }

    @Test
    void countsAndCatchUpsHitOnlyIfTheyAvoidAScan() {
        putKeys("a/", 3, "v");
        putKeys("b/", 2000, "v");
        KeyRange most = KeyRange.ofPrefix(Key.of("b/"));

        assertCounts("key_counts", 1, 0, () -> store.mvcc.count(most, 0));
        assertCounts("key_counts", 0, 1, () -> store.mvcc.count(RANGE, 0));
        assertCounts("range_changes", 1, 0, () -> store.mvcc.changesIn(RANGE, 1, 1, change -> {}));
        assertCounts("range_changes", 0, 1, () -> store.mvcc.changesIn(most, 1, 1, change -> {}));
    }

    @Test
    void countersSurviveARestore(@TempDir Path directory) {
        putKeys("a/", 3, LARGE);
        store.mvcc.range(RangeQuery.of(RANGE, 0));
        store.engine.checkpoint(directory.resolve("checkpoint"));
        store.mvcc.restore(directory.resolve("checkpoint"));
        store.mvcc.range(RangeQuery.of(RANGE, 0));

        assertThat(store.mvcc.cacheMisses()).containsEntry("value_loader", 6L);
    }

    private void putKeys(String prefix, int keys, String value) {
        for (int i = 0; i < keys; i++) {
            store.put(prefix + i, value);
        }
    }

    private void assertCounts(String cache, long hits, long misses, Runnable action) {
        List<Long> before = counts(cache);
        action.run();
        assertThat(counts(cache)).as(cache).containsExactly(before.get(0) + hits, before.get(1) + misses);
    }

    private List<Long> counts(String cache) {
        long hits = store.mvcc.cacheHits().getOrDefault(cache, -1L);
        long misses = store.mvcc.cacheMisses().getOrDefault(cache, -1L);
        return List.of(hits, misses);
    }
}
