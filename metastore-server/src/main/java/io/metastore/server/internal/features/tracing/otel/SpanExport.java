package io.metastore.server.internal.features.tracing.otel;

import com.google.common.util.concurrent.RateLimiter;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.SpanProcessor;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.BatchSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes the batches of the SDK's processor to the collector, and reports its failures at most once a minute. */
final class SpanExport implements SpanExporter {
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

    private static final Logger LOG = LoggerFactory.getLogger(SpanExport.class);
    private static final long FLUSH_MILLIS = 250;

    private final Collector collector;
    private final RateLimiter dropWarnings = RateLimiter.create(1.0 / 60);
    private final RateLimiter collectorWarnings = RateLimiter.create(1.0 / 60);
    private volatile boolean stopping;

    // Confined to the processor's thread.
    private long dropped;

    SpanExport(Collector collector) {
        this.collector = collector;
    }

    /** Starts a processor that feeds this exporter. Ending a span never blocks: a full queue drops it. */
    SpanProcessor start(Settings settings) {
        return BatchSpanProcessor.builder(this)
                .setMaxQueueSize(settings.capacity())
                .setMaxExportBatchSize(settings.batch())
                .setScheduleDelay(settings.delay())
                .build();
    }

    /** Gives a reachable collector a moment to accept the remaining spans, and drops the rest. */
    void stop(SpanProcessor processor) {
        stopping = true;
        CompletableResultCode stopped = processor.shutdown();
        if (!collector.isUnreachable()) {
            stopped.join(FLUSH_MILLIS, TimeUnit.MILLISECONDS);
        }
        collector.close();
        stopped.join(1, TimeUnit.SECONDS);
    }

    @Override
    public CompletableResultCode export(Collection<SpanData> batch) {
        try {
            Collector.Rejection rejection = collector.export(List.copyOf(batch));
            if (rejection.spans() > 0) {
                drop(Math.min(rejection.spans(), batch.size()), "rejected by the collector: " + rejection.reason());
            } else if (!rejection.reason().isEmpty() && collectorWarnings.tryAcquire()) {
                LOG.warn("the trace collector sent a warning message=\"{}\"", inOneLine(rejection.reason()));
            }
        } catch (IOException | RuntimeException | LinkageError failure) {
            // An application can have an incompatible encoder, whose error would end the processor's thread.
            drop(
                    batch.size(),
                    failure instanceof IOException ? String.valueOf(failure.getMessage()) : failure.toString());
        }
        return CompletableResultCode.ofSuccess();
    }

    private void drop(long spans, String error) {
        dropped += spans;
        if (!stopping && dropWarnings.tryAcquire()) {
            LOG.warn("dropped trace spans count={} error=\"{}\"", dropped, inOneLine(error));
            dropped = 0;
        }
    }

    private static String inOneLine(String text) {
        return text.replaceAll("\\s+", " ");
    }

    @Override
    public CompletableResultCode flush() {
        return CompletableResultCode.ofSuccess();
    }

    @Override
    public CompletableResultCode shutdown() {
        return CompletableResultCode.ofSuccess();
    }
}
