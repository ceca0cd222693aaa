package io.metastore.storage.mvcc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.metastore.storage.engine.EngineException;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.internal.cache.CurrentKeys;
import io.metastore.storage.mvcc.internal.count.LiveDelta;
import io.metastore.storage.mvcc.internal.count.RecentDeltas;
import io.metastore.storage.mvcc.internal.record.Meta;
import java.util.Locale;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@net.jqwik.api.Tag("long")
class KeyCountsTest {

    @Property(tries = 20)
    void countsEqualAScanThroughGrowthShrinkingAndRestarts(@ForAll long seed) {
        Random random = new Random(seed);
        KvEngine engine = new MemoryEngine();
        StoreFixture store = new StoreFixture(engine);
        TreeSet<String> model = new TreeSet<>();
        int space = 2000 + random.nextInt(8000);
        for (int round = 0; round < 40; round++) {
            boolean grows = random.nextInt(5) > 1;
            int dense = random.nextInt(space);
            store.apply(txn -> {
                for (int i = random.nextInt(600); i > 0; i--) {
                    int n = random.nextBoolean() ? random.nextInt(space) : Math.min(space, dense + random.nextInt(400));
                    String key = String.format(Locale.ROOT, "%05d", n);
                    if (grows) {
                        txn.put(Key.of(key), ByteString.EMPTY, 0);
                        model.add(key);
                    } else {
                        String end = String.format(Locale.ROOT, "%05d", n + random.nextInt(60));
                        txn.deleteRange(new KeyRange(Key.of(key), Key.of(end)), null);
                        if (key.compareTo(end) < 0) {
                            model.subSet(key, end).clear();
                        }
                    }
                }
            });
            if (random.nextInt(6) == 0 && store.mvcc.currentRevision() > store.mvcc.compactedRevision()) {
                store.compact(store.mvcc.currentRevision());
                store.erase();
            }
            switch (random.nextInt(12)) {
                case 0 -> store.reopen();
                case 1 -> store.reopenAfterCrash();
                default -> {}
            }
            for (int i = 0; i < 5; i++) {
                String from = String.format(Locale.ROOT, "%05d", random.nextInt(space));
                String to = String.format(Locale.ROOT, "%05d", random.nextInt(space + 10));
                long expected = from.compareTo(to) < 0 ? model.subSet(from, to).size() : 0;
                assertThat(store.mvcc.count(new KeyRange(Key.of(from), Key.of(to)), 0))
                        .isEqualTo(expected);
                assertThat(store.mvcc.count(new KeyRange(Key.of(from), null), 0))
                        .isEqualTo(model.tailSet(from).size());
            }
            assertThat(store.mvcc.count(KeyRange.ALL, 0)).isEqualTo(model.size());
            assertThat(store.mvcc.state().counts().total()).isEqualTo(model.size());
        }
    }

    @Property(tries = 15)
    void countsAtOldRevisionsEqualAScan(@ForAll long seed) {
        Random random = new Random(seed);
        StoreFixture store = new StoreFixture(new MemoryEngine());
        long[] sizes = new long[62];
        TreeSet<Integer> model = new TreeSet<>();
        for (int round = 2; round < 62; round++) {
            store.apply(txn -> {
                txn.put(Key.of("x"), ByteString.EMPTY, 0);
                for (int i = random.nextInt(100); i > 0; i--) {
                    int n = random.nextInt(3000);
                    if (random.nextInt(3) > 0) {
                        txn.put(Key.of(String.format(Locale.ROOT, "%05d", n)), ByteString.EMPTY, 0);
                        model.add(n);
                    } else {
                        txn.deleteRange(KeyRange.ofKey(Key.of(String.format(Locale.ROOT, "%05d", n))), null);
                        model.remove(n);
                    }
                }
            });
            sizes[round] = model.subSet(500, 2500).size();
            if (round == 30) {
                store.reopen(); // drops the earlier count changes from memory
            }
        }
        KeyRange range = new KeyRange(Key.of("00500"), Key.of("02500"));
        for (int round = 2; round < 62; round++) {
            assertThat(store.mvcc.count(range, round)).isEqualTo(sizes[round]);
        }
    }

