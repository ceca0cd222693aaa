package io.metastore.server.internal.features.tracing.otel;

import com.google.common.util.concurrent.Uninterruptibles;
import io.opentelemetry.context.Context;
import io.opentelemetry.sdk.trace.ReadWriteSpan;
import io.opentelemetry.sdk.trace.ReadableSpan;
import io.opentelemetry.sdk.trace.SpanProcessor;
import io.opentelemetry.sdk.trace.data.SpanData;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queues ended spans and exports them in batches on its own thread. Ending a span never blocks: a full queue drops it.
 *
 * <p>The SDK's batch processor logs a warning with every batch while it drops spans, which is many times a second.
 */
final class ExportQueue implements SpanProcessor {
    /** The defaults of OpenTelemetry's SDKs, and so of etcd. */
    static final int CAPACITY = 2048;

    static final int BATCH = 512;

    /** The sizes of the queue and of a batch, in spans, and the longest wait for a batch to fill. */
    record Settings(int capacity, int batch, Duration delay) {
        static Settings from(OtelEnvironment environment) {
            int capacity = environment.number("OTEL_BSP_MAX_QUEUE_SIZE", 1, CAPACITY);
            return new Settings(
                    capacity,
                    Math.min(capacity, environment.number("OTEL_BSP_MAX_EXPORT_BATCH_SIZE", 1, BATCH)),
                    Duration.ofMillis(environment.number("OTEL_BSP_SCHEDULE_DELAY", 1, 1000)));
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(ExportQueue.class);
    private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long FLUSH_MILLIS = 250;

    private final Collector collector;
    private final Settings settings;
    private final Thread exporter;
    private final Queue<ReadableSpan> spans = new ConcurrentLinkedQueue<>();
    private final Semaphore free;
    private final AtomicLong dropped = new AtomicLong();
    private volatile boolean idle;
    private volatile boolean closing;

    // Confined to the exporter thread.
    private long nextWarningNanos = System.nanoTime();
    private long nextCollectorWarningNanos = System.nanoTime();
    private String lastError = "";

    ExportQueue(Collector collector, Settings settings, ThreadFactory threads) {
        this.settings = settings;
        this.free = new Semaphore(settings.capacity());
        this.collector = collector;
        this.exporter = threads.newThread(this::run);
    }

    void start() {
        exporter.start();
    }

    @Override
    public boolean isStartRequired() {
        return false;
    }

    @Override
    public void onStart(Context parent, ReadWriteSpan span) {}

    @Override
    public boolean isEndRequired() {
        return true;
    }

    @Override
    public void onEnd(ReadableSpan span) {
        if (!free.tryAcquire()) {
            dropped.incrementAndGet();
            return;
        }
        spans.add(span);
        if (idle && hasFullBatch()) {
            LockSupport.unpark(exporter);
        }
    }

    private boolean hasFullBatch() {
        return settings.capacity() - free.availablePermits() >= settings.batch();
    }

    private void run() {
        while (!closing || !spans.isEmpty()) {
            idle = true;
            if (!closing && !hasFullBatch()) {
                LockSupport.parkNanos(settings.delay().toNanos());
            }
            idle = false;
            exportBatch();
            warnAboutDrops();
        }
    }

    private void exportBatch() {
        List<SpanData> batch = new ArrayList<>();
        while (batch.size() < settings.batch()) {
            ReadableSpan span = spans.poll();
            if (span == null) {
                break;
            }
            batch.add(span.toSpanData());
        }
        if (batch.isEmpty()) {
            return;
        }
        free.release(batch.size());
        try {
            Collector.Rejection rejection = collector.export(batch);
            if (rejection.spans() > 0) {
                dropped.addAndGet(Math.min(rejection.spans(), batch.size()));
                lastError = "rejected by the collector: " + rejection.reason();
            } else if (!rejection.reason().isEmpty() && System.nanoTime() - nextCollectorWarningNanos >= 0) {
                LOG.warn(
                        "the trace collector sent a warning message=\"{}\"",
                        rejection.reason().replaceAll("\\s+", " "));
                nextCollectorWarningNanos = System.nanoTime() + WARNING_INTERVAL_NANOS;
            }
        } catch (IOException | RuntimeException | LinkageError failure) {
            // An application can have an incompatible encoder. An error that ended this thread would stop the member.
            dropped.addAndGet(batch.size());
            lastError = failure instanceof IOException ? String.valueOf(failure.getMessage()) : failure.toString();
        }
    }

    private void warnAboutDrops() {
        long now = System.nanoTime();
        if (dropped.get() > 0 && now - nextWarningNanos >= 0 && !closing) {
            LOG.warn(
                    "dropped trace spans count={} error=\"{}\"",
                    dropped.getAndSet(0),
                    lastError.isEmpty() ? "the export queue is full" : lastError.replaceAll("\\s+", " "));
            lastError = "";
            nextWarningNanos = now + WARNING_INTERVAL_NANOS;
        }
    }

    /** Gives a reachable collector a moment to accept the remaining spans, and drops the rest. */
    @Override
    public void close() {
        closing = true;
        LockSupport.unpark(exporter);
        if (!collector.isUnreachable()) {
            Uninterruptibles.joinUninterruptibly(exporter, FLUSH_MILLIS, TimeUnit.MILLISECONDS);
        }
        spans.clear();
        collector.close();
        Uninterruptibles.joinUninterruptibly(exporter, 1, TimeUnit.SECONDS);
    }
}
