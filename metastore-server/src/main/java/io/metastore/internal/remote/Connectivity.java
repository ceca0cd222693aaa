package io.metastore.internal.remote;

/** Whether a {@link Router} has a usable member. */
public enum Connectivity {
    /** The first attempts to connect are still in flight. */
    CONNECTING,
    CONNECTED,
    /** A member responds, but has no leader or completes no requests. */
    DEGRADED,
    DISCONNECTED
}