    @Test
    @Tag("long")
    void countingManyKeysScansFew() {
        StoreFixture store = new StoreFixture(new MemoryEngine());
        for (int i = 0; i < 100; i++) {
            int base = 1000 * i;
            store.apply(txn -> {
                for (int n = base; n < base + 1000; n++) {
                    txn.put(Key.of(String.format(Locale.ROOT, "%06d", n)), ByteString.EMPTY, 0);
                }
            });
        }
        assertThat(store.mvcc.state().counts().blocks()).isBetween(100, 2000);
        AtomicLong scanned = new AtomicLong();
        KeyRange range = new KeyRange(Key.of("000123"), Key.of("099877"));
        long count = store.mvcc.state().counts().count(range, store.mvcc.currentRevision(), true, edge -> {
            long edgeCount = 0;
            try (CurrentKeys.Scan scan = store.mvcc.state().keys().scan(edge, false)) {
                while (scan.next()) {
                    edgeCount++;
                }
            }
            scanned.addAndGet(edgeCount);
            return edgeCount;
        });
        assertThat(count).isEqualTo(99_877 - 123);
        assertThat(scanned.get()).isLessThan(800);

        store.apply(txn -> txn.deleteRange(new KeyRange(Key.of("000001"), null), null));
        assertThat(store.mvcc.count(KeyRange.ALL, 0)).isEqualTo(1);
        store.compact(store.mvcc.currentRevision());
        store.erase();
        assertThat(store.mvcc.state().counts().blocks()).isLessThan(3);
    }

    /** The store counts keys per block of the key space. Each split of a block would scan all its tombstones. */
    @Test
    @Tag("long")
    void keyChurnDoesNotSplitOrMergeBlocks() {
        StoreFixture store = new StoreFixture(new MemoryEngine());
        putWave(store, 0);
        int blocks = store.mvcc.state().counts().blocks();
        assertThat(blocks).isGreaterThan(3);

        for (int wave = 1; wave < 5; wave++) {
            store.apply(txn -> txn.deleteRange(KeyRange.ALL, null));
            assertThat(store.mvcc.state().counts().blocks()).isEqualTo(blocks);
            putWave(store, wave);
            assertThat(store.mvcc.state().counts().blocks()).isEqualTo(blocks);
        }
    }

    @ParameterizedTest
    @Tag("long")
    @ValueSource(booleans = {false, true})
    void blocksThatWereEmptiedBeforeARestartAreMergedAfterIt(boolean crash) {
        StoreFixture store = new StoreFixture(new MemoryEngine());
        putWave(store, 0);
        store.apply(txn -> txn.deleteRange(KeyRange.ALL, null));
        if (crash) {
            store.reopenAfterCrash();
        } else {
            store.reopen();
        }
        assertThat(store.mvcc.state().counts().blocks()).isGreaterThan(3);

        store.compact(store.mvcc.currentRevision());
        store.erase();
        store.put("a", "");
        store.reopenAfterCrash();

        assertThat(store.mvcc.state().counts().blocks()).isOne();
        assertThat(store.mvcc.count(KeyRange.ALL, 0)).isOne();
    }

    @Test
    @Tag("long")
    void blocksStayForAsLongAsTheirDeletionsAreInHistory() {
        StoreFixture store = new StoreFixture(new MemoryEngine());
        putWave(store, 0);
        long full = store.mvcc.currentRevision();
        int blocks = store.mvcc.state().counts().blocks();
        store.apply(txn -> txn.deleteRange(KeyRange.ALL, null));

        store.compact(full);
        store.erase();
        assertThat(store.mvcc.state().counts().blocks()).isEqualTo(blocks);
        assertThat(store.mvcc.count(KeyRange.ALL, full)).isEqualTo(1000);

        store.compact(store.mvcc.currentRevision());
        store.erase();
        assertThat(store.mvcc.state().counts().blocks()).isOne();

        store.reopenAfterCrash(); // no write has persisted the merged blocks yet
        assertThat(store.mvcc.count(KeyRange.ALL, 0)).isZero();
    }

    /** Puts one new key for each of a thousand clients. */
    private static void putWave(StoreFixture store, int wave) {
        store.apply(txn -> {
            for (int client = 0; client < 1000; client++) {
                txn.put(Key.of(String.format(Locale.ROOT, "%03d/%d", client, wave)), ByteString.EMPTY, 0);
            }
        });
    }

