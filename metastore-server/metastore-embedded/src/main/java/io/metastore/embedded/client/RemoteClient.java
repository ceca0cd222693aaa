package io.metastore.embedded.client;

import java.util.function.Consumer;

/**
 * A client of a MetaStore or etcd cluster on the network. It uses one member at a time, and moves to another when that one is
 * down, silent or without a leader. Requests wait for such a failover until their timeout. Watches and leases continue.
 */
public interface RemoteClient extends MetaStoreClient, AutoCloseable {
    /**
     * Passes the current state and then each change to a listener, on one thread at a time. A listener that blocks can miss
     * short states, but receives the latest one. Its exceptions are logged.
     */
    Watch watchConnection(Consumer<ConnectionState> listener);

    /**
     * Closes the connection, also for the clients that the {@code with} methods returned. Watches fail; leases and locks that are
     * still open expire. Lock waiters leave their queues, for which this waits up to three seconds in an outage. Idempotent, and safe on any
     * thread.
     */
    @Override
    void close();
}
