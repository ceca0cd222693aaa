package io.metastore.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.client.Lock;
import io.metastore.embedded.client.RemoteClient;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TracerProvider;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.sdk.trace.ReadWriteSpan;
import io.opentelemetry.sdk.trace.ReadableSpan;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.SpanProcessor;
import java.net.URI;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Checks that the packaged jar works with an OpenTelemetry that is not relocated. */
@Timeout(60)
@SuppressWarnings("try") // resources are held for their effect, or closed early
class ApplicationTracingIT {
    private final CompletableFuture<ReadableSpan> put = new CompletableFuture<>();
    private final Queue<ReadableSpan> started = new ConcurrentLinkedQueue<>();
    private final TracerProvider provider =
            SdkTracerProvider.builder().addSpanProcessor(new Recorder()).build();

    @Test
    void inProcessCallContinuesTheSpanOfTheCallingThread() throws Exception {
        Span request = provider.get("application").spanBuilder("request").startSpan();
        try (MetaStore store = MetaStore.inMemory()
                .tracing(OpenTelemetryTracing.of(new Application()))
                .start()) {
            store.client().get("k"); // the in-process channel connects
            try (Scope unused = request.makeCurrent()) {
                store.client().put("k", "v");
            }

            assertThat(put.get().getParentSpanContext()).isEqualTo(request.getSpanContext());
        }
    }

    @Test
    void stepsOfALockStayInTheTraceOfTheirCaller() throws Exception {
        Span locking = provider.get("application").spanBuilder("lock").startSpan();
        Span unlocking = provider.get("application").spanBuilder("unlock").startSpan();
        try (MetaStore store = MetaStore.inMemory()
                .tracing(OpenTelemetryTracing.of(new Application()))
                .start()) {
            Lock holder = store.client().lock("job");
            started.clear();
            CompletableFuture<Lock> waiter;
            try (Scope unused = locking.makeCurrent()) {
                waiter = store.client().async().lock("job");
            }
            while (started.stream()
                    .noneMatch(span -> span.hasEnded()
                            && span.getName().endsWith("KV/Range")
                            && span.getParentSpanContext().equals(locking.getSpanContext()))) {
                Thread.sleep(5);
            }
            // The waiter reads the queue again after this, on one of the client's threads.
            holder.close();
            Lock lock = waiter.get();
            try (Scope unused = unlocking.makeCurrent()) {
                lock.close();
            }

            assertThat(parentsOf("Lease/LeaseGrant")).containsExactly(locking.getSpanContext());
            assertThat(parentsOf("KV/Txn")).containsExactly(locking.getSpanContext());
            assertThat(parentsOf("KV/Range"))
                    .filteredOn(locking.getSpanContext()::equals)
                    .hasSizeGreaterThan(1);
            assertThat(parentsOf("Lease/LeaseRevoke"))
                    .containsExactly(SpanContext.getInvalid(), unlocking.getSpanContext());
        }
    }

    @Test
    void probesOfARemoteClientStartNoTrace() {
        try (MetaStore store = MetaStore.inMemory()
                        .listen(URI.create("http://127.0.0.1:0"))
                        .tracing(OpenTelemetryTracing.of(new Application()))
                        .start();
                RemoteClient client = MetaStore.connect(store.clientEndpoints())) {
            client.put("k", "v"); // the client probes a member before it uses it

            assertThat(started)
                    .extracting(ReadableSpan::getName)
                    .contains("etcdserverpb.KV/Put")
                    .doesNotContain("grpc.health.v1.Health/Check", "etcdserverpb.KV/Range");
        }
    }

    private List<SpanContext> parentsOf(String method) {
        return started.stream()
                .filter(span -> span.getName().equals("etcdserverpb." + method))
                .map(ReadableSpan::getParentSpanContext)
                .toList();
    }

    private final class Application implements OpenTelemetry {
        @Override
        public TracerProvider getTracerProvider() {
            return provider;
        }

        @Override
        public ContextPropagators getPropagators() {
            return ContextPropagators.noop();
        }
    }

    private final class Recorder implements SpanProcessor {
        @Override
        public void onStart(Context parent, ReadWriteSpan span) {
            started.add(span);
        }

        @Override
        public boolean isStartRequired() {
            return true;
        }

        @Override
        public void onEnd(ReadableSpan span) {
            if (span.getName().equals("etcdserverpb.KV/Put")) {
                put.complete(span);
            }
        }

        @Override
        public boolean isEndRequired() {
            return true;
        }
    }
}
