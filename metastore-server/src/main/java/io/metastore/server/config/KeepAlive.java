package io.metastore.server.config;

import java.time.Duration;

/**
 * Keepalive settings for client connections.
 *
 * @param minTime minimum interval between a client's pings
 * @param interval idle time before the server pings; zero disables pings
 * @param timeout time to wait for a ping response before closing; zero waits forever
 */
public record KeepAlive(Duration minTime, Duration interval, Duration timeout) {
    /** grpc-go's minimum (google.golang.org/grpc, internal.KeepaliveMinServerPingTime). */
    private static final Duration MIN_INTERVAL = Duration.ofSeconds(1);

    static KeepAlive from(TypedOptions typed) {
        Duration interval = typed.duration(Flag.GRPC_KEEPALIVE_INTERVAL);
        if (!interval.isZero() && interval.compareTo(MIN_INTERVAL) < 0) {
            interval = MIN_INTERVAL;
        }
        return new KeepAlive(
                typed.duration(Flag.GRPC_KEEPALIVE_MIN_TIME), interval, typed.duration(Flag.GRPC_KEEPALIVE_TIMEOUT));
    }
}
