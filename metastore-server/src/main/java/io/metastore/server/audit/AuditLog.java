package io.metastore.server.audit;

import io.metastore.server.config.AuditConfig;
import io.metastore.server.files.RotatingFile;
import io.netty.util.concurrent.FastThreadLocal;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes one JSON line per request to a file, on a dedicated thread. The serving thread only
 * buffers the fields while it has them at hand. Records that do not fit or cannot be written are
 * dropped and counted, and a later line reports the count.
 * <p>The file is not fsynced, so a power failure can lose recent lines.
 */
public final class AuditLog implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AuditLog.class);

    /**
     * The writer polls, because waking it would cost a request more than recording it does. It polls rarely, because
     * each run takes a CPU, and much of its cache, from the request threads. It is woken early only when the buffer is
     * half full.
     */
    private static final long POLL_NANOS = Duration.ofMillis(50).toNanos();

    /** The most lines in one batch: about one polling interval at full load. */
    private static final int LINES_PER_WRITE = 20_000;

    /** Large enough for the encoded audit record of a typical call. */
    private static final int ONE_CALL_BYTES = 256;

    private static final long RETRY_NANOS = Duration.ofSeconds(1).toNanos();
    private static final long CLOSE_MILLIS = 2_000;

    private final Target target;
    private final InstantSource clock;
    private final Supplier<@Nullable Executor> endOfTurn;
    /** Set only on event loop threads. */
    private final FastThreadLocal<EndedCalls> turns = new FastThreadLocal<>();

    private final AuditPages pages;
    private final LongAdder lost = new LongAdder();
    private final LongAdder written = new LongAdder();
    private final Thread thread;
    /** The offset from {@link System#nanoTime} to epoch nanoseconds. The writer refreshes it at each poll. */
    private volatile long nanosAtZero;

    private volatile boolean stopping;
    private volatile @Nullable IOException failure;
    /** A write to a pipe can be interrupted. Interrupting a disk write blocks the caller until the disk responds. */
    private boolean toPipe;

    // Confined to the writer thread.
    private final Deque<AuditPage> collected = new ArrayDeque<>();
    private @Nullable AuditLines out;
    private boolean mayEndInPartialLine;
    private long lostNotedInFile;
    private long retryAt;

    // Confined to the thread that calls report().
    private long reportedLost;

    /** The destination of the lines. The writer thread opens it, and reopens it after each failure. */
    interface Target {
        OutputStream open() throws IOException;
    }

    AuditLog(
            Target target,
            InstantSource clock,
            ThreadFactory threads,
            Supplier<@Nullable Executor> endOfTurn,
            long bufferBytes) {
        this.endOfTurn = endOfTurn;
        this.target = target;
        this.pages = new AuditPages(bufferBytes, this::wakeWriter);
        this.clock = clock;
        this.thread = threads.newThread(this::run);
        readClock();
    }

    /**
     * Starts the writer.
     * @param endOfTurn supplies an executor that runs tasks at the end of the current event loop
     * iteration, or null outside an event loop
     * @param bufferBytes memory limit for records that wait for the writer
     * @throws IOException if the file cannot be written or rotated
     */
    public static AuditLog start(
            AuditConfig config, ThreadFactory threads, Supplier<@Nullable Executor> endOfTurn, long bufferBytes)
            throws IOException {
        Path file = config.file().toAbsolutePath();
        Target target = () -> RotatingFile.open(file, config.rotation());
        AuditLog log = new AuditLog(target, InstantSource.system(), threads, endOfTurn, bufferBytes);
        log.out = new AuditLines(openFirst(file, target));
        log.toPipe = !Files.isRegularFile(file);
        log.mayEndInPartialLine = !log.toPipe && endsWithinALine(file);
        log.thread.start();
        return log;
    }

    private static OutputStream openFirst(Path file, Target target) throws IOException {
        Path directory = file.getParent();
        if (Files.isRegularFile(file) && (directory == null || !Files.isWritable(directory))) {
            throw new IOException("--audit-log: %s cannot be rotated: its directory cannot be written".formatted(file));
        }
        try {
            return target.open();
        } catch (IOException failure) {
            throw new IOException("--audit-log: %s cannot be written: %s".formatted(file, failure), failure);
        }
    }

    /** Whether the file ends in a partial line, as it may after a crash or a power failure. */
    private static boolean endsWithinALine(Path file) {
        try (SeekableByteChannel lines = Files.newByteChannel(file)) {
            ByteBuffer last = ByteBuffer.allocate(1);
            return lines.size() > 0 && lines.position(lines.size() - 1).read(last) == 1 && last.get(0) != '\n';
        } catch (IOException unreadable) {
            return true;
        }
    }

    /** For tests: like {@link #start}, for a log that was created with the constructor. */
    AuditLog start() {
        thread.start();
        return this;
    }

    /**
     * Creates the record of a new call.
     */
    public AuditRecord begin(String method, Origin origin) {
        return new AuditRecord(this, method, origin, now());
    }

    /** Returns {@link System#nanoTime}. An event loop reuses one reading for a batch of calls. */
    long now() {
        EndedCalls turn = turn();
        return turn == null ? System.nanoTime() : turn.now();
    }

    /**
     * Queues a completed call for the writer; an event loop does so at the end of its iteration. Thread-safe; never
     * blocks.
     */
    void add(AuditRecord record) {
        EndedCalls turn = turn();
        try {
            if (turn == null) {
                addAlone(record);
            } else {
                turn.add(record);
            }
        } catch (RuntimeException unwritable) {
            LOG.debug("audit record of {} cannot be written", record.method, unwritable);
            lost.increment();
        }
    }

    private void addAlone(AuditRecord record) {
        AuditNotes notes = new AuditNotes(ONE_CALL_BYTES);
        notes.add(record);
        keep(notes, System.nanoTime());
    }

    /** Returns the current event loop's batch of calls; null on other threads. */
    private @Nullable EndedCalls turn() {
        EndedCalls known = turns.getIfExists();
        if (known != null) {
            return known;
        }
        Executor end = endOfTurn.get();
        if (end == null) {
            return null;
        }
        EndedCalls first = new EndedCalls(end, this::keep);
        turns.set(first);
        return first;
    }

    /** An event loop sends its responses at the end of an iteration, so the calls share one end time. */
    private void keep(AuditNotes notes, long endNanos) {
        if (!pages.add(notes, endNanos, nanosAtZero)) {
            lost.add(notes.count());
        }
    }

    private void wakeWriter() {
        LockSupport.unpark(thread);
    }

    /**
     * The number of lines dropped because of a full buffer or a write error.
     */
    public long lostLines() {
        return lost.sum();
    }

    public long writtenLines() {
        return written.sum();
    }

    /**
     * Warns in the server log if lines were dropped since the last call. Call it once a minute,
     * from one thread.
     */
    public void report() {
        long now = lost.sum();
        if (now > reportedLost) {
            LOG.warn("audit log loses lines lost={} total={}", now - reportedLost, now, failure);
            reportedLost = now;
            failure = null;
        }
    }

    /** Sleeps after every poll, not only after an empty one: under load a line or two is always pending. */
    private void run() {
        while (!stopping) {
            writeAll();
            LockSupport.parkNanos(POLL_NANOS);
        }
        while (writeAll()) {}
        closeTarget();
    }

    /** Writes all pending lines. Returns false if there are none or they cannot be written. */
    private boolean writeAll() {
        if (isPausing()) {
            return false;
        }
        readClock();
        pages.collect(collected);
        boolean any = false;
        while (!isPausing() && writeNext()) {
            any = true;
        }
        return any;
    }

    /** Whether the writer is backing off after a failure. New records are buffered meanwhile, if they fit. */
    private boolean isPausing() {
        return retryAt != 0 && System.nanoTime() - retryAt < 0;
    }

    /** Reports any dropped lines, then writes the next pages. Returns false if there was nothing to write. */
    private boolean writeNext() {
        long lostNow = lost.sum();
        // After a failure, try one page: another failure then loses as few lines as possible.
        List<AuditPage> next = nextPages(retryAt != 0 ? 1 : LINES_PER_WRITE);
        if (next.isEmpty() && lostNow == lostNotedInFile) {
            return false;
        }
        write(next, lostNow);
        return true;
    }

    /** Takes pages until they hold this many lines or none is left. */
    private List<AuditPage> nextPages(int lines) {
        List<AuditPage> next = new ArrayList<>();
        int taken = 0;
        while (taken < lines && !collected.isEmpty()) {
            AuditPage page = collected.remove();
            next.add(page);
            taken += page.count();
        }
        return next;
    }

    private void write(List<AuditPage> next, long lostNow) {
        int count = next.stream().mapToInt(AuditPage::count).sum();
        try {
            AuditLines lines = out;
            if (lines == null) {
                lines = new AuditLines(target.open());
                out = lines;
            }
            if (mayEndInPartialLine) {
                lines.endCutLine();
            }
            if (lostNow > lostNotedInFile) {
                lines.lost(lostNow - lostNotedInFile, nanosAtZero + System.nanoTime());
                lines.flush();
                lostNotedInFile = lostNow;
            }
            for (AuditPage page : next) {
                page.writeTo(lines);
            }
            lines.flush();
            written.add(count);
            mayEndInPartialLine = false;
            retryAt = 0;
        } catch (IOException | RuntimeException failed) {
            failure = failed instanceof IOException io ? io : new IOException(failed);
            lost.add(count); // some may have reached the file
            mayEndInPartialLine = out != null || mayEndInPartialLine;
            retryAt = System.nanoTime() + RETRY_NANOS;
            closeTarget();
        } finally {
            next.forEach(pages::free);
        }
    }

    private void readClock() {
        Instant now = clock.instant();
        nanosAtZero = TimeUnit.SECONDS.toNanos(now.getEpochSecond()) + now.getNano() - System.nanoTime();
    }

    private void closeTarget() {
        try {
            if (out != null) {
                out.close();
            }
        } catch (IOException failed) {
            LOG.debug("failed to close the audit log", failed);
        }
        out = null;
    }

    /**
     * Flushes pending lines, waiting at most two seconds for the disk.
     */
    @Override
    public void close() {
        stopping = true;
        wakeWriter();
        try {
            thread.join(CLOSE_MILLIS);
            if (toPipe) {
                thread.interrupt();
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
