package io.metastore.storage.watch;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;

/**
 * Runs random writes, compactions, snapshots, slow clients and cancels in random task order. Each watcher must receive
 * exactly its events from history: in order, once, and in whole revisions.
 */
@Tag("long")
class WatchHubPropertyTest {

    @Property(tries = 150, shrinking = ShrinkingMode.OFF)
    void everyWatcherReceivesItsHistory(@ForAll long seed) {
        new RandomHub(seed, WatchConfig.tiny()).run(150);
    }

    @Property(tries = 5, shrinking = ShrinkingMode.OFF)
    void everyWatcherReceivesItsHistoryInLongRuns(@ForAll long seed) {
        new RandomHub(seed, WatchConfig.tiny()).run(2000);
    }

    @Property(tries = 40, shrinking = ShrinkingMode.OFF)
    void everyWatcherReceivesItsHistoryWithLargeLimits(@ForAll long seed) {
        new RandomHub(seed, WatchConfig.forHeap(1L << 30)).run(150);
    }

    @Tag("slow")
    @Property(tries = 20_000, shrinking = ShrinkingMode.OFF)
    void everyWatcherReceivesItsHistoryForManySeeds(@ForAll long seed) {
        new RandomHub(seed, WatchConfig.tiny()).run(200);
    }
}
