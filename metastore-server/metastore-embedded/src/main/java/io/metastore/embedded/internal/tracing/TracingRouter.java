package io.metastore.embedded.internal.tracing;

import io.grpc.Channel;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.metastore.internal.remote.CallListener;
import io.metastore.internal.remote.Connectivity;
import io.metastore.internal.remote.Route;
import io.metastore.internal.remote.Router;
import org.jspecify.annotations.Nullable;

/**
 * Routes in-process calls to one member that traces. The member continues the span that is current when a call starts, but retries
 * and the later steps of a recipe start on other threads. A bound router restores the caller's span for them.
 *
 * @param trace null if the router is not bound to a caller
 */
public record TracingRouter(Router local, @Nullable ClientInterceptor trace) implements Router {
    /** Adds tracing to a router, unless the application has no OpenTelemetry. */
    public static Router of(Router local) {
        boolean hasLibrary =
                TracingRouter.class.getClassLoader().getResource("io/opentelemetry/context/Context.class") != null;
        return hasLibrary ? new TracingRouter(local, null) : local;
    }

    public TracingRouter boundToCaller() {
        return new TracingRouter(local, CallerTrace.capture());
    }

    @Override
    public Route route() {
        Route route = local.route();
        if (trace == null) {
            return route;
        }
        Channel channel = ClientInterceptors.intercept(route.channel(), trace);
        return () -> channel;
    }

    @Override
    public Connectivity connectivity() {
        return local.connectivity();
    }

    @Override
    public @Nullable CallListener callListener() {
        return local.callListener();
    }
}
