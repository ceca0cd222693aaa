package io.metastore.raft.internal.snapshot;

import static io.metastore.raft.internal.snapshot.ReplayPrefetcher.MAX_DISTANCE;
import static io.metastore.raft.internal.snapshot.ReplayPrefetcher.MAX_ENTRY_BYTES;
import static io.metastore.raft.internal.snapshot.ReplayPrefetcher.MIN_DISTANCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.raft.log.LogOptions;
import io.metastore.raft.log.LogRecord;
import io.metastore.raft.log.SegmentedLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class ReplayPrefetcherTest {
    private static final long LARGE = 100;
    private static final long LAST = 400;

    private final List<Long> prefetched = new CopyOnWriteArrayList<>();
    private final List<Thread> threads = new CopyOnWriteArrayList<>();
    private long now;
    private boolean waitsForDisk;
    private SegmentedLog log;
    private ReplayPrefetcher prefetcher;

    @BeforeEach
    void open(@TempDir Path dir) throws IOException {
        log = SegmentedLog.open(dir, new LogOptions(1 << 20, 1 << 20, false), false);
        append(1, LAST);
        prefetcher = new ReplayPrefetcher(
                log, data -> prefetched.add(data.getLong()), () -> waitsForDisk, this::newThread, () -> now);
    }

    @AfterEach
    void close() throws Exception {
        prefetcher.close();
        log.close();
    }

    @Test
    void prefetchesEachSmallEntryInTheLookaheadWindowOnce() throws InterruptedException {
        waitsForDisk = true;
        prefetcher.applying(1);
        waitsForDisk = false;
        prefetcher.applying(MIN_DISTANCE);
        for (Thread thread : threads) {
            thread.join();
        }

        assertThat(prefetched)
                .containsExactlyInAnyOrderElementsOf(
                        LongStream.rangeClosed(1 + MIN_DISTANCE, MIN_DISTANCE + MAX_DISTANCE)
                                .filter(index -> index != LARGE)
                                .boxed()
                                .toList());
    }

    @Test
    void isIdleWhileTheCachesAreWarm() throws IOException {
        prefetcher.applying(1);
        prefetcher.start();
        now += Duration.ofMinutes(1).toNanos();
        prefetcher.applying(LAST);
        append(LAST + 1, 2 * LAST);
        prefetcher.applying(LAST + 1);

        assertThat(threads).isEmpty();
    }

    private Thread newThread(Runnable task) {
        Thread thread = new Thread(task);
        threads.add(thread);
        return thread;
    }

    private void append(long first, long last) throws IOException {
        for (long index = first; index <= last; index++) {
            ByteBuffer data = ByteBuffer.allocate(index == LARGE ? MAX_ENTRY_BYTES + 1 : Long.BYTES);
            log.append(index, List.of(new LogRecord(1, LogRecord.DATA, 0, data.putLong(0, index))));
        }
    }
}
