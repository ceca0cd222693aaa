package io.metastore.server.internal.features.audit;

import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.Status;
import io.metastore.server.config.AuditConfig;
import io.metastore.server.internal.base.files.RotatingFile;
import io.metastore.server.internal.base.metrics.Metrics;
import io.metastore.server.internal.services.grpc.interceptor.CallObserver;
import io.metastore.server.internal.services.grpc.interceptor.CallRecord;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes one JSON line per request to a file. The serving thread formats and queues the line, and a dedicated thread
 * writes it. Lines that do not fit or cannot be written are dropped and counted, and a later line reports the count.
 * <p>The file is not fsynced, so a power failure can lose recent lines.
 */
public final class AuditLog implements CallObserver, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AuditLog.class);

    /**
     * The writer polls, because waking it would cost a request more than recording it does. It polls rarely, because
     * each run takes a CPU, and much of its cache, from the request threads. It is woken early only when the buffer is
     * half full.
     */
    private static final long POLL_NANOS = Duration.ofMillis(50).toNanos();

    /** The size of one write, rounded up to whole lines. A failed write loses that much. */
    static final int BATCH_BYTES = 16 << 10;

    private static final long RETRY_NANOS = Duration.ofSeconds(1).toNanos();
    private static final long CLOSE_MILLIS = 2_000;

    private final Target target;
    private final LineQueue queue;
    private final LongAdder lost = new LongAdder();
    private final LongAdder written = new LongAdder();
    private final Thread thread;

    private volatile boolean stopping;
    private volatile @Nullable IOException failure;
    /** A write to a pipe can be interrupted. Interrupting a disk write blocks the caller until the disk responds. */
    private boolean toPipe;

    // Confined to the writer thread until it exits.
    private @Nullable OutputStream out;
    private boolean mayEndInPartialLine;
    private long lostNotedInFile;
    private long retryAt;

    // Confined to the thread that calls report().
    private long reportedLost;

    /** The destination of the lines. The writer thread opens it, and reopens it after each failure. */
    interface Target {
        OutputStream open() throws IOException;
    }

    AuditLog(Target target, ThreadFactory threads, long bufferBytes) {
        this.target = target;
        this.queue = new LineQueue(bufferBytes, this::wakeWriter);
        this.thread = threads.newThread(this::run);
    }

    /**
     * Starts the writer.
     * @param bufferBytes memory limit for lines that wait for the writer
     * @throws IOException if the file cannot be written or rotated
     */
    public static AuditLog start(AuditConfig config, ThreadFactory threads, long bufferBytes) throws IOException {
        Path file = config.file().toAbsolutePath();
        Target target = () -> RotatingFile.open(file, config.rotation());
        AuditLog log = new AuditLog(target, threads, bufferBytes);
        log.out = openFirst(file, target);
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

    @Override
    public void completed(CallRecord call, Status.Code result) {
        try {
            if (!queue.offer(AuditLine.of(call, result))) {
                lost.increment();
            }
        } catch (RuntimeException unwritable) {
            failure = new IOException("cannot format the line of " + call.method(), unwritable);
            lost.increment();
        }
    }

    public void registerMetrics(Metrics metrics) {
        metrics.counter(
                "metastore_audit_lost_total",
                "Audit log lines dropped because the buffer was full or a write failed.",
                this::lostLines);
        metrics.counter("metastore_audit_written_total", "Lines written to the audit log.", this::writtenLines);
    }

    private void wakeWriter() {
        LockSupport.unpark(thread);
    }

    /**
     * The number of lines dropped because of a full buffer or a write error.
     */
    long lostLines() {
        return lost.sum();
    }

    long writtenLines() {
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

    private void run() {
        while (!stopping) {
            writeQueued();
            LockSupport.parkNanos(POLL_NANOS);
        }
        retryAt = 0; // the disk may have recovered
        writeQueued();
        closeTarget();
    }

    /** Stops after a partial batch, not only at an empty queue: under load a line or two is always pending. */
    private void writeQueued() {
        while (!isPausing() && (!queue.isEmpty() || lost.sum() > lostNotedInFile)) {
            ByteArrayOutputStream batch = new ByteArrayOutputStream(BATCH_BYTES + BATCH_BYTES / 8);
            write(batch, queue.drainTo(batch, BATCH_BYTES));
            if (batch.size() < BATCH_BYTES) {
                return;
            }
        }
    }

    /** Whether the writer is backing off after a failure. New lines are queued meanwhile, if they fit. */
    private boolean isPausing() {
        return retryAt != 0 && System.nanoTime() - retryAt < 0;
    }

    /** Reports any dropped lines, then writes the batch. */
    private void write(ByteArrayOutputStream batch, int lines) {
        try {
            if (out == null) {
                out = target.open();
            }
            if (mayEndInPartialLine) {
                out.write('\n');
            }
            long lostNow = lost.sum();
            if (lostNow > lostNotedInFile) {
                out.write(AuditLine.ofLost(lostNow - lostNotedInFile, Instant.now()));
                lostNotedInFile = lostNow;
            }
            batch.writeTo(out);
            out.flush();
            written.add(lines);
            mayEndInPartialLine = false;
            retryAt = 0;
        } catch (IOException | RuntimeException failed) {
            failure = failed instanceof IOException io ? io : new IOException(failed);
            lost.add(lines); // some may have reached the file
            mayEndInPartialLine = out != null || mayEndInPartialLine;
            retryAt = System.nanoTime() + RETRY_NANOS;
            closeTarget();
        }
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
        Uninterruptibles.joinUninterruptibly(thread, CLOSE_MILLIS, TimeUnit.MILLISECONDS);
        if (thread.isAlive() || !queue.isEmpty() || lost.sum() > lostNotedInFile) {
            LOG.warn("audit log closed with unwritten lines", failure);
        }
        if (toPipe) {
            thread.interrupt();
        }
    }
}
