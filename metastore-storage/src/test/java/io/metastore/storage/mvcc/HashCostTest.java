package io.metastore.storage.mvcc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.storage.engine.MemoryEngine;
import java.util.Random;
import java.util.concurrent.CancellationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Counts the records that hashes and compactions read. */
@Timeout(60)
class HashCostTest {
    private static final int KEYS = 300;
    private static final String LARGE = "v".repeat(64 << 10);

    private final InterruptedEngine engine = new InterruptedEngine(new MemoryEngine());
    private final StoreFixture store = new StoreFixture(engine);
    private int reads;

    /** Leaves a compacted record of each key, and a later one of every second key. */
    private void fill(String value) {
        for (int i = 0; i < KEYS; i++) {
            store.put("k" + i, value);
        }
        store.compact(store.mvcc.currentRevision());
        store.erase();
        for (int i = 0; i < KEYS; i += 2) {
            store.put("k" + i, "later");
        }
    }

    private int readsOf(Runnable work) {
        reads = 0;
        engine.onEachRecord = () -> reads++;
        work.run();
        engine.onEachRecord = () -> {};
        return reads;
    }

    private long compactNewRevision() {
        long revision = store.put("tick", "");
        store.compact(revision);
        return revision;
    }

    @Test
    void hashReadsEachRecordOnce() {
        fill("small");
        int records = KEYS + KEYS / 2;

        assertThat(readsOf(() -> store.hash(0))).isBetween(records, records + 10);
    }

    @Test
    void compactionsNeitherRestartNorChangeARunningHash() {
        fill("small");
        String undisturbed = store.hash(0);
        boolean[] compacting = {false};
        engine.onEachRecord = () -> {
            if (!compacting[0] && ++reads % 100 == 0) {
                compacting[0] = true;
                compactNewRevision();
                store.erase();
                compacting[0] = false;
            }
        };

        assertThat(store.hash(0)).isEqualTo(undisturbed);
        assertThat(reads).isBetween(KEYS, 2 * KEYS);
    }

    @Test
    void interruptStopsAHash() {
        fill("small");
        engine.onEachRecord = () -> {
            if (++reads == 10) {
                Thread.currentThread().interrupt();
            }
        };

        assertThatThrownBy(() -> store.hash(0)).isInstanceOf(CancellationException.class);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(reads).isEqualTo(10);
    }

    @Test
    void largeStoreHashesACompactionOnlyForACheck() {
        for (int i = 0; i < KEYS; i++) {
            store.put("k" + i, LARGE);
        }
        compactNewRevision();
        store.erase();
        compactNewRevision();
        assertThat(readsOf(store::erase)).isLessThan(10);
        assertThat(store.mvcc.compactionHashes()).isEmpty();

        store.mvcc.compactor().hashAll();
        compactNewRevision(); // overtaken by the next one
        long revision = store.put("tick", "");
        KvHash expected = store.mvcc.hashKv(revision);
        store.compact(revision);
        store.erase();

        assertThat(store.mvcc.compactionHashes()).containsExactly(expected);
    }

    /** A compaction's hash uses one slice and one thread, so it is the reference. */
    @Test
    void slicesOfALargeHistoryGiveTheSameHash() {
        store.mvcc.compactor().hashAll();
        Random random = new Random(1);
        for (int round = 0; round < 4; round++) {
            for (int i = 0; i < KEYS; i++) {
                String key = "k" + random.nextInt(KEYS);
                if (random.nextInt(5) == 0) {
                    store.delete(key);
                } else {
                    store.put(key, LARGE.substring(random.nextInt(LARGE.length())));
                }
            }
            long revision = store.mvcc.currentRevision() - 20;
            KvHash sliced = store.mvcc.hashKv(revision);
            store.compact(revision);
            store.erase();

            assertThat(store.mvcc.compactionHashes()).first().isEqualTo(sliced);
        }
    }
}
