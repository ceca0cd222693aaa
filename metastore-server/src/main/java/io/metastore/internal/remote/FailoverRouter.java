package io.metastore.internal.remote;

import io.grpc.ManagedChannel;
import io.metastore.internal.concurrent.Backoff;
import io.metastore.internal.remote.Health.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Routes all calls to one member for as long as it is healthy. Thread-safe.
 *
 * <p>The router probes that member every second, and after a failed call. While the member is unhealthy, a search dials all
 * addresses of all endpoints again and adopts the first healthy one. Every attempt uses a new channel, which can reach another
 * member through a load balancer. Streams and pending reads then move, and pending writes complete where they are.
 */
public final class FailoverRouter implements Router, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FailoverRouter.class);
    private static final Duration PROBE_INTERVAL = Duration.ofSeconds(1);
    /** Calls to a member that is unreachable for this long fail, even if there is no other member. */
    private static final Duration MAX_SILENCE = Duration.ofSeconds(30);

    private static final Duration PAUSE = Duration.ofMillis(100);
    private static final int MAX_DRAIN_PROBES = 10;

    private final List<Endpoint> configured;
    private final Dialer dialer;
    private final ScheduledExecutorService timer;
    private final DialProblems problems = new DialProblems();
    private final CallLimiter limiter = new CallLimiter();
    private volatile List<Endpoint> discovered = List.of();
    private volatile Connectivity connectivity = Connectivity.CONNECTING;
    private volatile long outageNanos = System.nanoTime();
    private volatile Runnable onConnectivityChange = () -> {};
    private volatile @Nullable CallListener callListener;
    /** The current connection, unless it is unreachable. */
    private volatile @Nullable Connection usable;

    private volatile boolean closed;

    // Confined to the timer.
    private @Nullable Connection current;
    private @Nullable Search search;
    private @Nullable Future<?> nextProbe;
    private boolean suspected;
    private long reachedNanos;
    private long discoveredClusterId;

    private FailoverRouter(List<Endpoint> endpoints, Dialer dialer, ScheduledExecutorService timer) {
        this.configured = endpoints.stream().distinct().toList();
        this.dialer = dialer;
        this.timer = timer;
    }

    /**
     * Connects in the background, trying the endpoints in order.
     *
     * @param timer has one thread; shut it down only after closing the router
     * @throws IllegalArgumentException if there is no endpoint, or the TLS files are unusable
     */
    public static FailoverRouter start(List<Endpoint> endpoints, ClientTls tls, ScheduledExecutorService timer) {
        return start(endpoints, tls, null, timer);
    }

    /** Verifies certificates against {@code serverName}, unless that is null, instead of each endpoint's host. */
    public static FailoverRouter start(
            List<Endpoint> endpoints, ClientTls tls, @Nullable String serverName, ScheduledExecutorService timer) {
        if (endpoints.isEmpty()) {
            throw new IllegalArgumentException("a client needs at least one endpoint");
        }
        if (endpoints.stream().anyMatch(Endpoint::tls)) {
            tls.context();
        }
        FailoverRouter router = new FailoverRouter(endpoints, new Dialer(tls, serverName), timer);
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
        throw problems.toException(endpoints());
    }

    private List<Endpoint> endpoints() {
        return Stream.concat(configured.stream(), discovered.stream()).toList();
    }

    /** Sets the endpoints that a search tries after the configured ones. It uses them only if they belong to this cluster. */
    public void setDiscovered(List<Endpoint> endpoints, long clusterId) {
        execute(() -> {
            discovered = endpoints.stream()
                    .distinct()
                    .filter(endpoint -> !configured.contains(endpoint))
                    .toList();
            discoveredClusterId = clusterId;
        });
    }

    @Override
    public CallLimiter limiter() {
        return limiter;
    }

    @Override
    public @Nullable CallListener callListener() {
        return callListener;
    }

    public void setCallListener(CallListener listener) {
        callListener = listener;
    }

    @Override
    public Connectivity connectivity() {
        return connectivity;
    }

    @Override
    public Duration outage() {
        return connectivity == Connectivity.CONNECTED || connectivity == Connectivity.CONNECTING
                ? Duration.ZERO
                : Duration.ofNanos(System.nanoTime() - outageNanos);
    }

    /** Sets the only listener. It runs on the timer, and must not block. */
    public void onConnectivityChange(Runnable listener) {
        onConnectivityChange = listener;
    }

    private void publishConnectivity() {
        Connectivity before = connectivity;
        if (before == Connectivity.CONNECTED) {
            outageNanos = System.nanoTime();
        }
        if (usable != null) {
            connectivity = search == null ? Connectivity.CONNECTED : Connectivity.DEGRADED;
        } else if (before != Connectivity.CONNECTING || problems.haveAllFailed(configured)) {
            connectivity = Connectivity.DISCONNECTED;
        }
        if (connectivity != before) {
            onConnectivityChange.run();
        }
    }

    @Override
    public boolean isRemote() {
        return true;
    }

    @Override
    public void forEachMember(Consumer<Router> action) {
        for (Endpoint endpoint : configured) {
            List<Address> addresses;
            try {
                addresses = dialer.resolve(endpoint).join();
            } catch (CompletionException unresolved) {
                action.accept(() -> {
                    throw CallException.from(unresolved);
                });
                continue;
            }
            // A member with both an IPv4 and an IPv6 address may listen on only one.
            Connection used = usable;
            Address sample = used != null && addresses.stream().anyMatch(used.address()::hasFamilyOf)
                    ? used.address()
                    : addresses.get(0);
            addresses.stream().filter(sample::hasFamilyOf).forEach(address -> withMember(address, action));
        }
    }

    private void withMember(Address address, Consumer<Router> action) {
        ManagedChannel channel = dialer.open(address, new SocketMeter());
        Route route = () -> channel;
        try {
            action.accept(() -> route);
        } finally {
            channel.shutdownNow();
        }
    }

    private void probeAfter(Duration delay, Connection connection) {
        if (nextProbe != null) {
            nextProbe.cancel(false);
        }
        suspected = delay.isZero();
        nextProbe = schedule(delay, () -> {
            nextProbe = null;
            connection.prober().probe().thenAccept(health -> onHealth(connection, health));
        });
    }

    private void suspect(Connection connection) {
        execute(() -> {
            connection.prober().forgetIdentity();
            if (connection.equals(current) && search == null && nextProbe != null && !suspected) {
                probeAfter(Duration.ZERO, connection);
            }
        });
    }

    private void onHealth(Connection connection, Health health) {
        if (!connection.equals(current)) {
            return;
        }
        usable = health.responds() ? connection : null;
        if (health.responds()) {
            reachedNanos = System.nanoTime();
            limiter.setMaxStreams(connection.maxStreams());
        }
        if (health.state() == State.HEALTHY) {
            search = null;
            problems.clear();
        } else {
            connection.prober().forgetIdentity();
            problems.report(connection.address(), health);
            if (search == null) {
                searchFrom(configured.indexOf(connection.address().endpoint()) + 1);
            }
        }
        publishConnectivity();
        if (usable == null && System.nanoTime() - reachedNanos > MAX_SILENCE.toNanos()) {
            current = null;
            connection.channel().shutdownNow();
        } else {
            probeAfter(search == null ? PROBE_INTERVAL : PAUSE, connection);
        }
    }

    private void searchFrom(int first) {
        Search started = new Search();
        search = started;
        List<Endpoint> order = new ArrayList<>(configured);
        Collections.rotate(order, -first);
        order.addAll(discovered);
        stagger(order, endpoint -> started.visit(endpoint, new Backoff(PAUSE, PROBE_INTERVAL)));
    }

    /** Gives each target a head start on the next, so that a healthy first one is the only one that is dialed. */
    private <T> void stagger(List<T> targets, Consumer<T> action) {
        for (int i = 0; i < targets.size(); i++) {
            T target = targets.get(i);
            schedule(PAUSE.multipliedBy(2L * i), () -> action.accept(target));
        }
    }

    private void adopt(Connection connection, Health health) {
        Connection old = current;
        current = connection;
        LOG.info("connected endpoint={}", connection.address());
        onHealth(connection, health);
        if (old != null) {
            drain(old, MAX_DRAIN_PROBES);
        }
    }

    /**
     * Closing makes the outcome of pending writes unknown, so it waits for them unless the member is silent. A stopping member
     * refuses the probe's new connection, but still completes the writes on the old one.
     */
    private void drain(Connection old, int probesLeft) {
        old.prober().probe().thenAccept(health -> {
            boolean hasRecovered = health.state() == State.HEALTHY && probesLeft > 1;
            if (hasRecovered || (!health.equals(Health.SILENT) && old.retire())) {
                schedule(PROBE_INTERVAL, () -> drain(old, probesLeft - 1));
            } else {
                schedule(health.state() == State.DEGRADED ? PROBE_INTERVAL : Duration.ZERO, old.channel()::shutdownNow);
            }
        });
    }

    private void execute(Runnable task) {
        schedule(Duration.ZERO, task);
    }

    private Future<?> schedule(Duration delay, Runnable task) {
        Runnable unlessClosed = () -> {
            if (!closed) {
                task.run();
            }
        };
        return closed
                ? CompletableFuture.completedFuture(null)
                : timer.schedule(unlessClosed, delay.toNanos(), TimeUnit.NANOSECONDS);
    }

    @Override
    public void close() {
        closed = true;
        dialer.close();
    }

    /** Waits a few seconds at most for the I/O thread to exit after {@link #close}. */
    public void awaitTermination() {
        dialer.awaitTermination();
    }

    /** Dials each address independently, so that a silent one delays no other. */
    private final class Search {
        private final Set<Address> dialing = new HashSet<>();

        void visit(Endpoint endpoint, Backoff backoff) {
            if (!equals(search)) {
                return;
            }
            dialer.resolve(endpoint)
                    .whenCompleteAsync(
                            (addresses, failure) -> {
                                if (!equals(search)) {
                                    return;
                                }
                                if (failure == null) {
                                    problems.resolved(endpoint, addresses);
                                    stagger(
                                            addresses.stream()
                                                    .filter(dialing::add)
                                                    .toList(),
                                            this::dial);
                                } else {
                                    problems.unresolved(endpoint, CallException.from(failure));
                                    publishConnectivity();
                                }
                                schedule(backoff.next(), () -> visit(endpoint, backoff));
                            },
                            FailoverRouter.this::execute);
        }

        private void dial(Address address) {
            if (!equals(search)) {
                return;
            }
            try {
                long clusterId = configured.contains(address.endpoint()) ? 0 : discoveredClusterId;
                Connection candidate = new Connection(
                        address, clusterId, dialer, FailoverRouter.this::schedule, FailoverRouter.this::suspect);
                candidate.prober().probe().thenAccept(health -> consider(candidate, health));
            } catch (CallException unusable) {
                dialed(address, new Health(State.MISCONFIGURED, String.valueOf(unusable.getMessage())));
            }
        }

        private void consider(Connection candidate, Health health) {
            // A degraded member is better than none, because it can still report its status.
            boolean isBetter = health.state() == State.HEALTHY || (health.state() == State.DEGRADED && usable == null);
            if (equals(search) && isBetter) {
                adopt(candidate, health);
            } else {
                candidate.channel().shutdownNow();
            }
            dialed(candidate.address(), health);
        }

        private void dialed(Address address, Health health) {
            dialing.remove(address);
            if (equals(search)) {
                problems.report(address, health);
                publishConnectivity();
            }
        }
    }
}