    @Test
    @Tag("long")
    void countsArePersistedPeriodicallyToLimitReplay() {
        KvEngine engine = new MemoryEngine();
        StoreFixture store = new StoreFixture(engine);
        for (int batch = 0; batch < 120; batch++) {
            int base = 1000 * batch;
            store.apply(txn -> {
                for (int n = base; n < base + 1000; n++) {
                    txn.put(Key.of("k" + n % 5000), ByteString.EMPTY, 0);
                }
            });
        }
        assertThat(Meta.COUNTED.read(engine, 0)[0]).isGreaterThan(60);
        store.reopenAfterCrash();
        assertThat(store.mvcc.count(KeyRange.ALL, 0)).isEqualTo(5000);
    }

    @Test
    @Tag("long")
    void countsArePersistedOnShutdownToAvoidReplay() {
        KvEngine engine = new MemoryEngine();
        StoreFixture store = new StoreFixture(engine);
        for (int i = 0; i < 1000; i++) {
            store.put("k" + i, "");
        }
        long last = store.delete("k7");

        store.reopen();

        assertThat(Meta.COUNTED.read(engine, 0)[0]).isEqualTo(last);
        assertThat(store.mvcc.count(KeyRange.ALL, 0)).isEqualTo(999);
        assertThat(store.mvcc.count(KeyRange.ALL, last - 1)).isEqualTo(1000);
    }

    /** A write may wait for a disk that hangs. */
    @Test
    @Tag("long")
    void shutdownDoesNotWaitForWriteLockToPersistCounts() throws Exception {
        StoreFixture store = new StoreFixture(new MemoryEngine());
        store.put("a", "");
        ExecutorService writer = Executors.newSingleThreadExecutor();
        try {
            writer.submit(store.mvcc.state().writeLock()::lock).get();

            CompletableFuture.runAsync(store.mvcc::close).get(30, TimeUnit.SECONDS);
        } finally {
            writer.shutdownNow();
        }
    }

    /** The member keeps running without compaction, and shuts down normally. */
    @Test
    @Tag("long")
    void aCompactionThatCannotBeWrittenLosesNoCounts() {
        InterruptedEngine engine = new InterruptedEngine(new MemoryEngine());
        StoreFixture store = new StoreFixture(engine);
        for (int i = 0; i < 100; i++) {
            store.put("k" + i, "");
        }
        store.compact(store.mvcc.currentRevision());
        failNextWrite(engine);
        assertThatThrownBy(store::erase).hasMessage("a full disk");

        store.reopen();

        assertThat(store.mvcc.count(KeyRange.ALL, 0)).isEqualTo(100);
    }

    @Test
    @Tag("long")
    void aBatchThatCannotBeWrittenLosesNoCounts() {
        InterruptedEngine engine = new InterruptedEngine(new MemoryEngine());
        StoreFixture store = new StoreFixture(engine);
        // These keys overflow a block. The next batch persists the split.
        store.apply(txn -> {
            for (int i = 0; i < 1000; i++) {
                txn.put(Key.of("k" + i), ByteString.EMPTY, 0);
            }
        });
        failNextWrite(engine);
        assertThatThrownBy(() -> store.put("lost", "")).hasMessage("a full disk");

        store.reopen();

        assertThat(store.mvcc.count(KeyRange.ALL, 0)).isEqualTo(1000);
    }

    private static void failNextWrite(InterruptedEngine engine) {
        engine.beforeWrite = () -> {
            engine.beforeWrite = () -> {};
            throw new EngineException("a full disk");
        };
    }

    @Test
    @Tag("long")
    void recentDeltasAreBoundedInBytes() {
        RecentDeltas recent = new RecentDeltas(1 << 10, 1);
        for (int revision = 2; revision <= 101; revision++) {
            recent.add(new LiveDelta(Key.of(new byte[1 << 20]), revision, 1));
        }

        assertThat(recent.floor()).isEqualTo(97);
        assertThat(recent.sumAfter(97, KeyRange.ALL)).isEqualTo(4);
    }
}
