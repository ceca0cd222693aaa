package io.metastore.storage.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.rpc.RangeRequest.SortOrder;
import io.metastore.api.rpc.RangeRequest.SortTarget;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.internal.count.LiveDelta;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import io.metastore.storage.mvcc.internal.txn.IndexCursor;
import io.metastore.storage.mvcc.internal.txn.ReadTxn;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** The read indexes must not make a small read large, blocking or dependent on compacted history. */
class ReadCacheLimitsTest {
    private static final KeyRange RANGE = KeyRange.ofPrefix(Key.of("a/"));
    private static final RangeQuery FIRST =
            new RangeQuery(RANGE, 0, 1, SortOrder.NONE, SortTarget.KEY, false, false, 0, 0, 0, 0);

    private final InterruptedEngine engine = new InterruptedEngine(new MemoryEngine());
    private final StoreFixture store = new StoreFixture(engine);

    @Test
    void pageOfLongKeysIsBoundedInBytes() {
        int keyBytes = 256 << 10;
        for (int i = 0; i < 128; i++) {
            store.put("a/" + i + "k".repeat(keyBytes), "");
        }
        AtomicLong loaded = new AtomicLong();
        engine.onEachRecord = () -> loaded.addAndGet(keyBytes);

        store.apply(txn -> txn.forEachMetadata(RANGE, head -> false));

        assertThat(loaded.get()).isLessThan(12 << 20);
    }

    @Test
    void eventLoopReadDoesNotWaitWhileCountsArePublished() throws Exception {
        long revision = store.put("a/1", "");
        FutureTask<RangeResult> read = new FutureTask<>(() -> store.mvcc.rangeIfHot(FIRST));
        Thread eventLoop = new Thread(read);

        store.mvcc.state().counts().publish(List.of(new LiveDelta(Key.of("b"), revision + 1, 1)), 1, () -> {
            eventLoop.start();
            while (!read.isDone() && eventLoop.getState() != Thread.State.WAITING) {
                Thread.yield();
            }
            assertThat(read.isDone()).as("returned without waiting").isTrue();
        });

        assertThat(read.get()).isNull();
    }

    @Test
    void oldRevisionReadDoesNotSlowCurrentReadsAfterCompaction() {
        long old = store.put("a/z", "");
        for (int i = 0; i < 10_000; i++) {
            store.put("a/" + i, "");
            store.delete("a/" + i);
        }
        store.mvcc.range(FIRST);
        int before = pagesOfCurrentRead();

        store.mvcc.range(RangeQuery.of(RANGE, old));
        store.compact(store.put("a/z", ""));
        store.erase();
        store.mvcc.range(FIRST);

        assertThat(pagesOfCurrentRead()).isLessThanOrEqualTo(2 * before);
        assertThat(store.mvcc.rangeIfHot(FIRST)).isNotNull();
    }

    @Test
    void versionReturnedByAReadKeepsItsValueAfterCompaction() {
        String value = "v".repeat(2000);
        store.put("a/1", value);
        KeyVersion head = store.mvcc.read(view -> view.head(Key.of("a/1"))).stored;

        store.compact(store.put("a/1", "new"));
        store.erase();

        assertThat(head.value().toStringUtf8()).isEqualTo(value);
    }

    private int pagesOfCurrentRead() {
        IndexCursor cursor =
                new IndexCursor(ReadTxn.begin(store.mvcc.state()), RANGE, false, store.mvcc.currentRevision(), true);
        int pages = 0;
        while (cursor.nextPage()) {
            pages++;
        }
        return pages;
    }
}
