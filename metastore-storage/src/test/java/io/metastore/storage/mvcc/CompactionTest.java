package io.metastore.storage.mvcc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.EngineConfig;
import io.metastore.storage.engine.EngineException;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.engine.RocksEngine;
import io.metastore.storage.mvcc.internal.compaction.Erasure;
import io.metastore.storage.mvcc.internal.record.HistoryCursor;
import io.metastore.storage.mvcc.internal.record.RecordHeader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class CompactionTest {
    private final KvEngine engine = new MemoryEngine();
    private StoreFixture store = new StoreFixture(engine);

    @Test
    void keepsNewestRecordsAndDropsTombstonesBelowCompactRevision() {
        store.put("a", "1"); // revision 2
        store.put("a", "2"); // revision 3
        store.put("b", "1"); // revision 4
        store.delete("b"); // revision 5
        store.put("c", "1"); // revision 6
        store.put("a", "3"); // revision 7
        store.compact(6);
        assertThat(revisions()).hasSize(6);
        store.erase();

        assertThat(revisions()).containsExactly("3.0", "6.0", "7.0");
        assertThat(keys()).containsExactly("a", "c");
    }

    @Test
    void keepsTombstoneAtCompactRevisionUntilNextCompaction() {
        store.put("a", "1"); // revision 2
        store.delete("a"); // revision 3
        store.put("b", "1"); // revision 4
        store.compact(3);
        store.erase();
        assertThat(revisions()).containsExactly("3.0t", "4.0");
        assertThat(keys()).containsExactly("a", "b");

        store.compact(4);
        store.erase();
        assertThat(revisions()).containsExactly("4.0");
        assertThat(keys()).containsExactly("b");
    }

    @Test
    void largeCompactionFreesDiskSpaceWithoutFurtherWrites(@TempDir Path directory) throws InterruptedException {
        try (KvEngine rocks = RocksEngine.open(directory.resolve("state"), EngineConfig.DEFAULT)) {
            store = new StoreFixture(rocks, MvccConfig.DEFAULT);
            // Few enough that the deletions fit into one write buffer, which only the compaction then flushes.
            for (int i = 0; i < 15_000; i++) {
                store.put(
                        "a" + i,
                        Stream.generate(UUID::randomUUID).limit(6).toList().toString());
            }
            rocks.flush();
            long filled = rocks.bytesUsed();
            store.deleteRange("a", "b");
            store.compact(store.put("b", "stays"));
            store.erase();

            while (rocks.bytesUsed() > filled / 10) {
                Thread.sleep(10); // bounded by the class's @Timeout
            }
            store.reopen();
            assertThat(store.get("b", 0).getCount()).isOne();
            store.mvcc.close();
        }
    }

    @Test
    void aLargeCompactionFinishesThoughItsFlushFails() {
        InterruptedEngine full = new InterruptedEngine(engine);
        store = new StoreFixture(full, MvccConfig.DEFAULT);
        for (int i = 0; i < 30_000; i++) {
            store.put("a", "1");
        }
        AtomicInteger flushes = new AtomicInteger();
        full.beforeFlush = () -> {
            flushes.incrementAndGet();
            throw new EngineException("no space left");
        };
        store.compact(30_000);
        store.erase();

        assertThat(flushes).hasValue(1);
        assertThat(store.mvcc.compactor().erased(30_000)).isCompleted();
    }

    @Test
    void aKeyPutAgainAfterItsTombstoneStays() {
        store.put("a", "1"); // revision 2
        store.delete("a"); // revision 3
        store.put("a", "2"); // revision 4
        store.put("b", "1"); // revision 5
        store.compact(5);
        store.erase();

        assertThat(revisions()).containsExactly("4.0", "5.0");
        assertThat(keys()).containsExactly("a", "b");
        assertThat(store.get("a", 0).getKvs(0).getVersion()).isEqualTo(1);
    }

    @Test
    void aKeyPutWhileItsTombstoneIsBeingErasedStays() {
        store.put("a", "1"); // revision 2
        store.delete("a"); // revision 3
        store.put("b", "1"); // revision 4
        store.compact(4);
        WriteTxn txn = store.mvcc.writer();
        txn.begin();
        txn.put(Key.of("a"), ByteString.copyFromUtf8("2"), 0);
        txn.end();
        store.erase();
        txn.commit();

        assertThat(store.get("a", 0).getKvs(0).getValue().toStringUtf8()).isEqualTo("2");
        assertThat(keys()).containsExactly("a", "b");
        store.compact(5);
        store.erase();
        assertThat(revisions()).containsExactly("4.0", "5.0");
    }

    @Test
    void compactionReducesSizeInUseAndOnlyDefragmentationReducesAllocatedSize() {
        assertThat(store.mvcc.dbSize().allocated()).isLessThan(50 << 10);
        store.put("b", "1");
        long small = store.mvcc.dbSize().inUse();
        for (int i = 0; i < 100; i++) {
            store.put("a", "x".repeat(1000));
        }
        store.delete("a");
        store.put("b", "2");
        long full = store.mvcc.dbSize().allocated();
        assertThat(full).isGreaterThan(small + 100_000);
        assertThat(store.mvcc.dbSize().inUse()).isEqualTo(full);

        store.compact(store.mvcc.currentRevision());
        store.erase();
        assertThat(store.mvcc.dbSize().inUse()).isEqualTo(small);
        assertThat(store.mvcc.dbSize().allocated()).isEqualTo(full);

        store.reopen();
        assertThat(store.mvcc.dbSize().inUse()).isEqualTo(small);
        assertThat(store.mvcc.dbSize().allocated()).isEqualTo(full);
        store.mvcc.defragment();
        assertThat(store.mvcc.dbSize().allocated()).isEqualTo(small);
        store.reopen();
        assertThat(store.mvcc.dbSize().allocated()).isEqualTo(small);
    }

    @Test
    void resumesAfterRestartAndCountsNothingTwice() {
        for (int i = 0; i < 100; i++) {
            store.put("k" + i % 10, "v");
        }
        long all = store.mvcc.dbSize().inUse();
        long one = (all - new StoreFixture(new MemoryEngine()).mvcc.dbSize().inUse()) / 100;
        store.compact(store.mvcc.currentRevision());
        Erasure cutShort = new Erasure(store.mvcc.state(), new Erasure.Job(-1, 101, false));
        assertThat(cutShort.slice()).isFalse();
        assertThat(cutShort.slice()).isFalse();
        store.reopen();
        assertThat(store.mvcc.compactedRevision()).isEqualTo(101);
        assertThat(store.mvcc.compactor().erased(101)).isNotDone();
        store.erase();

        assertThat(store.mvcc.compactor().erased(101)).isDone();
        assertThat(revisions()).hasSize(10);
        assertThat(store.mvcc.dbSize().inUse()).isBetween(all - 91 * one, all - 89 * one);
        store.reopen();
        assertThat(store.mvcc.compactor().erased(101)).isDone();
    }

    @Test
    void restartWithTwoUnfinishedCompactionsLeavesNoTombstone() {
        store.apply(txn -> {
            for (int i = 0; i < 5; i++) {
                txn.put(Key.of("k" + i), ByteString.EMPTY, 0);
            }
        }); // revision 2
        store.deleteRange("k", "l"); // revision 3
        store.put("b", "1"); // revision 4
        store.compact(3);
        Erasure cutShort = new Erasure(store.mvcc.state(), new Erasure.Job(-1, 3, false));
        assertThat(cutShort.slice()).isFalse();
        assertThat(cutShort.slice()).isFalse(); // has scanned the first of five tombstones
        store.compact(4);
        store.reopen();
        store.erase();

        assertThat(revisions()).containsExactly("4.0");
        assertThat(keys()).containsExactly("b");
    }

    @Test
    void currentRevisionSurvivesCompactionOfAllRecords() {
        store.put("a", "1");
        store.delete("a");
        store.put("b", "1");
        store.delete("b");
        store.compact(5);
        store.erase();
        store.reopen();
        assertThat(store.mvcc.currentRevision()).isEqualTo(5);
        assertThat(revisions()).containsExactly("5.0t");
    }

    @Test
    void backgroundCompactorDeletesRecordsAndStops() throws Exception {
        store.mvcc.compactor().start();
        for (int i = 0; i < 50; i++) {
            store.put("a", "" + i);
        }
        store.compact(30);
        CompletableFuture<Void> first = store.mvcc.compactor().erased(30);
        store.compact(51);
        CompletableFuture<Void> second = store.mvcc.compactor().erased(51);
        first.get(30, TimeUnit.SECONDS);
        second.get(30, TimeUnit.SECONDS);
        assertThat(revisions()).containsExactly("51.0");
        assertThat(store.hash(30)).endsWith(" -1 30");
        assertThat(store.hash(51)).endsWith(" 30 51");

        store.mvcc.close();
        assertThat(Thread.getAllStackTraces().keySet().stream().map(Thread::getName))
                .doesNotContain("compact");
    }

    @Test
    void restoringCompactedSnapshotNotifiesWaiters(@TempDir Path directory) throws Exception {
        Path checkpoint = directory.resolve("checkpoint");
        try (KvEngine ahead = new MemoryEngine()) {
            StoreFixture leader = new StoreFixture(ahead);
            leader.put("a", "1");
            leader.put("a", "2");
            leader.compact(3);
            leader.erase();
            ahead.checkpoint(checkpoint);
            leader.mvcc.close();
        }
        store.put("a", "1");
        store.put("a", "2");
        store.compact(3);
        CompletableFuture<Void> erased = store.mvcc.compactor().erased(3);
        CompletableFuture<Thread> completingThread = erased.thenApply(done -> Thread.currentThread());
        assertThat(erased).isNotDone();

        store.mvcc.restore(checkpoint);
        store.mvcc.compactor().start();

        // A callback on the restoring thread would block the whole store.
        assertThat(completingThread.get(30, TimeUnit.SECONDS).getName()).isEqualTo("compact");
        store.mvcc.close();
    }

    @Test
    void closeCancelsWaiters() {
        store = new StoreFixture(engine, MvccConfig.DEFAULT.withCompaction(1, Duration.ofMinutes(5)));
        store.mvcc.compactor().start();
        for (int i = 0; i < 50; i++) {
            store.put("a", "" + i);
        }
        store.compact(51);
        CompletableFuture<Void> erased = store.mvcc.compactor().erased(51);
        store.mvcc.close();
        assertThat(erased).isCompletedExceptionally();
    }

    /** Simulates a hung disk. */
    @Test
    void closeTimesOutOnStuckCompactionStep() throws Exception {
        InterruptedEngine disk = new InterruptedEngine(engine);
        store = new StoreFixture(disk);
        store.put("a", "1");
        store.compact(2);
        CompletableFuture<Void> erased = store.mvcc.compactor().erased(2);
        CompletableFuture<Void> writes = new CompletableFuture<>();
        CompletableFuture<Void> resumeWrite = new CompletableFuture<>();
        disk.beforeWrite = () -> {
            writes.complete(null);
            resumeWrite.join();
        };
        store.mvcc.compactor().start();
        writes.get(30, TimeUnit.SECONDS);

        store.mvcc.compactor().close(1);

        assertThat(erased).isCompletedExceptionally();
        resumeWrite.complete(null);
        store.mvcc.close();
    }

    @Test
    void waitFailsImmediatelyAfterCompactorFailure() {
        store.mvcc.compactor().observe(new CompactionObserver() {
            @Override
            public void slice(long nanos) {
                throw new IllegalStateException("a failure");
            }

            @Override
            public void finished(long nanos, long erased) {}
        });
        store.put("a", "1");
        store.put("a", "2");
        store.compact(2);
        CompletableFuture<Void> before = store.mvcc.compactor().erased(2);
        store.mvcc.compactor().start();
        assertThatThrownBy(() -> before.get(30, TimeUnit.SECONDS)).isNotInstanceOf(TimeoutException.class);

        store.compact(3);
        assertThat(store.mvcc.compactor().erased(3)).isCompletedExceptionally();
        store.mvcc.close();
    }

    private List<String> revisions() {
        List<String> revisions = new ArrayList<>();
        try (HistoryCursor cursor = store.mvcc.state().history().walk(0, 0, Long.MAX_VALUE)) {
            while (cursor.next()) {
                RecordHeader entry = cursor.record();
                assertThat(entry.isAt(cursor.main(), cursor.sub())).isTrue();
                revisions.add(entry.revision() + (entry.tombstone() ? "t" : ""));
            }
        }
        return revisions;
    }

    private List<String> keys() {
        List<String> keys = new ArrayList<>();
        try (Cursor cursor = engine.cursor(Bucket.KV, null, null)) {
            while (cursor.next()) {
                keys.add(Key.of(cursor.key()).toString());
            }
        }
        return keys;
    }
}
