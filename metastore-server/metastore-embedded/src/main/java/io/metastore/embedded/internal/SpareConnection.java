package io.metastore.embedded.internal;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.metastore.internal.remote.Route;
import io.metastore.internal.remote.Router;
import org.jspecify.annotations.Nullable;

/** A second connection to the router's current member, opened on first use. Confined to its streams' serial executor. */
final class SpareConnection {
    private final Router router;
    private @Nullable Route route;
    private @Nullable ManagedChannel channel;

    SpareConnection(Router router) {
        this.router = router;
    }

    Route route() {
        if (route == null) {
            Route current = router.route();
            channel = current.openSpareChannel();
            route = current;
        }
        return route;
    }

    /** In process, this is the route's own channel. */
    Channel channel() {
        Route used = route();
        return channel == null ? used.channel() : channel;
    }

    /** The next use opens a new connection. */
    void close() {
        if (channel != null) {
            channel.shutdownNow();
        }
        channel = null;
        route = null;
    }
}
