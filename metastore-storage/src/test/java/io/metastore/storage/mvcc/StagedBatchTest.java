package io.metastore.storage.mvcc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.EngineException;
import io.metastore.storage.engine.EngineReader;
import io.metastore.storage.engine.EngineSnapshot;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class StagedBatchTest {
    private static final int KEYS = 2000;

    private final InterruptedEngine engine = new InterruptedEngine(new MemoryEngine());
    private final StoreFixture store = new StoreFixture(engine);

    private static void putAll(WriteTxn txn, String prefix) {
        for (int i = 0; i < KEYS; i++) {
            txn.put(Key.of(prefix + i), ByteString.copyFromUtf8("v"), 0);
        }
    }

    private static void replaceAll(WriteTxn txn) {
        txn.limitChunks(100_000);
        txn.batch().put(Bucket.ALARM, new byte[] {1}, new byte[] {2});
        assertThat(txn.deleteRange(KeyRange.ALL, null)).isEqualTo(KEYS);
        txn.batch().put(Bucket.ALARM, new byte[] {1}, new byte[] {3});
        putAll(txn, "b");
        putAll(txn, "c");
        assertThat(txn.range(RangeQuery.of(KeyRange.ALL, 0)).count()).isEqualTo(2 * KEYS);
    }

    private static List<String> rows(EngineReader reader) {
        List<String> rows = new ArrayList<>();
        for (Bucket bucket : Bucket.values()) {
            try (Cursor cursor = reader.cursor(bucket, null, null)) {
                while (cursor.next()) {
                    rows.add(bucket + HexFormat.of().formatHex(cursor.key()) + "="
                            + HexFormat.of().formatHex(cursor.value()));
                }
            }
        }
        return rows;
    }

    @Test
    void readersSeeNothingOfABatchBeforeItIsPublished() {
        store.apply(txn -> putAll(txn, "a"));
        List<String> rows = rows(engine);
        int hash = store.mvcc.hash();
        byte[] all = store.mvcc.range(RangeQuery.of(KeyRange.ALL, 0)).body().toByteArray();
        AtomicInteger writes = new AtomicInteger();
        engine.afterWrite = () -> {
            writes.incrementAndGet();
            assertThat(store.mvcc.liveKeys()).isEqualTo(KEYS);
            assertThat(store.mvcc.hash()).isEqualTo(hash);
            assertThat(store.mvcc.range(RangeQuery.of(KeyRange.ALL, 0)).body().toByteArray())
                    .isEqualTo(all);
            try (EngineSnapshot snapshot = store.mvcc.snapshot()) {
                assertThat(rows(snapshot)).isEqualTo(rows);
            }
        };

        List<Change> changes = store.apply(StagedBatchTest::replaceAll);

        assertThat(writes).hasValueGreaterThan(20);
        assertThat(changes.stream().map(change -> change.revision().sub()).toList())
                .isEqualTo(LongStream.range(0, 3 * KEYS).boxed().toList());
        assertThat(store.mvcc.count(KeyRange.ALL, 2)).isEqualTo(KEYS);
        assertThat(store.mvcc.liveKeys()).isEqualTo(2 * KEYS);
        store.reopenAfterCrash();
        assertThat(store.mvcc.liveKeys()).isEqualTo(2 * KEYS);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 20})
    void rollbackRestoresEveryRowEvenIfItIsInterrupted(int writesBeforeCrash) {
        store.apply(txn -> putAll(txn, "a"));
        List<String> rows = rows(engine);
        replaceAll(store.mvcc.writer());
        assertThat(rows(engine)).as("chunks are staged").isNotEqualTo(rows);

        AtomicInteger writes = new AtomicInteger();
        engine.afterWrite = () -> {
            if (writes.incrementAndGet() == writesBeforeCrash) {
                throw new EngineException("crash");
            }
        };
        assertThatThrownBy(store::reopenAfterCrash).hasMessage("crash");
        store.reopenAfterCrash();

        assertThat(rows(engine)).isEqualTo(rows);
    }

    @Test
    void excerptOfACheckpointLeavesOutAnUnfinishedBatch(@TempDir Path directory) {
        store.apply(txn -> putAll(txn, "a"));
        store.apply(txn -> putAll(txn, "a"));
        engine.checkpoint(directory.resolve("complete"));
        replaceAll(store.mvcc.writer());
        engine.checkpoint(directory.resolve("staged"));

        assertThat(MvccStore.revisionOf(KvEngine.excerpt(directory.resolve("complete"))))
                .isEqualTo(3);
        assertThat(MvccStore.revisionOf(KvEngine.excerpt(directory.resolve("staged"))))
                .isEqualTo(3);
    }

    @Test
    void hashOfManySupersededRecordsDoesNotDependOnMemory() {
        for (int i = 0; i < 2000; i++) {
            String prefix = i + "/";
            store.apply(txn -> {
                for (int k = 0; k < 10; k++) {
                    txn.put(Key.of(k + prefix), ByteString.EMPTY, 0);
                }
            });
        }
        store.compact(store.mvcc.currentRevision());
        store.deleteRange("2", "9");
        String inOnePass = store.hash(0);

        store.reopen(StoreFixture.CONFIG.withCache(0, 0));

        assertThat(store.hash(0)).isEqualTo(inOnePass);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 10})
    void largeDeletionStoresTheSameRecordsAsSingleDeletes(int stride) {
        List<Key> keys = IntStream.range(0, KEYS + 100)
                .filter(i -> i % stride == 0)
                .mapToObj(i -> Key.of("a" + i))
                .sorted()
                .toList();
        StoreFixture singly = new StoreFixture(new MemoryEngine());
        singly.apply(txn -> putAll(txn, "a"));
        singly.apply(txn -> keys.forEach(key -> txn.deleteRange(KeyRange.ofKey(key), null)));
        store.apply(txn -> putAll(txn, "a"));
        assertThat(store.mvcc.range(RangeQuery.of(KeyRange.ALL, 0)).kvs()).isEqualTo(KEYS);
        Chunks.limit(store.mvcc, 30_000);

        store.apply(txn -> txn.deleteKeys(keys.iterator(), head -> {}));

        assertThat(rows(engine)).isEqualTo(rows(singly.engine));
        assertThat(store.mvcc.range(RangeQuery.of(KeyRange.ALL, 0)).kvs()).isEqualTo(KEYS - KEYS / stride);
        store.apply(txn -> assertThat(keys).allMatch(key -> txn.head(key) == null));
        for (int digit = 0; digit < 10; digit++) {
            KeyRange range = KeyRange.ofPrefix(Key.of("a" + digit));
            assertThat(store.mvcc.count(range, 3)).isEqualTo(singly.mvcc.count(range, 3));
        }
    }

    @Test
    void deletingAdjacentKeysAndTheirRowsNeedsFewLookupsAndRollsBack() {
        List<Key> keys =
                IntStream.range(0, KEYS).mapToObj(i -> Key.of("a" + i)).sorted().toList();
        store.apply(txn -> {
            putAll(txn, "a");
            // Some deleted rows do not exist.
            keys.stream()
                    .filter(key -> key.length() > 3)
                    .forEach(key -> txn.batch().put(Bucket.LEASE_KEY, key.bytes(), key.bytes()));
        });
        store.reopen(StoreFixture.CONFIG.withCache(0, 0));
        List<String> rows = rows(engine);
        AtomicInteger lookups = new AtomicInteger();
        engine.beforeGet = lookups::incrementAndGet;
        WriteTxn txn = store.mvcc.writer();
        txn.limitChunks(100_000);

        txn.deleteKeys(
                keys.iterator(),
                head -> txn.batch().delete(Bucket.LEASE_KEY, head.key().bytes()));

        assertThat(lookups).hasValueLessThan(KEYS / 10);
        assertThat(rows(engine)).isNotEqualTo(rows);
        store.reopenAfterCrash();
        assertThat(rows(engine)).isEqualTo(rows);
    }
}
