package io.metastore.raft.log;

import static io.metastore.raft.log.LogFixture.SEGMENT_BYTES;
import static io.metastore.raft.log.LogFixture.SMALL;
import static io.metastore.raft.log.LogFixture.SMALL_DURABLE;
import static io.metastore.raft.log.LogFixture.append;
import static io.metastore.raft.log.LogFixture.assertHolds;
import static io.metastore.raft.log.LogFixture.open;
import static io.metastore.raft.log.LogFixture.record;
import static io.metastore.raft.log.LogFixture.segmentFiles;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.raft.OpenFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class SegmentedLogTest {

    @TempDir
    Path dir;

    @Test
    void startsEmpty() throws IOException {
        try (SegmentedLog log = open(dir)) {
            assertHolds(log, 1, 0, 0, 0);
            assertThat(log.lastTerm()).isZero();
        }
    }

    @Test
    void keepsEntriesAcrossReopening() throws IOException {
        try (SegmentedLog log = SegmentedLog.open(dir, SMALL_DURABLE, false)) {
            append(log, 10, 1, 100);
            append(log, 11, 1, 100);
            append(log, 25, 1, 100);
            assertHolds(log, 1, 25, 1, 100);
        }
        try (SegmentedLog log = open(dir)) {
            assertHolds(log, 1, 25, 1, 100);
            assertThat(log.lastTerm()).isEqualTo(1);
            assertThat(log.markedIndexes()).containsExactly(10L, 20L);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void reportsEachAppendAndOnlyRealFsyncs(boolean fsync) throws Exception {
        List<String> events = new ArrayList<>();
        LogObserver observer = new LogObserver() {
            @Override
            public void written(long bytes, long nanos) {}

            @Override
            public void synced(long nanos) {
                events.add("synced");
            }

            @Override
            public void appended(long firstIndex, long lastIndex) {
                events.add(firstIndex + "-" + lastIndex);
            }
        };
        try (SegmentedLog log = SegmentedLog.open(dir, new LogOptions(1 << 20, 1 << 20, fsync, observer), false)) {
            events.clear();
            append(log, 10, 1, 100);
            append(log, 11, 1, 100);

            assertThat(events)
                    .isEqualTo(fsync ? List.of("synced", "1-10", "synced", "11-11") : List.of("1-10", "11-11"));
        }
    }

    @Test
    void continuesWithoutFsyncAfterItsDirectoryWasDeleted() throws Exception {
        Path own = dir.resolve("log");
        try (SegmentedLog log = SegmentedLog.open(own, SMALL, false)) {
            fillAndRemove(log, own);

            append(log, 400, 1, 400);

            assertHolds(log, 150, 400, 1, 400);
        }
    }

    @Test
    void failsWithFsyncAfterItsDirectoryWasDeleted() throws Exception {
        Path own = dir.resolve("log");
        try (SegmentedLog log = SegmentedLog.open(own, SMALL_DURABLE, false)) {
            fillAndRemove(log, own);

            assertThatThrownBy(() -> append(log, 400, 1, 400)).hasMessageContaining("cannot create a log segment");
        }
    }

    /** The log then misses its live, recycled and preallocated segments. */
    private void fillAndRemove(SegmentedLog log, Path own) throws Exception {
        append(log, 200, 1, 400);
        log.truncatePrefix(150);
        log.awaitBackground();
        Files.move(own, dir.resolve("removed"));
    }

    @Test
    void scannedLogStaysUsableAfterItsScanIsClosed() throws IOException {
        try (SegmentedLog log = open(dir)) {
            for (int i = 1; i <= 40; i++) {
                append(log, i * 5L, 3, 400);
            }
        }
        LogScan scan = LogScan.start(dir, Thread::new);
        try (SegmentedLog log = SegmentedLog.open(dir, SMALL_DURABLE, true, scan)) {
            scan.close();
            append(log, 201, 3, 400);
            assertHolds(log, 1, 201, 3, 400);
        }
    }

    @Test
    void corruptionFoundByAScanFailsTheOpen() throws IOException {
        try (SegmentedLog log = open(dir)) {
            append(log, 5, 1, 100);
        }
        Files.write(segmentFiles(dir).get(0), new byte[100]);

        try (LogScan scan = LogScan.start(dir, Thread::new)) {
            assertThatThrownBy(() -> SegmentedLog.open(dir, SMALL_DURABLE, false, scan))
                    .isInstanceOf(LogDamagedException.class)
                    .hasMessageContaining("not the header of a segment");
        }
    }

    @Test
    void rollsOverToANewSegmentWhenOneIsFull() throws IOException {
        try (SegmentedLog log = open(dir)) {
            for (int i = 1; i <= 40; i++) {
                append(log, i * 5L, 3, 400);
            }
            assertHolds(log, 1, 200, 3, 400);
        }
        assertThat(segmentFiles(dir)).hasSizeGreaterThan(5);
        try (SegmentedLog log = open(dir)) {
            assertHolds(log, 1, 200, 3, 400);
            append(log, 201, 3, 400);
        }
        try (SegmentedLog log = open(dir)) {
            assertHolds(log, 1, 201, 3, 400);
        }
    }

    @Test
    void filesNeverChangeTheirSize() throws IOException {
        try (SegmentedLog log = open(dir)) {
            for (int i = 1; i <= 40; i++) {
                append(log, i * 5L, 3, 400);
                for (Path file : segmentFiles(dir)) {
                    assertThat(file).hasSize(SEGMENT_BYTES);
                }
            }
        }
    }

    @Test
    void acceptsAnEntryLargerThanASegment() throws IOException {
        try (SegmentedLog log = open(dir)) {
            append(log, 3, 1, 100);
            append(log, 4, 1, 10 * SEGMENT_BYTES);
            append(log, 9, 1, SEGMENT_BYTES);
        }
        try (SegmentedLog log = open(dir)) {
            assertThat(log.lastIndex()).isEqualTo(9);
            assertThat(log.read(3)).isEqualTo(record(3, 1, 100));
            assertThat(log.read(4)).isEqualTo(record(4, 1, 10 * SEGMENT_BYTES));
            assertThat(log.read(9)).isEqualTo(record(9, 1, SEGMENT_BYTES));
        }
    }

    @Test
    void acceptsAnEmptyEntry() throws IOException {
        try (SegmentedLog log = open(dir)) {
            append(log, 3, 1, 0);
        }
        try (SegmentedLog log = open(dir)) {
            assertHolds(log, 1, 3, 1, 0);
        }
    }

    @Test
    void prefixTruncationRecyclesSegmentFiles() throws Exception {
        Set<Object> files;
        try (SegmentedLog log = open(dir)) {
            append(log, 30, 1, 400);
            append(log, 60, 1, 400);
            append(log, 90, 1, 400);
            files = fileKeys();
            log.truncatePrefix(80);
            assertThat(log.firstIndex()).isEqualTo(80);
            assertThat(log.read(79)).isNull();
            long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(10);
            while (segmentFiles(dir).size() > 3 && System.nanoTime() < deadline) {
                Thread.onSpinWait();
            }
            append(log, 120, 1, 400);
            append(log, 150, 1, 400);
            assertHolds(log, 80, 150, 1, 400);
        }
        assertThat(fileKeys()).as("inodes are reused").containsAnyElementsOf(files);
        assertThat(segmentFiles(dir).get(0).getFileName().toString()).isGreaterThan("0000000000000002.log");
        try (SegmentedLog log = open(dir)) {
            assertHolds(log, 80, 150, 1, 400);
            assertThat(log.markedIndexes()).containsExactly(80L, 90L, 100L, 110L, 120L, 130L, 140L, 150L);
        }
    }

    private Set<Object> fileKeys() throws IOException {
        return segmentFiles(dir).stream()
                .map(file -> {
                    try {
                        return Files.getAttribute(file, "unix:ino");
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                })
                .collect(Collectors.toSet());
    }

    @Test
    void suffixTruncationSurvivesReopening() throws IOException {
        try (SegmentedLog log = open(dir)) {
            append(log, 100, 1, 400);
            log.truncateSuffix(55);
            assertHolds(log, 1, 55, 1, 400);
            assertThat(log.markedIndexes()).containsExactly(10L, 20L, 30L, 40L, 50L);
            append(log, 60, 2, 400);
            assertThat(log.lastTerm()).isEqualTo(2);
            log.truncateSuffix(57);
            append(log, 58, 3, 10);
            log.truncateSuffix(57);
            assertThat(log.lastTerm()).isEqualTo(2);
        }
        try (SegmentedLog log = open(dir)) {
            assertThat(log.lastIndex()).isEqualTo(57);
            assertThat(log.lastTerm()).isEqualTo(2);
            assertThat(log.read(55)).isEqualTo(record(55, 1, 400));
            assertThat(log.read(56)).isEqualTo(record(56, 2, 400));
            assertThat(log.read(58)).isNull();
            log.truncateSuffix(0);
            assertHolds(log, 1, 0, 0, 0);
            assertThat(log.lastTerm()).isZero();
        }
        try (SegmentedLog log = open(dir)) {
            assertHolds(log, 1, 0, 0, 0);
        }
    }

    @Test
    void resetRestartsTheLogAtTheGivenIndex() throws IOException {
        try (SegmentedLog log = open(dir)) {
            append(log, 100, 1, 400);
            log.reset(1000);
            assertHolds(log, 1000, 999, 0, 0);
        }
        try (SegmentedLog log = open(dir)) {
            assertHolds(log, 1000, 999, 0, 0);
            append(log, 1100, 2, 400);
        }
        try (SegmentedLog log = open(dir)) {
            assertHolds(log, 1000, 1100, 2, 400);
            log.truncatePrefix(5000);
            assertHolds(log, 5000, 4999, 0, 0);
        }
        try (SegmentedLog log = open(dir)) {
            assertHolds(log, 5000, 4999, 0, 0);
        }
    }

    @Test
    void refusesAGapAndWritesNothingAfterIt() throws IOException {
        SegmentedLog log = open(dir);
        append(log, 5, 1, 100);
        assertThatThrownBy(() -> log.append(7, List.of(record(7, 1, 100)))).hasMessageContaining("cannot follow");
        assertThatThrownBy(() -> log.append(6, List.of(record(6, 1, 100)))).hasMessageContaining("already failed");
        assertThatThrownBy(() -> log.truncateSuffix(3)).hasMessageContaining("already failed");
        log.close();
        try (SegmentedLog reopened = open(dir)) {
            assertHolds(reopened, 1, 5, 1, 100);
        }
    }

    /** The disk may be full, and the partial file would hold the remaining space. */
    @Test
    void failedPreallocationLeavesNoFile() throws Exception {
        try (SegmentedLog log = open(dir)) {
            Files.createDirectories(Segment.fileOf(dir, 2).resolve("in the way"));
            append(log, 10, 1, 400);
            log.awaitBackground();
            assertThat(dir.resolve("%016x.tmp".formatted(2))).doesNotExist();
        }
    }

    /** On a failed disk, the deletion can fail too. */
    @Test
    void reportsThePreallocationErrorEvenIfCleanupFails() throws IOException {
        try (SegmentedLog log = open(dir)) {
            Files.createDirectories(dir.resolve("%016x.tmp".formatted(2)).resolve("in the way"));
            assertThatThrownBy(() -> append(log, 40, 1, 400)).hasStackTraceContaining("Is a directory");
        }
    }

    /** Recycled files may hold the only space left on the disk. */
    @Test
    void usesRecycledFilesAfterAFailedPreallocation() throws Exception {
        try (SegmentedLog log = open(dir)) {
            append(log, 30, 1, 400);
            append(log, 60, 1, 400);
            long next = log.active().id + 2;
            Path taken = Segment.fileOf(dir, next);
            Files.createDirectories(taken.resolve("in the way"));
            append(log, 90, 1, 400);
            assertThat(log.active().id).isEqualTo(next - 1);
            log.truncatePrefix(80);
            log.awaitBackground();
            int dropped = freeFiles();
            assertThat(dropped).isGreaterThan(2);
            Files.delete(taken.resolve("in the way"));
            Files.delete(taken);

            // This uses two recycled files: one for the next segment and one to preallocate its successor.
            append(log, 99, 1, 400);
            log.awaitBackground();
            assertThat(log.active().id).isEqualTo(next);
            assertThat(freeFiles()).isEqualTo(dropped - 2);
            assertHolds(log, 80, 99, 1, 400);
        }
    }

    private int freeFiles() throws IOException {
        try (Stream<Path> files = Files.list(dir)) {
            return (int) files.filter(file -> file.toString().endsWith(".free")).count();
        }
    }

    /** Otherwise recovery would find a gap between segments. */
    @Test
    void dropsSegmentsOldestFirst() throws IOException {
        Path taken = dir.resolve("%016x.free".formatted(1));
        try (SegmentedLog log = open(dir)) {
            append(log, 30, 1, 400);
            append(log, 60, 1, 400);
            append(log, 90, 1, 400);
            Files.createDirectories(taken.resolve("in the way"));
            log.truncatePrefix(80);
        }
        Files.delete(taken.resolve("in the way"));
        Files.delete(taken);
        try (SegmentedLog log = open(dir)) {
            assertHolds(log, 80, 90, 1, 400);
        }
    }

    @Test
    void readsSurviveAnInterrupt() throws IOException {
        try (SegmentedLog log = open(dir)) {
            append(log, 100, 1, 400);
            Thread.currentThread().interrupt();
            assertThat(log.read(1)).isEqualTo(record(1, 1, 400));
            assertThat(Thread.interrupted()).isTrue();
            assertThat(log.read(99)).isEqualTo(record(99, 1, 400));
            append(log, 101, 1, 400);
            assertHolds(log, 1, 101, 1, 400);
        }
    }

    @Test
    void filesAreAccessibleOnlyToTheOwner() throws IOException {
        try (SegmentedLog log = open(dir.resolve("log"))) {
            append(log, 50, 1, 400);
        }
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(dir.resolve("log"))))
                .isEqualTo("rwx------");
        for (Path file : segmentFiles(dir.resolve("log"))) {
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                    .isEqualTo("rw-------");
        }
    }

    @Test
    void leavesNoThreadAndNoFileOpen() throws IOException {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        SegmentedLog log = SegmentedLog.open(dir, SMALL, false);
        append(log, 100, 1, 400);
        log.truncatePrefix(50);
        assertThat(log.read(60)).isNotNull();
        log.close();
        log.close();
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(10);
        while (hasMoreThreadsThan(before) && System.nanoTime() < deadline) {
            Thread.onSpinWait();
        }
        assertThat(hasMoreThreadsThan(before)).isFalse();
        OpenFiles.assertNoneUnder(dir);
        assertThatThrownBy(() -> log.read(60)).hasMessageContaining("closed");
        assertThatThrownBy(() -> append(log, 101, 1, 1)).hasMessageContaining("closed");
    }

    /** Blocks an append between its write and its fsync. */
    private static final class SlowDisk implements LogObserver {
        final CountDownLatch written = new CountDownLatch(1);
        final CountDownLatch resume = new CountDownLatch(1);
        volatile boolean slow;

        @Override
        public void written(long bytes, long nanos) {
            if (slow) {
                written.countDown();
                try {
                    resume.await();
                } catch (InterruptedException e) {
                    throw new AssertionError(e);
                }
            }
        }

        @Override
        public void synced(long nanos) {}
    }

    /** Otherwise close would write its final frame at the same offset as the append. */
    @Test
    void closeWaitsForAnInFlightWrite() throws Exception {
        SlowDisk disk = new SlowDisk();
        SegmentedLog log = SegmentedLog.open(dir, new LogOptions(SEGMENT_BYTES, SEGMENT_BYTES, true, disk), false);
        append(log, 5, 1, 100);
        disk.slow = true;
        CompletableFuture<Void> appended = inBackground(() -> append(log, 6, 1, 100));
        disk.written.await();

        CompletableFuture<Void> closed = inBackground(log::close);
        assertThatThrownBy(() -> closed.get(200, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
        disk.resume.countDown();
        appended.get(10, TimeUnit.SECONDS);
        closed.get(10, TimeUnit.SECONDS);

        try (SegmentedLog reopened = open(dir)) {
            assertHolds(reopened, 1, 6, 1, 100);
        }
    }

    @Test
    void closeLeavesTheLogIntactWhenAWriteStalls() throws Exception {
        SlowDisk disk = new SlowDisk();
        SegmentedLog log = SegmentedLog.open(dir, new LogOptions(SEGMENT_BYTES, SEGMENT_BYTES, true, disk), false);
        append(log, 5, 1, 100);
        disk.slow = true;
        CompletableFuture<Void> appended = inBackground(() -> append(log, 6, 1, 100));
        disk.written.await();

        Thread.currentThread().interrupt(); // so that close does not wait
        assertThatThrownBy(log::close).hasMessageContaining("has not completed");
        assertThat(Thread.interrupted()).isTrue();
        disk.resume.countDown();
        appended.get(10, TimeUnit.SECONDS);

        assertThatThrownBy(() -> append(log, 7, 1, 100)).hasMessageContaining("closed");
        log.awaitBackground(); // the failed close did not wait for the preallocation
        try (SegmentedLog reopened = open(dir)) {
            assertHolds(reopened, 1, 6, 1, 100);
        }
    }

    @Test
    void awaitDurableReturnsOnAppendAndFailsOnClose() throws Exception {
        SegmentedLog log = open(dir);
        append(log, 5, 1, 100);
        log.awaitDurable(5, 1);
        CompletableFuture<Void> next = inBackground(() -> log.awaitDurable(6, 1));
        CompletableFuture<Void> another = inBackground(() -> log.awaitDurable(5, 2));

        append(log, 6, 1, 100);
        next.get(10, TimeUnit.SECONDS);
        assertThat(another).as("wait for an entry that replaces the stored one").isNotDone();
        log.close();
        assertThatThrownBy(() -> another.get(10, TimeUnit.SECONDS)).hasMessageContaining("was not written to the log");
    }

    /** A deposed leader can leave such an entry, and the next leader may commit one of an older term at that index. */
    @Test
    void awaitDurableIgnoresAnEntryOfALaterTermAtTheSameIndex() throws Exception {
        try (SegmentedLog log = open(dir)) {
            append(log, 5, 1, 100);
            append(log, 6, 3, 100);
            log.awaitDurable(5, 1);
            CompletableFuture<Void> durableWait = inBackground(() -> log.awaitDurable(6, 2));
            assertThatThrownBy(() -> durableWait.get(200, TimeUnit.MILLISECONDS))
                    .isInstanceOf(TimeoutException.class);

            log.truncateSuffix(5);
            append(log, 6, 2, 100);
            durableWait.get(10, TimeUnit.SECONDS);
        }
    }

    private interface Work {
        void run() throws IOException;
    }

    private static CompletableFuture<Void> inBackground(Work work) {
        return CompletableFuture.runAsync(
                () -> {
                    try {
                        work.run();
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                },
                task -> new Thread(task).start());
    }

    private static boolean hasMoreThreadsThan(Set<Thread> before) {
        return Thread.getAllStackTraces().keySet().stream()
                .anyMatch(thread -> thread.getName().startsWith("raft-log-files") && !before.contains(thread));
    }
}
