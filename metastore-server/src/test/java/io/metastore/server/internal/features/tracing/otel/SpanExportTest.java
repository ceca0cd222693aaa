package io.metastore.server.internal.features.tracing.otel;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.SpanProcessor;
import io.opentelemetry.sdk.trace.data.SpanData;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SpanExportTest {
    private final StalledCollector collector = new StalledCollector();
    private final SpanExport export = new SpanExport(collector);
    private final SpanProcessor queue = export.start(SpanExport.Settings.from(new OtelEnvironment(Map.of())));
    private final Tracer tracer =
            SdkTracerProvider.builder().addSpanProcessor(queue).build().get("test");

    @Test
    void stalledCollectorBlocksNoSpanAndTheQueueDropsTheExcess() throws Exception {
        stall();
        end("queued", SpanExport.CAPACITY);
        end("excess", 100);
        collector.resumed.countDown();

        // The first export fails, and the queue continues.
        awaitAccepted(SpanExport.CAPACITY);
        end("later", SpanExport.BATCH);
        awaitAccepted(SpanExport.CAPACITY + SpanExport.BATCH);
        export.stop(queue);

        assertThat(collector.accepted)
                .hasSize(SpanExport.CAPACITY + SpanExport.BATCH)
                .doesNotContain("excess");
    }

    @Test
    void closeAbandonsAStalledExportAndEndsTheThread() throws Exception {
        stall();
        end("queued", SpanExport.CAPACITY);

        export.stop(queue);

        collector.exporter.join();
        assertThat(collector.accepted).isEmpty();
    }

    private void stall() throws InterruptedException {
        end("first", SpanExport.BATCH);

        collector.stalled.await();
    }

    private void end(String name, int count) {
        for (int i = 0; i < count; i++) {
            tracer.spanBuilder(name).startSpan().end();
        }
    }

    private void awaitAccepted(int count) throws InterruptedException {
        while (collector.accepted.size() < count) {
            Thread.sleep(5);
        }
    }

    /** Blocks the first export until it is resumed or closed, and then fails it. */
    private static final class StalledCollector implements Collector {
        volatile Thread exporter;
        volatile boolean closed;
        final CountDownLatch stalled = new CountDownLatch(1);
        final CountDownLatch resumed = new CountDownLatch(1);
        final List<String> accepted = new CopyOnWriteArrayList<>();

        @Override
        public Rejection export(List<SpanData> spans) throws IOException {
            exporter = Thread.currentThread();
            if (closed) {
                throw new IOException("closed");
            }
            if (stalled.getCount() > 0) {
                stalled.countDown();
                Uninterruptibles.awaitUninterruptibly(resumed);
                throw new IOException("timeout");
            }
            accepted.addAll(spans.stream().map(SpanData::getName).toList());
            return Rejection.NONE;
        }

        @Override
        public boolean isUnreachable() {
            return false;
        }

        @Override
        public void close() {
            closed = true;
            resumed.countDown();
        }
    }
}
