package io.metastore.embedded.client;

/** The state of a client. Unless it is closed, a {@link RemoteClient} keeps searching for a healthy member. */
public enum ConnectionState {
    /** The first attempts to connect are in flight, or the embedded member is starting. */
    CONNECTING,
    /** The client's member responds and has a leader. */
    CONNECTED,
    /** The member responds, but has no leader or completes no requests. Serializable reads can still succeed. */
    DEGRADED,
    /** No member responds. Leases and locks last until their time to live has passed. */
    DISCONNECTED,
    CLOSED
}
