package io.metastore.server.internal.features.tracing.otel;

import io.grpc.Metadata;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads and writes the W3C trace context in gRPC metadata. */
final class TraceHeaders implements TextMapGetter<Metadata> {
    /** The length of {@code tracestate} that W3C asks to propagate. Every span of the call carries a copy. */
    private static final int MAX_LENGTH = 512;

    private static final Map<String, Metadata.Key<String>> KEYS = Map.of(
            "traceparent", Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER),
            "tracestate", Metadata.Key.of("tracestate", Metadata.ASCII_STRING_MARSHALLER));
    private static final TraceHeaders GETTER = new TraceHeaders();

    private TraceHeaders() {}

    /** Returns the caller's context, or the fallback if the headers have no valid one. */
    static Context read(Metadata headers, Context fallback) {
        return W3CTraceContextPropagator.getInstance().extract(fallback, headers, GETTER);
    }

    static void write(Span span, Metadata headers) {
        W3CTraceContextPropagator.getInstance().inject(Context.root().with(span), headers, (same, name, value) -> {
            Metadata.Key<String> key = KEYS.get(name);
            if (key != null) {
                headers.put(key, value);
            }
        });
    }

    @Override
    @SuppressWarnings("deprecation") // abstract in the older OpenTelemetry that an application may have
    public Iterable<String> keys(Metadata headers) {
        return KEYS.keySet();
    }

    @Override
    public @Nullable String get(@Nullable Metadata headers, String name) {
        Metadata.Key<String> key = KEYS.get(name);
        String value = headers == null || key == null ? null : headers.get(key);
        return value == null || value.length() > MAX_LENGTH ? null : value;
    }
}
