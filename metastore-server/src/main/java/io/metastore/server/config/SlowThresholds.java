package io.metastore.server.config;

import java.time.Duration;

/**
 * Latency thresholds above which a request is logged.
 *
 * @param apply for applying a command or executing a read
 * @param call for a unary RPC, from request to response
 */
public record SlowThresholds(Duration apply, Duration call) {
    /** The threshold when the flag is 0, as in etcd. */
    private static final Duration DEFAULT_CALL = Duration.ofMillis(300);

    static SlowThresholds from(TypedOptions typed) {
        Duration call = typed.duration(Flag.WARNING_UNARY_REQUEST_DURATION);
        return new SlowThresholds(typed.duration(Flag.WARNING_APPLY_DURATION), call.isZero() ? DEFAULT_CALL : call);
    }
}
