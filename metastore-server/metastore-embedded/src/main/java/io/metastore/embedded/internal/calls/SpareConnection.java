package io.metastore.embedded.internal.calls;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.metastore.internal.remote.Route;
import io.metastore.internal.remote.Router;
import org.jspecify.annotations.Nullable;

/** A second connection to the router's current member, opened on first use. Confined to its streams' serial executor. */
public final class SpareConnection {
    private final Router router;
    private @Nullable Route route;
    private @Nullable ManagedChannel channel;

    public SpareConnection(Router router) {
        this.router = router;
    }

    public Route route() {
        if (route == null) {
            Route current = router.route();
            channel = current.openSpareChannel();
            route = current;
        }
        return route;
    }

    /** In process, this is the route's own channel. */
    public Channel channel() {
        Route used = route();
        return channel == null ? used.channel() : channel;
    }

    /** The next use opens a new connection. */
    public void close() {
        if (channel != null) {
            channel.shutdownNow();
        }
        channel = null;
        route = null;
    }
}
