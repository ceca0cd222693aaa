package io.metastore.storage.mvcc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.storage.engine.EngineConfig;
import io.metastore.storage.engine.EngineException;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.engine.RocksEngine;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A read during a snapshot restore sees the old state or the new one, never a mix. */
@Timeout(20)
class ReplacedContentTest {
    private static final int OLD_KEYS = 3;
    private static final int NEW_KEYS = 10;

    @TempDir
    Path directory;

    private final InterruptedEngine engine = new InterruptedEngine(new MemoryEngine());
    private final ExecutorService reader = Executors.newSingleThreadExecutor();
    private StoreFixture store;
    private Path checkpoint;

    @BeforeEach
    void open() {
        checkpoint = directory.resolve("checkpoint");
        try (KvEngine ahead = new MemoryEngine()) {
            StoreFixture leader = new StoreFixture(ahead);
            putAll(leader, OLD_KEYS);
            putAll(leader, NEW_KEYS);
            leader.compact(leader.mvcc.currentRevision());
            leader.erase();
            ahead.checkpoint(checkpoint);
            leader.mvcc.close();
        }
        // Disable the cache, which would serve some reads from the old content.
        store = new StoreFixture(engine, StoreFixture.CONFIG.withCache(0, 0));
        putAll(store, OLD_KEYS);
    }

    @AfterEach
    void close() {
        reader.shutdownNow();
        store.mvcc.close();
        engine.close();
    }

    private static void putAll(StoreFixture fixture, int keys) {
        for (int i = 0; i < keys; i++) {
            fixture.put("k" + i, "v" + keys);
        }
    }

    /** Starts a read and waits briefly. The read should not complete before the restore does. */
    private <T> Future<T> readNow(Callable<T> read) {
        Future<T> result = reader.submit(read);
        try {
            result.get(200, TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException | InterruptedException readFailure) {
            // The caller checks the result later.
        }
        return result;
    }

    @Test
    void aReadSeesOneState() throws Exception {
        Future<?>[] read = new Future<?>[1];
        engine.afterRestore = () -> read[0] = readNow(() -> store.get("k0", 0));

        store.mvcc.restore(checkpoint);

        RangeResponse response = (RangeResponse) read[0].get();
        assertThat(response.getKvsList())
                .extracting(found -> found.getValue().toStringUtf8())
                .containsExactly("v" + NEW_KEYS);
    }

    @Test
    void countMatchesItsRevision() throws Exception {
        Future<?>[] read = new Future<?>[1];
        engine.beforeCounting = () -> read[0] = readNow(() -> store.mvcc.liveKeys());

        store.mvcc.restore(checkpoint);

        assertThat(read[0].get()).isEqualTo((long) NEW_KEYS);
    }

    /** The restored state may lack the history of the old revision, so a read at that revision would find no keys. */
    @Test
    void prefixesAreMeasuredInOneState() throws Exception {
        Future<?>[] read = new Future<?>[1];
        engine.afterRestore = () -> read[0] = readNow(() -> measured(store));

        store.mvcc.restore(checkpoint);

        PrefixReport report = (PrefixReport) read[0].get();
        assertThat(report.total().keys()).isEqualTo(NEW_KEYS);
    }

    private static PrefixReport measured(StoreFixture fixture) {
        PrefixQuery all = new PrefixQuery(Key.of(""), Key.of("/"), 1, 1, PrefixQuery.Order.KEYS);
        return new PrefixReader(fixture.mvcc, () -> 0).read(all);
    }

    /** A restore waits for all readers of the engine, and a full hash can take minutes. */
    @Test
    void hashDoesNotBlockRestore() throws Exception {
        replaceDuring(onDisk -> onDisk.hash(0));
    }

    /** A range read from a slow disk can take minutes. */
    @Test
    void longReadDoesNotBlockRestore() throws Exception {
        RangeRequest all = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k"))
                .setRangeEnd(ByteString.copyFromUtf8("l"))
                .build();
        replaceDuring(onDisk -> onDisk.range(all));
    }

    /** A count at an old revision scans all keys. */
    @Test
    void longCountDoesNotBlockRestore() throws Exception {
        replaceDuring(onDisk -> onDisk.mvcc.count(KeyRange.ofPrefix(Key.of("k")), 0));
    }

    @Test
    void prefixMeasurementDoesNotBlockRestore() throws Exception {
        replaceDuring(ReplacedContentTest::measured);
    }

    private void replaceDuring(Function<StoreFixture, Object> read) throws Exception {
        Path rocksCheckpoint = directory.resolve("rocks-checkpoint");
        KvEngine disk = RocksEngine.open(directory.resolve("rocks"), EngineConfig.DEFAULT);
        try (InterruptedEngine rocks = new InterruptedEngine(disk)) {
            StoreFixture onDisk = new StoreFixture(rocks);
            putAll(onDisk, 200);
            rocks.checkpoint(rocksCheckpoint);
            CountDownLatch reading = new CountDownLatch(1);
            Thread testThread = Thread.currentThread();
            int epoch = onDisk.mvcc.state().epoch();
            AtomicInteger readDuringRestore = new AtomicInteger();
            rocks.onEachRecord = () -> {
                if (Thread.currentThread() != testThread) {
                    reading.countDown();
                    while (onDisk.mvcc.state().epoch() == epoch) {
                        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
                    }
                    if (onDisk.mvcc.state().epoch() == epoch + 1) {
                        readDuringRestore.incrementAndGet();
                    }
                }
            };
            Future<Object> result = reader.submit(() -> read.apply(onDisk));
            reading.await();

            onDisk.mvcc.restore(rocksCheckpoint);

            assertThat(readDuringRestore)
                    .as("records of 200 that the restore waited for")
                    .hasValueBetween(1, 20);
            assertThat(result.get()).isEqualTo(read.apply(onDisk));
            onDisk.mvcc.close();
        }
    }

    /** A restart must not find the new content with the old key counts. */
    @Test
    void failedRestoreDoesNotPersistOldCounts() {
        engine.beforeCounting = () -> {
            throw new EngineException("a failing disk");
        };
        assertThatThrownBy(() -> store.mvcc.restore(checkpoint)).hasMessage("a failing disk");
        engine.beforeCounting = () -> {};

        store.reopen();

        assertThat(store.mvcc.count(KeyRange.ALL, 0)).isEqualTo(NEW_KEYS);
    }

    /** A lagging watcher must get a compaction error instead of an empty history. */
    @Test
    void historyReadDuringRestoreFailsAsCompacted() {
        Future<?>[] read = new Future<?>[1];
        engine.afterRestore = () -> read[0] = readNow(() -> store.changes(2, Long.MAX_VALUE));

        store.mvcc.restore(checkpoint);

        assertThatThrownBy(() -> read[0].get()).hasCauseInstanceOf(CompactedException.class);
    }
}
