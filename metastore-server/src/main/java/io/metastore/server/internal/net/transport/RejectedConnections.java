package io.metastore.server.internal.net.transport;

import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.net.SocketAddress;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs rejected connections, at most once per second because any client can cause them (etcd:
 * server/embed/config_logging.go).
 */
public final class RejectedConnections {
    private static final Logger LOG = LoggerFactory.getLogger(RejectedConnections.class);
    private static final long PAUSE_NANOS = 1_000_000_000L;

    private final AtomicLong nextNanos = new AtomicLong(System.nanoTime());
    private final LongAdder suppressed = new LongAdder();

    private final String endpoint;
    private final UnaryOperator<String> explain;
    private final Consumer<String> observer;

    /**
     * Creates the log for the {@code client} or {@code peer} endpoint.
     */
    public RejectedConnections(String endpoint) {
        this(endpoint, UnaryOperator.identity(), reason -> {});
    }

    /** Creates a log that passes each reason through {@code explain}. The observer gets the reason for each caller with a peer secret. */
    public RejectedConnections(String endpoint, UnaryOperator<String> explain, Consumer<String> observer) {
        this.endpoint = endpoint;
        this.explain = explain;
        this.observer = observer;
    }

    void rejected(Channel channel, @Nullable SslHandler handler, String reason, boolean hasPeerSecret) {
        if (hasPeerSecret) {
            observer.accept(reason);
        }
        log(channel.remoteAddress(), handler, reason);
    }

    /** Logs a connection that is rejected before or after the detection of its protocol. */
    public void rejected(@Nullable SocketAddress caller, String reason) {
        log(caller, null, reason);
    }

    private void log(@Nullable SocketAddress caller, @Nullable SslHandler handler, String reason) {
        long now = System.nanoTime();
        long next = nextNanos.get();
        if (now - next < 0 || !nextNanos.compareAndSet(next, now + PAUSE_NANOS)) {
            suppressed.increment();
            return;
        }
        LOG.warn(
                "rejected connection on {} endpoint remote-addr={} server-name={} error={} " + "suppressed={}",
                endpoint,
                caller,
                serverName(handler),
                explain.apply(reason),
                suppressed.sumThenReset());
    }

    private static String serverName(@Nullable SslHandler handler) {
        SSLSession session = handler == null ? null : handler.engine().getHandshakeSession();
        if (session instanceof ExtendedSSLSession extended) {
            try {
                return extended.getRequestedServerNames().toString();
            } catch (UnsupportedOperationException unavailable) {
                return "";
            }
        }
        return "";
    }
}
