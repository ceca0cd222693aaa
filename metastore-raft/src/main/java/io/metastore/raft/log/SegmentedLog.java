package io.metastore.raft.log;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Raft log as append-only files of a fixed size: one write and one fdatasync per batch, no file ever grows.
 *
 * <p>Everything, truncation too, is a {@link Frame} appended to the newest {@link Segment}; {@link LogRecovery} replays
 * them after a crash. One thread at a time writes (jraft's log thread), any thread reads. After a failed write or
 * fdatasync all writes are rejected, because the state on disk is unknown.
 */
public final class SegmentedLog implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(SegmentedLog.class);

    private static final int MAX_FRAME_PAYLOAD_BYTES = 8 << 20;
    /** Loss of the log's tail is detected unless the tail is younger than this. */
    private static final long STABLE_MARK_PERIOD_MILLIS = 100;

    private static final long CLOSE_SECONDS = 30;
    private static final long WRITE_SECONDS = 5;
    /** How often a waiter checks whether the log has failed or closed. */
    private static final long FAILURE_POLL_MILLIS = 100;

    private final LogOptions options;
    private final Disk disk;
    private final ScheduledExecutorService background;
    private final SegmentSupply supply;
    private final StableMark stableMark;
    private final ChangeTimer stableMarkTimer;
    private @Nullable HighWaterMark highWaterMark;

    /** Guards the index; not held during file writes. */
    private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();

    private final Lock readLock = lock.readLock();
    private final Lock writeLock = lock.writeLock();
    private final LogIndex index;

    private final RecordReader reader = new RecordReader();

    /** Held for each change, so that close does not write concurrently with it. */
    private final ReentrantLock writing = new ReentrantLock();

    /** Notified when the durable index advances. */
    private final Object progress = new Object();

    // ---- the writer thread
    private final FrameBuffer buffer = new FrameBuffer();

    private Segment active;

    private volatile StableMark.Position durable;
    private volatile long lastTerm;
    /** Start time of the current write; 0 if there is none. */
    private volatile long writingSince;

    private volatile long lastWriteNanos;

    private volatile @Nullable IOException failure;
    private volatile boolean closed;

    private SegmentedLog(
            LogOptions options,
            Disk disk,
            ScheduledExecutorService background,
            SegmentSupply supply,
            StableMark stableMark,
            LogRecovery recovered) {
        this.options = options;
        this.disk = disk;
        this.background = background;
        this.supply = supply;
        this.stableMark = stableMark;
        this.index = recovered.index();
        this.active = index.active();
        this.durable = positionNow();
        this.stableMarkTimer = new ChangeTimer(background, STABLE_MARK_PERIOD_MILLIS, this::noteStable);
    }

    /**
     * Opens the log in {@code dir}, or starts one there.
     *
     * @param mustExist whether other files prove that a log existed, so that an empty directory is an error
     * @throws LogDamagedException if something that was durable is missing or changed
     */
    public static SegmentedLog open(Path dir, LogOptions options, boolean mustExist) throws IOException {
        return open(dir, options, mustExist, null);
    }

    /** Opens the log with the result of a scan of the same directory, if there is one. */
    public static SegmentedLog open(Path dir, LogOptions options, boolean mustExist, @Nullable LogScan scan)
            throws IOException {
        Disk disk = new Disk(options.fsync(), options.observer());
        Disk.createDirectories(dir);
        ScheduledExecutorService background = ChangeTimer.newExecutor("raft-log-files");
        StableMark mark = null;
        LogRecovery scanned = scan == null ? null : scan.take(dir);
        LogRecovery recovery = scanned == null ? new LogRecovery(dir) : scanned;
        try {
            mark = StableMark.open(dir.resolve(StableMark.FILE_NAME));
            SegmentSupply supply = new SegmentSupply(dir, disk, background);
            boolean exists = scanned != null || recovery.run();
            if (!exists && (mustExist || mark.position() != null)) {
                throw new LogDamagedException("raft log is missing: there is no segment in " + dir);
            }
            supply.deleteLeftovers();
            if (!exists) {
                recovery.index().activate(supply.make(1, options.firstSegmentBytes(), null), 1);
                disk.forceDirectory(dir);
            }
            SegmentedLog opened = new SegmentedLog(options, disk, background, supply, mark, recovery);
            opened.requireLogReaches(mark.position());
            if (options.highWaterMark() != null) {
                HighWaterMark.verify(options.highWaterMark(), dir, opened.durable);
            }
            opened.begin(recovery);
            return opened;
        } catch (IOException | RuntimeException e) {
            background.shutdownNow();
            recovery.discard();
            if (mark != null) {
                mark.close();
            }
            throw e;
        }
    }

    private void requireLogReaches(StableMark.@Nullable Position mark) throws IOException {
        StableMark.Position now = positionNow();
        if (mark != null && now.isBehind(mark)) {
            throw new LogDamagedException(
                    active.file,
                    active.end,
                    String.format(
                            Locale.ROOT,
                            "the log ends here with entry %d, but was durable up to offset %d of segment %016x, entry %d",
                            index.last(),
                            mark.offset(),
                            mark.segmentId(),
                            mark.lastIndex()));
        }
    }

    private void begin(LogRecovery recovered) throws IOException {
        Segment spare = recovered.spare();
        if (spare != null) {
            supply.offer(spare);
        }
        lastTerm = termAt(index.last());
        recovered.rewriteLastFrame(disk);
        if (active.end == Segment.HEADER_BYTES) {
            control(Frame.Type.START, index.last() + 1);
        } else {
            // From now on a bad frame before this one is corruption, not the torn tail of the last run.
            control(Frame.Type.MARK, index.last());
        }
        supply.retire(index.takeDead());
        if (options.fsync() && options.highWaterMark() != null) {
            highWaterMark = HighWaterMark.start(options.highWaterMark(), disk, () -> durable);
        }
    }

    // ---- queries; any thread

    /** Index of the first entry, or of the next one if there is none. */
    public long firstIndex() {
        readLock.lock();
        try {
            return index.first();
        } finally {
            readLock.unlock();
        }
    }

    /** Index of the last entry; one less than the first if there is none. */
    public long lastIndex() {
        readLock.lock();
        try {
            return index.last();
        } finally {
            readLock.unlock();
        }
    }

    /** Index of the last entry that is durable. Takes no lock, and may lag behind a concurrent truncation. */
    public long durableIndex() {
        return durable.lastIndex();
    }

    /** Term of the last entry, 0 if there is none. */
    public long lastTerm() {
        return lastTerm;
    }

    /** Indexes of the entries that are not {@link LogRecord#DATA}, ascending. */
    public List<Long> markedIndexes() {
        readLock.lock();
        try {
            return index.marked();
        } finally {
            readLock.unlock();
        }
    }

    /** Term of the entry at {@code wanted}, or 0 if the log does not contain it. Does not read the disk. */
    public long termAt(long wanted) {
        readLock.lock();
        try {
            return index.termAt(wanted);
        } finally {
            readLock.unlock();
        }
    }

    /**
     * The entry at {@code wanted}, null if it is before the first or after the last.
     *
     * @throws LogDamagedException if the record on disk is corrupt
     */
    public @Nullable LogRecord read(long wanted) throws IOException {
        readLock.lock();
        try {
            if (closed) {
                throw new IOException("the log is closed");
            }
            Segment segment = index.find(wanted);
            assert segment != null || wanted < index.first() || wanted > index.last()
                    : "no segment has entry " + wanted;
            return segment == null ? null : reader.read(segment, wanted);
        } finally {
            readLock.unlock();
        }
    }

    /**
     * Returns when the entry is durable; at once if it is.
     *
     * @param term of the entry: the log may have another at its index that is yet to be dropped
     * @throws IOException if the log has failed or is closed, so that the entry will not be
     */
    public void awaitDurable(long index, long term) throws IOException {
        if (isDurable(index, term)) {
            return;
        }
        synchronized (progress) {
            while (!isDurable(index, term)) {
                if (closed || failure != null) {
                    throw new IOException(
                            String.format(Locale.ROOT, "entry %d was not written to the log", index), failure);
                }
                try {
                    progress.wait(FAILURE_POLL_MILLIS);
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    throw new InterruptedIOException("interrupted while waiting for entry " + index);
                }
            }
        }
    }

    private boolean isDurable(long index, long term) {
        // Read the term before the durable index. An append updates them in the same order.
        long newest = lastTerm;
        if (newest < term || durable.lastIndex() < index) {
            return false;
        }
        if (newest == term) {
            return true;
        }
        // A leader without a majority may have left another entry there, of an older term or a newer one.
        return termAt(index) == term || index < firstIndex();
    }

    /** Elapsed time of the current write; 0 if there is none. */
    public long writingNanos() {
        long since = writingSince;
        return since == 0 ? 0 : System.nanoTime() - since;
    }

    /** About how many bytes the entries above {@code index} take. */
    public long bytesAfter(long index) {
        readLock.lock();
        try {
            return this.index.bytesAfter(index);
        } finally {
            readLock.unlock();
        }
    }

    /** The duration of the latest finished write. */
    public long lastWriteNanos() {
        return lastWriteNanos;
    }

    /** The data size of the largest entry after {@code after}, to within a frame header; 0 if there is none. */
    public int largestEntryAfter(long after) throws IOException {
        readLock.lock();
        try {
            return index.largestEntryAfter(after);
        } finally {
            readLock.unlock();
        }
    }

    // ---- changes; the writer thread

    /** Appends entries from {@code firstIndex} on, which must be the next; they are durable when this returns. */
    public void append(long firstIndex, List<LogRecord> records) throws IOException {
        change(() -> {
            if (firstIndex != index.last() + 1) {
                throw new IOException(
                        String.format(Locale.ROOT, "entry %d cannot follow entry %d", firstIndex, index.last()));
            }
            int from = 0;
            while (from < records.size()) {
                from = appendFrame(records, from);
            }
        });
    }

    /** Writes one frame of records starting at {@code from}; returns the position of the next record. */
    private int appendFrame(List<LogRecord> records, int from) throws IOException {
        int maxPayloadBytes = Math.min(MAX_FRAME_PAYLOAD_BYTES, options.segmentBytes() / 4);
        int payloadBytes = 0;
        int to = from;
        while (to < records.size()) {
            int bytes = records.get(to).encodedBytes();
            if (to > from && payloadBytes + bytes > maxPayloadBytes) {
                break;
            }
            payloadBytes = Math.addExact(payloadBytes, bytes);
            to++;
        }
        ensureCapacity(Frame.sizeOf(payloadBytes));
        List<LogRecord> batch = records.subList(from, to);
        Frame frame = buffer.put(index.last() + 1, batch, payloadBytes);
        int frameOffset = (int) active.end;
        active.write(frame, buffer.bytes(), disk);
        options.observer().appended(index.last() + 1, index.last() + batch.size());
        appended(batch, frameOffset);
        return to;
    }

    private void appended(List<LogRecord> batch, int frameOffset) {
        writeLock.lock();
        try {
            int at = Frame.HEADER_BYTES;
            for (LogRecord written : batch) {
                int checksum = Frame.crc(buffer.bytes(), at, written.encodedBytes());
                index.append(active, frameOffset + at, written.term(), written.kind(), checksum);
                at += written.encodedBytes();
            }
        } finally {
            writeLock.unlock();
        }
        lastTerm = batch.getLast().term();
        noteDurable();
        if (active.free() < active.size - active.size / 8 && !supply.isPreparing()) {
            supply.prepare(active.id + 1, options.segmentBytes());
        }
    }

    /** Makes the next segment the active one if a frame of {@code size} does not fit before the seal. */
    private void ensureCapacity(int size) throws IOException {
        if (active.free() >= (long) size + Frame.HEADER_BYTES) {
            return;
        }
        long minSize = (long) Segment.HEADER_BYTES + size + 3L * Frame.HEADER_BYTES;
        if (minSize > Integer.MAX_VALUE) {
            throw new IOException(String.format(Locale.ROOT, "an entry of %d bytes is too large for the log", size));
        }
        Segment next = supply.take(active.id + 1, options.segmentBytes(), minSize);
        // Durable before the first frame of the next segment: after a seal, recovery expects that segment.
        active.writeControl(Frame.Type.SEAL, index.last(), disk);
        active.closeWriter();
        next.writeControl(Frame.Type.START, index.last() + 1, disk);
        writeLock.lock();
        try {
            index.activate(next, index.last() + 1);
        } finally {
            writeLock.unlock();
        }
        active = next;
    }

    /** Drops entries below {@code firstKept}; above the last entry, as {@link #reset}. */
    public void truncatePrefix(long firstKept) throws IOException {
        change(() -> {
            if (firstKept > index.last()) {
                resetTo(Math.max(firstKept, index.first()));
            } else if (firstKept > index.first()) {
                control(Frame.Type.TRUNCATE_PREFIX, firstKept);
                update(() -> index.truncatePrefix(firstKept));
            }
        });
    }

    /** Deletes, in the background, the files that truncations have kept for recycling. Any thread. */
    public Future<?> deleteRecycledFiles() {
        writing.lock(); // a truncation in progress has yet to retire its segments
        try {
            return supply.deleteFree();
        } finally {
            writing.unlock();
        }
    }

    /** Drops entries above {@code lastKept}; the truncation is durable when this returns. */
    public void truncateSuffix(long lastKept) throws IOException {
        change(() -> {
            if (lastKept >= index.last()) {
                return;
            }
            if (lastKept < index.first() - 1) {
                throw new IOException(String.format(
                        Locale.ROOT,
                        "entries above %d cannot be dropped: the log begins at %d",
                        lastKept,
                        index.first()));
            }
            control(Frame.Type.TRUNCATE_SUFFIX, lastKept);
            update(() -> index.truncateSuffix(lastKept));
            lastTerm = termAt(lastKept);
        });
    }

    /** Drops all entries; the next one is {@code nextIndex}. */
    public void reset(long nextIndex) throws IOException {
        change(() -> resetTo(nextIndex));
    }

    private void resetTo(long nextIndex) throws IOException {
        if (nextIndex <= 0) {
            throw new IllegalArgumentException("next index " + nextIndex);
        }
        control(Frame.Type.RESET, nextIndex);
        lastTerm = 0;
        update(() -> index.reset(nextIndex));
    }

    private void control(Frame.Type type, long at) throws IOException {
        ensureCapacity(Frame.HEADER_BYTES);
        active.writeControl(type, at, disk);
        noteDurable();
    }

    private void update(Runnable change) {
        List<Segment> dead;
        writeLock.lock();
        try {
            change.run();
            dead = index.takeDead();
            assert index.first() == index.last() + 1 || index.find(index.first()) != null
                    : "no segment has the first of the entries " + index.first() + " to " + index.last();
        } finally {
            writeLock.unlock();
        }
        noteDurable();
        supply.retire(dead);
    }

    private interface Change {
        void run() throws IOException;
    }

    private void change(Change change) throws IOException {
        writing.lock();
        writingSince = System.nanoTime() | 1; // never 0, which means idle
        try {
            changeLocked(change);
        } finally {
            lastWriteNanos = writingNanos();
            writingSince = 0;
            writing.unlock();
        }
    }

    private void changeLocked(Change change) throws IOException {
        IOException earlier = failure;
        if (earlier != null || closed) {
            throw new IOException(closed ? "the log is closed" : "the log has already failed", earlier);
        }
        try {
            change.run();
        } catch (IOException e) {
            failure = e;
            throw e;
        } catch (RuntimeException | Error e) {
            failure = new IOException("the log has failed", e);
            throw e;
        }
    }

    private void noteDurable() {
        synchronized (progress) {
            StableMark.Position now = positionNow();
            assert !now.isBehind(durable) : "the append-only log shrank from " + durable + " to " + now;
            durable = now;
            progress.notifyAll();
        }
        if (options.fsync()) {
            stableMarkTimer.changed();
        }
        if (highWaterMark != null) {
            highWaterMark.changed();
        }
    }

    private StableMark.Position positionNow() {
        return new StableMark.Position(active.id, active.end, index.last());
    }

    private void noteStable() {
        StableMark.Position now = durable;
        try {
            if (!now.equals(stableMark.position())) {
                stableMark.write(now);
            }
        } catch (IOException e) {
            log.warn("cannot record the stable position of the log", e);
        }
    }

    /** The active segment. */
    Segment active() {
        return active;
    }

    /** Waits for background file operations. */
    void awaitBackground() throws InterruptedException, ExecutionException {
        background.submit(() -> {}).get();
    }

    /**
     * Waits for the current write, then closes the log.
     *
     * @throws IOException if the disk has stalled; the files then stay open, because the write may still complete
     */
    @Override
    public void close() throws IOException {
        if (!awaitWriter()) {
            closed = true;
            throw new IOException(
                    String.format(Locale.ROOT, "a write to the raft log has not completed in %d s", WRITE_SECONDS));
        }
        try {
            closeLocked();
        } finally {
            writing.unlock();
        }
    }

    private boolean awaitWriter() {
        try {
            return writing.tryLock(WRITE_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return writing.tryLock();
        }
    }

    private void closeLocked() throws IOException {
        if (closed) {
            return;
        }
        boolean healthy = failure == null;
        try {
            if (healthy && active.free() >= 2 * Frame.HEADER_BYTES) {
                control(Frame.Type.MARK, index.last());
            }
        } finally {
            writeLock.lock();
            try {
                closed = true;
            } finally {
                writeLock.unlock();
            }
            closeFiles(healthy);
        }
    }

    private void closeFiles(boolean healthy) throws IOException {
        background.shutdown();
        try {
            if (!background.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) {
                log.warn("timed out preallocating a segment");
                background.shutdownNow();
            }
        } catch (InterruptedException e) {
            background.shutdownNow();
            Thread.currentThread().interrupt();
        }
        if (highWaterMark != null) {
            highWaterMark.close();
        }
        supply.close();
        if (healthy && options.fsync()) {
            stableMark.write(durable);
            stableMark.force(disk);
        }
        stableMark.close();
        for (Segment segment : index.segments()) {
            segment.close();
        }
    }
}
