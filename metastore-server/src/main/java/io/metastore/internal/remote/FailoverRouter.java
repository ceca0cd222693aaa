package io.metastore.internal.remote;

import com.google.common.collect.Comparators;
import io.grpc.ManagedChannel;
import io.metastore.internal.remote.CallException.Stage;
import io.metastore.internal.remote.Connection.Health;
import io.metastore.internal.remote.Connection.State;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Routes all calls to one member for as long as it is healthy. Thread-safe.
 *
 * <p>The router probes that member every second, and after a failed call. While the member is unhealthy, a search dials all
 * endpoints again and adopts the first healthy one. Every attempt uses a new channel, which resolves the name again and can
 * reach another member through a load balancer. Closing the old channel moves its streams and pending reads.
 */
public final class FailoverRouter implements Router, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FailoverRouter.class);
    private static final Duration PROBE_INTERVAL = Duration.ofSeconds(1);
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration PAUSE = Duration.ofMillis(100);
    private static final int MAX_DRAIN_PROBES = 10;

    private final List<Endpoint> endpoints;
    private final Dialer dialer;
    private final ScheduledExecutorService timer;
    private final Map<Endpoint, Health> problems = new ConcurrentHashMap<>();
    /** The current connection, unless it is unreachable. */
    private volatile @Nullable Connection usable;

    private volatile boolean closed;

    // Confined to the timer.
    private @Nullable Connection current;
    private @Nullable Search search;
    private @Nullable ScheduledFuture<?> nextProbe;

    private FailoverRouter(List<Endpoint> endpoints, ClientTls tls, ScheduledExecutorService timer) {
        this.endpoints = endpoints.stream().distinct().toList();
        this.dialer = new Dialer(tls);
        this.timer = timer;
    }

    /**
     * Connects in the background, trying the endpoints in order.
     *
     * @param timer has one thread; shut it down only after closing the router
     * @throws IllegalArgumentException if there is no endpoint, or the TLS files are unusable
     */
    public static FailoverRouter start(List<Endpoint> endpoints, ClientTls tls, ScheduledExecutorService timer) {
        if (endpoints.isEmpty()) {
            throw new IllegalArgumentException("a client needs at least one endpoint");
        }
        if (endpoints.stream().anyMatch(Endpoint::tls)) {
            tls.context();
        }
        FailoverRouter router = new FailoverRouter(endpoints, tls, timer);
        router.execute(() -> router.searchFrom(0));
        return router;
    }

    @Override
    public Route route() {
        if (closed) {
            throw CallException.closed();
        }
        Connection connection = usable;
        if (connection != null) {
            return connection;
        }
        StringJoiner message = new StringJoiner("; ", "no member is reachable: ", "");
        boolean allMisconfigured = true;
        for (Endpoint endpoint : endpoints) {
            Health health = problems.getOrDefault(endpoint, new Health(State.UNREACHABLE, "connecting"));
            message.add(endpoint + ": " + health.reason());
            allMisconfigured &= health.state() == State.MISCONFIGURED;
        }
        throw CallException.unavailable(message.toString(), allMisconfigured ? Stage.UNROUTABLE : Stage.NOT_SENT);
    }

    /** Whether any endpoint is unusable because of this client's settings, such as its certificate. */
    public boolean hasMisconfiguredEndpoint() {
        return problems.values().stream().anyMatch(health -> health.state() == State.MISCONFIGURED);
    }

    @Override
    public boolean isRemote() {
        return true;
    }

    @Override
    public void forEachMember(Consumer<Router> action) {
        for (Endpoint endpoint : endpoints) {
            ManagedChannel channel = dialer.open(endpoint);
            Route route = () -> channel;
            try {
                action.accept(() -> route);
            } finally {
                channel.shutdownNow();
            }
        }
    }

    private void probeAfter(Duration delay, Connection connection) {
        if (nextProbe != null) {
            nextProbe.cancel(false);
        }
        nextProbe = schedule(delay, () -> {
            nextProbe = null;
            connection.probe(PROBE_TIMEOUT).thenAcceptAsync(health -> onHealth(connection, health), this::execute);
        });
    }

    private void suspect(Connection connection) {
        execute(() -> {
            if (connection.equals(current)
                    && search == null
                    && nextProbe != null
                    && nextProbe.getDelay(TimeUnit.NANOSECONDS) > 0) {
                probeAfter(Duration.ZERO, connection);
            }
        });
    }

    private void onHealth(Connection connection, Health health) {
        if (!connection.equals(current)) {
            return;
        }
        if (health.state() == State.HEALTHY) {
            usable = connection;
            search = null;
            problems.clear();
            probeAfter(PROBE_INTERVAL, connection);
            return;
        }
        report(connection.endpoint(), health);
        usable = health.state() == State.DEGRADED ? connection : null;
        if (search == null) {
            searchFrom(endpoints.indexOf(connection.endpoint()) + 1);
        }
        probeAfter(PAUSE, connection);
    }

    private void report(Endpoint endpoint, Health health) {
        Health before = problems.put(endpoint, health);
        if (before == null || before.state() != health.state()) {
            LOG.warn("member is unavailable endpoint={} reason={}", endpoint, health.reason());
        }
    }

    private void searchFrom(int first) {
        Search started = new Search();
        search = started;
        for (int i = 0; i < endpoints.size(); i++) {
            Endpoint endpoint = endpoints.get((first + i) % endpoints.size());
            schedule(PAUSE.multipliedBy(2L * i), () -> started.dial(endpoint, PAUSE));
        }
    }

    private void adopt(Connection connection, Health health) {
        Connection old = current;
        current = connection;
        LOG.info("connected endpoint={}", connection.endpoint());
        onHealth(connection, health);
        if (old != null) {
            drain(old, MAX_DRAIN_PROBES);
        }
    }

    /** Closing makes the outcome of pending writes unknown, so a member that was only slow gets time to complete them. */
    private void drain(Connection old, int probesLeft) {
        old.probe(PROBE_TIMEOUT).thenAccept(health -> {
            if (health.state() == State.HEALTHY && probesLeft > 1) {
                schedule(PROBE_INTERVAL, () -> drain(old, probesLeft - 1));
            } else {
                schedule(health.state() == State.DEGRADED ? PROBE_INTERVAL : Duration.ZERO, old.channel()::shutdownNow);
            }
        });
    }

    private void execute(Runnable task) {
        schedule(Duration.ZERO, task);
    }

    private @Nullable ScheduledFuture<?> schedule(Duration delay, Runnable task) {
        Runnable unlessClosed = () -> {
            if (!closed) {
                task.run();
            }
        };
        return closed ? null : timer.schedule(unlessClosed, delay.toNanos(), TimeUnit.NANOSECONDS);
    }

    @Override
    public void close() {
        closed = true;
        dialer.close();
    }

    /** Dials each endpoint independently, so that a silent one delays no other. */
    private final class Search {
        void dial(Endpoint endpoint, Duration backoff) {
            if (!equals(search)) {
                return;
            }
            try {
                Connection candidate = new Connection(endpoint, dialer.open(endpoint), FailoverRouter.this::suspect);
                candidate
                        .probe(CONNECT_TIMEOUT)
                        .thenAcceptAsync(health -> consider(candidate, health, backoff), FailoverRouter.this::execute);
            } catch (CallException unusable) {
                retry(endpoint, new Health(State.MISCONFIGURED, String.valueOf(unusable.getMessage())), backoff);
            }
        }

        private void consider(Connection candidate, Health health, Duration backoff) {
            // A degraded member is better than none, because it can still report its status.
            boolean isBetter = health.state() == State.HEALTHY || (health.state() == State.DEGRADED && usable == null);
            if (equals(search) && isBetter) {
                adopt(candidate, health);
            } else {
                candidate.channel().shutdownNow();
            }
            retry(candidate.endpoint(), health, backoff);
        }

        private void retry(Endpoint endpoint, Health health, Duration backoff) {
            if (equals(search)) {
                report(endpoint, health);
                schedule(backoff, () -> dial(endpoint, Comparators.min(backoff.multipliedBy(2), PROBE_INTERVAL)));
            }
        }
    }
}
