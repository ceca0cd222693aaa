package io.metastore.server.internal.replication;

import io.metastore.raft.PeerTransport;
import java.net.ConnectException;

/** The transport of a Raft node that reaches no peer. */
public final class OfflinePeers implements PeerTransport, PeerTransport.Client {
    @Override
    public AutoCloseable listen(long self, Service service) {
        return () -> {};
    }

    @Override
    public Client connect(long self) {
        return this;
    }

    @Override
    public boolean reachable(long member) {
        return false;
    }

    @Override
    public boolean awaitReachable(long member, long timeoutMillis) {
        return false;
    }

    @Override
    public void call(long member, String method, byte[] body, long timeoutMillis, Reply reply) {
        reply.failed(new ConnectException("offline: " + Long.toHexString(member)));
    }

    @Override
    public void disconnect(long member) {}

    @Override
    public void close() {}
}
