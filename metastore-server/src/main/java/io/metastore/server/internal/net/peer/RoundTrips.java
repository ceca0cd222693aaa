package io.metastore.server.internal.net.peer;

import java.time.Duration;

/**
 * Measures the round-trip time to other members with empty calls, as often as etcd does (rafthttp/probing_status.go).
 * The calls use the general stream, and the peer responds directly on its event loop.
 */
public final class RoundTrips {
    /** How often to {@link #measure}; the caller schedules it. */
    public static final Duration EVERY = Duration.ofSeconds(5);

    static final String METHOD = "RoundTrip";
    private static final byte[] EMPTY = {};

    /** Receives each measurement on the connection's event loop. */
    public interface Observer {
        void took(long member, long nanos);
    }

    private final PeerNetwork peers;
    private final Observer observer;

    public RoundTrips(PeerNetwork peers, Observer observer) {
        this.peers = peers;
        this.observer = observer;
        peers.handle(METHOD, (from, body, reply) -> reply.answered(EMPTY));
    }

    /** Probes all connected peers without waiting. */
    public void measure() {
        peers.traffic().forEach((member, traffic) -> {
            if (traffic.isActive()) {
                long start = System.nanoTime();
                var _ = peers.call(member, METHOD, EMPTY, EVERY).whenComplete((response, failure) -> {
                    if (failure == null) {
                        observer.took(member, System.nanoTime() - start);
                    }
                });
            }
        });
    }
}
