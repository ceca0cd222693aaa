package io.metastore.embedded.internal.calls;

import static java.util.Objects.requireNonNullElse;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.metastore.embedded.client.ConnectionState;
import io.metastore.embedded.metrics.MetricsSink;
import io.metastore.embedded.metrics.MetricsSink.Kind;
import io.metastore.internal.remote.CallListener;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.DoubleAdder;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The metrics of one client. A counter appears with its first increment. Thread-safe. */
public final class ClientMetrics implements CallListener, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClientMetrics.class);
    /** Keeps the series of clients that share a registry apart. */
    private static final AtomicInteger CLIENTS = new AtomicInteger();

    private enum Family {
        CALLS("metastore_client_calls", "Completed unary calls."),
        SECONDS("metastore_client_call_seconds", "Time spent in unary calls, including queueing and retries."),
        RETRIES("metastore_client_retries", "Repeated attempts of unary calls.");

        final String metric;
        final String description;

        Family(String metric, String description) {
            this.metric = metric;
            this.description = description;
        }
    }

    private record Series(Family family, String method, Status.@Nullable Code code) {}

    /** A series shows its newest source. It has two while a recipe replaces another of the same name. */
    private record Meter(Deque<DoubleSupplier> sources, Runnable removal) {}

    private final MetricsSink sink;
    private final Executor application;
    private final String client = String.valueOf(CLIENTS.incrementAndGet());
    private final Map<Series, DoubleAdder> counters = new ConcurrentHashMap<>();

    // Guarded by this.
    private final Map<List<Object>, Meter> meters = new HashMap<>();
    private boolean closed;

    /** Registers counters on a listener's thread, because the sink is application code. */
    public ClientMetrics(MetricsSink sink, ClientRuntime runtime, Supplier<ConnectionState> current) {
        this.sink = sink;
        this.application = runtime::runListener;
        for (ConnectionState state : ConnectionState.values()) {
            register(
                    Kind.GAUGE,
                    "metastore_client_connection_state",
                    "1 for the current state of the connection, and 0 for the others.",
                    Map.of("state", state.name()),
                    () -> current.get() == state ? 1 : 0);
        }
        runtime.setMetrics(this);
    }

    @Override
    public void onComplete(MethodDescriptor<?, ?> method, Status.Code code, long nanos) {
        add(new Series(Family.CALLS, method.getFullMethodName(), code), 1);
        add(new Series(Family.SECONDS, method.getFullMethodName(), null), nanos / 1e9);
    }

    @Override
    public void onRetry(MethodDescriptor<?, ?> method) {
        add(new Series(Family.RETRIES, method.getFullMethodName(), null), 1);
    }

    private void add(Series series, double amount) {
        DoubleAdder counter = counters.get(series);
        if (counter == null) {
            DoubleAdder fresh = new DoubleAdder();
            counter = counters.computeIfAbsent(series, absent -> fresh);
            if (counter.equals(fresh)) {
                application.execute(() -> register(series, fresh));
            }
        }
        counter.add(amount);
    }

    private void register(Series series, DoubleAdder counter) {
        Status.Code code = series.code();
        register(
                Kind.COUNTER,
                series.family().metric,
                series.family().description,
                code == null
                        ? Map.of("method", series.method())
                        : Map.of("method", series.method(), "code", code.name()),
                counter::sum);
    }

    /** Returns the action that removes the series before the client is closed. */
    public synchronized Runnable register(
            Kind kind, String name, String description, Map<String, String> tags, DoubleSupplier value) {
        if (closed) {
            return () -> {};
        }
        Map<String, String> all = new HashMap<>(tags);
        all.put("client", client);
        List<Object> id = List.of(name, all);
        try {
            Meter meter = meters.computeIfAbsent(id, _ -> {
                Deque<DoubleSupplier> sources = new ConcurrentLinkedDeque<>();
                DoubleSupplier newest =
                        () -> requireNonNullElse(sources.peekLast(), value).getAsDouble();
                return new Meter(sources, sink.register(kind, name, description, all, newest));
            });
            meter.sources().add(value);
            return () -> remove(id, value);
        } catch (RuntimeException rejected) {
            LOG.warn("the application's registry rejected a meter name={}", name, rejected);
            return () -> {};
        }
    }

    private synchronized void remove(List<Object> id, DoubleSupplier source) {
        Meter meter = meters.get(id);
        if (meter != null && meter.sources().remove(source) && meter.sources().isEmpty()) {
            meters.remove(id);
            meter.removal().run();
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        meters.values().forEach(meter -> meter.removal().run());
        meters.clear();
    }
}
