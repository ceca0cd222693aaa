package io.metastore.storage.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.storage.engine.MemoryEngine;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The timing of a compaction must affect neither a watch that catches up by following its keys' versions nor the state
 * that replicas compare.
 */
@Tag("long")
class CompactionInterleavingTest {
    private static final KeyRange RANGE = KeyRange.ofPrefix(Key.of("a/"));

    /** Injects a write and a compaction at each engine operation of the catch-up in turn. */
    @ParameterizedTest
    @ValueSource(ints = {-1, 0, 2})
    void catchUpByKeyIsCompleteOrDeclined(int compactionOffset) throws CompactedException {
        for (int operation = 0; ; operation++) {
            InterruptedEngine engine = new InterruptedEngine(new MemoryEngine());
            StoreFixture store = new StoreFixture(engine, StoreFixture.CONFIG.withCache(1 << 20, 0));
            long from = writeSparseHistory(store);
            long to = store.mvcc.currentRevision();
            List<Revision> expected = store.changes(from, to).stream()
                    .filter(change -> RANGE.contains(change.key()))
                    .map(Change::revision)
                    .toList();
            int[] countdown = {operation};
            engine.beforeGet = () -> {
                if (countdown[0]-- == 0) {
                    store.compact(from + compactionOffset);
                    store.put("a/1", "again");
                    store.delete("a/2");
                    store.erase();
                }
            };
            engine.onEachRecord = engine.beforeGet;

            List<Revision> found = new ArrayList<>();
            long next = store.mvcc.changesIn(RANGE, from, 1, change -> found.add(change.revision()));

            boolean declined = store.mvcc.compactedRevision() >= from;
            assertThat(next).as("operation %d", operation).isEqualTo(declined ? from : to + 1);
            assertThat(found).as("operation %d", operation).isEqualTo(declined ? List.of() : expected);
            if (countdown[0] >= 0) {
                assertThat(operation).isPositive();
                return;
            }
        }
    }

    /** A recreated key links to its tombstone only if the compaction is in the same batch. */
    @Test
    void replicasAgreeWhetherOrNotACompactionEndsTheBatch() {
        assertThat(recreateAfterCompaction(true)).isEqualTo(recreateAfterCompaction(false));
    }

    private static List<Object> recreateAfterCompaction(boolean endsBatch) {
        StoreFixture store = new StoreFixture(new MemoryEngine());
        store.put("a", "1");
        store.delete("a");
        long revision = store.put("b", "1");
        store.mvcc.writer().compact(revision);
        if (endsBatch) {
            store.mvcc.writer().commit();
        }
        store.put("a", "2");
        List<Object> observed = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            store.erase();
            observed.add(List.of(
                    store.hash(0),
                    store.mvcc.hash(),
                    store.mvcc.compactionHashes(),
                    store.mvcc.dbSize().inUse(),
                    store.get("a", store.mvcc.compactedRevision())));
            store.compact(store.put("b", "2"));
        }
        return observed;
    }

    /** Returns the revision to watch from. */
    private static long writeSparseHistory(StoreFixture store) {
        store.put("a/1", "");
        store.put("a/2", "");
        long from = store.delete("a/1");
        store.put("a/2", "");
        store.apply(txn -> {
            txn.put(Key.of("a/3"), ByteString.EMPTY, 0);
            txn.deleteRange(RANGE, null);
            txn.put(Key.of("a/2"), ByteString.EMPTY, 0);
        });
        for (int i = 0; i < 8; i++) {
            store.put("b", "v".repeat(64 << 10));
        }
        return from;
    }
}
