package io.metastore.spring;

import io.metastore.embedded.client.Alarm;
import io.metastore.embedded.client.ConnectionState;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the cluster's alarms, which also proves the login. Probes read the last result, so they send no request and respond at
 * once in an outage. Thread-safe.
 */
final class StoreHealth implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StoreHealth.class);

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(5);
    private static final Duration STATE_INTERVAL = Duration.ofMillis(100);

    /** The health component, with the code of one of Spring's statuses. */
    record Report(String status, Map<String, Object> details) {}

    /** A response of the cluster. {@code rejection} is the reason for which it has rejected the login. */
    private record Poll(List<Alarm.Kind> alarms, @Nullable String rejection) {}

    private final @Nullable MetaStoreClient client;
    private final CountDownLatch responded = new CountDownLatch(1);
    private final Thread poller = new Thread(this::pollUntilClosed, "metastore-health");
    private volatile @Nullable Poll last;

    /** Without a client, the status is unknown and the service stays ready. */
    StoreHealth(@Nullable MetaStoreClient client) {
        this.client = client;
    }

    /** Waits for the first response while the cluster is reachable, and fails if it rejects the login. */
    void start(Duration timeout) throws InterruptedException {
        if (client == null) {
            return;
        }
        poller.setDaemon(true);
        poller.start();
        long start = System.nanoTime();
        while (!responded.await(STATE_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
            ConnectionState state = client.connectionState();
            boolean isReachable = state == ConnectionState.CONNECTING || state == ConnectionState.CONNECTED;
            if (!isReachable || System.nanoTime() - start > timeout.toNanos()) {
                return;
            }
        }
        Poll first = last;
        if (first != null && first.rejection() != null) {
            close();
            throw new InvalidSettingsException("the cluster has rejected the MetaStore login: " + first.rejection());
        }
    }

    /** A full store still serves reads and deletes, so it stays ready. */
    boolean isReady() {
        return client == null || isReady(client.connectionState(), last);
    }

    private static boolean isReady(ConnectionState state, @Nullable Poll poll) {
        return state == ConnectionState.CONNECTED
                && poll != null
                && poll.rejection() == null
                && !poll.alarms().contains(Alarm.Kind.CORRUPT);
    }

    Report report() {
        if (client == null) {
            return new Report("UNKNOWN", Map.of());
        }
        ConnectionState state = client.connectionState();
        Poll poll = last;
        Map<String, Object> details = new LinkedHashMap<>(Map.of("state", state));
        if (poll == null) {
            details.put("login", "pending");
        } else if (poll.rejection() != null) {
            details.put("login", poll.rejection());
        } else if (!poll.alarms().isEmpty()) {
            details.put("alarms", poll.alarms());
        }
        boolean isUp = poll != null && isReady(state, poll) && poll.alarms().isEmpty();
        return new Report(isUp ? "UP" : "DOWN", details);
    }

    private void pollUntilClosed() {
        try {
            while (client != null && client.connectionState() != ConnectionState.CLOSED) {
                boolean isConnected = client.connectionState() == ConnectionState.CONNECTED;
                if (isConnected) {
                    poll(client);
                }
                Thread.sleep((isConnected ? POLL_INTERVAL : STATE_INTERVAL).toMillis());
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    private void poll(MetaStoreClient connected) {
        try {
            last = new Poll(
                    connected.admin().alarms().stream()
                            .map(Alarm::kind)
                            .distinct()
                            .sorted()
                            .toList(),
                    null);
        } catch (MetaStoreException failure) {
            LOG.debug("cannot read the alarms reason={}", failure.reason());
            switch (failure.reason()) {
                case UNAVAILABLE, CLOSED, INTERRUPTED -> {
                    return;
                }
                // An etcd or a proxy can withhold the alarms from a client that works otherwise.
                default -> last = new Poll(List.of(), isRejectedLogin(failure) ? failure.getMessage() : null);
            }
        }
        responded.countDown();
    }

    /** A client bean without a login is no mistake, because the application can call {@code withCredentials} on it. */
    private static boolean isRejectedLogin(MetaStoreException failure) {
        return failure.reason() == MetaStoreException.Reason.UNAUTHENTICATED
                && !String.valueOf(failure.getMessage()).contains("user name is empty");
    }

    @Override
    public void close() {
        poller.interrupt();
    }
}
