package io.metastore.embedded.client;

/**
 * A client of a MetaStore or etcd cluster on the network. It uses one member at a time, and moves to another when that one is
 * down, silent or without a leader. Requests wait for such a failover until their timeout. Watches and leases continue.
 */
public interface RemoteClient extends MetaStoreClient, AutoCloseable {
    /**
     * Closes the connection, also for the clients that the {@code with} methods returned. Watches fail; leases and locks that are
     * still open expire. Idempotent.
     */
    @Override
    void close();
}
