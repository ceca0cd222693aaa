package io.metastore.server.internal.net.peer;

import io.grpc.Status;
import io.metastore.server.internal.net.transport.ConnectionErrors;
import java.net.URI;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the state changes of one peer link, and each distinct cause once per outage. Not thread-safe. */
final class PeerStateLog {
    private static final Logger LOG = LoggerFactory.getLogger(PeerStateLog.class);
    private static final int MAX_CAUSES = 16;

    private final String id;
    private final Supplier<String> name;
    private final Set<String> causes = new HashSet<>();

    PeerStateLog(long member, Supplier<String> name) {
        this.id = Long.toHexString(member);
        this.name = name;
    }

    static String causeOf(Status status) {
        Throwable cause = status.getCause();
        if (cause != null) {
            return ConnectionErrors.describe(cause);
        }
        String description = status.getDescription();
        return description == null ? "stream closed with status " + status.getCode() : description;
    }

    /** Logs a message that joins two of etcd's messages. Bitnami's start script waits for the second one. */
    void connected(URI url, String protocol) {
        causes.clear();
        LOG.info(
                "peer became active: established TCP streaming connection with remote peer member={} name={} url={} protocol={}",
                id,
                name.get(),
                url,
                protocol);
    }

    void disconnected(URI url, String cause) {
        LOG.warn("peer became inactive member={} name={} url={} error={}", id, name.get(), url, cause);
    }

    void connectFailed(URI url, String cause) {
        if (causes.size() == MAX_CAUSES) {
            causes.clear();
        }
        if (cause.equals(Handshake.EXCHANGING_KEYS.getDescription()) || !causes.add(url + " " + cause)) {
            return;
        }
        if (cause.startsWith(Handshake.CLUSTER_MISMATCH)) {
            // Bitnami's start script matches the whole error field.
            LOG.warn(
                    "peer not reached member={} name={} url={} error={} response={}",
                    id,
                    name.get(),
                    url,
                    Handshake.CLUSTER_MISMATCH,
                    cause);
        } else {
            LOG.warn(
                    "peer not reached member={} name={} url={} error={}",
                    id,
                    name.get(),
                    url,
                    TrustRemedy.forOutbound(cause));
        }
    }
}
