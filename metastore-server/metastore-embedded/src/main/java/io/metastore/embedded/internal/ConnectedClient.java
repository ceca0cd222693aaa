package io.metastore.embedded.internal;

import io.metastore.embedded.client.RemoteClient;
import io.metastore.internal.remote.FailoverRouter;
import java.time.Duration;

/** The client that owns a remote connection. */
final class ConnectedClient extends BlockingClient implements RemoteClient {
    private final ClientRuntime runtime;
    private final FailoverRouter router;

    ConnectedClient(Rpc rpc, Duration lockTtl, FailoverRouter router) {
        super(rpc, lockTtl);
        this.runtime = rpc.runtime();
        this.router = router;
    }

    @Override
    public void close() {
        router.close();
        runtime.close();
    }
}
