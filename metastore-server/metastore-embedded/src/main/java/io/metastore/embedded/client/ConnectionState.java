package io.metastore.embedded.client;

/** The state of a {@link RemoteClient}. Unless it is closed, the client keeps searching for a healthy member. */
public enum ConnectionState {
    /** The first attempts to connect are in flight. */
    CONNECTING,
    /** The client's member responds and has a leader. */
    CONNECTED,
    /** The member responds, but has no leader or completes no requests. Serializable reads can still succeed. */
    DEGRADED,
    /** No member responds. Leases and locks last until their time to live has passed. */
    DISCONNECTED,
    CLOSED
}
