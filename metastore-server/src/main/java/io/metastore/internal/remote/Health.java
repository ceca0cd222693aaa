package io.metastore.internal.remote;

import com.google.common.base.Throwables;
import io.metastore.api.EtcdError;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import javax.net.ssl.SSLHandshakeException;

/** The result of probing an address. */
record Health(State state, String reason) {
    static final Health GOOD = new Health(State.HEALTHY, "healthy");
    static final Health SILENT = new Health(State.UNREACHABLE, "no response");

    enum State {
        HEALTHY,
        /** The member responds, but has no leader, is a learner or completes no requests. */
        DEGRADED,
        UNREACHABLE,
        /** The TLS handshake fails, the TLS files are unusable, or the server is no member. */
        MISCONFIGURED
    }

    boolean responds() {
        return state == State.HEALTHY || state == State.DEGRADED;
    }

    static Health after(CallException failure, Endpoint endpoint) {
        for (Throwable cause : Throwables.getCausalChain(failure)) {
            if (cause instanceof NotSslRecordException) {
                return failedHandshake(endpoint, "the server does not use TLS");
            }
            if (cause instanceof SSLHandshakeException && !(cause instanceof SslHandshakeTimeoutException)) {
                return failedHandshake(endpoint, String.valueOf(cause.getMessage()));
            }
        }
        String reason = String.valueOf(failure.getMessage());
        if (failure.isUnprocessed() || (failure.error() == EtcdError.STANDBY_NOT_SEEDED)) {
            return new Health(State.DEGRADED, reason);
        }
        // Any other error is a response, for example from a proxy without the health service.
        return failure.isTransient() || failure.getCause() != null ? new Health(State.UNREACHABLE, reason) : GOOD;
    }

    private static Health failedHandshake(Endpoint endpoint, String cause) {
        return new Health(State.MISCONFIGURED, "TLS handshake with " + endpoint + " failed: " + cause);
    }
}
