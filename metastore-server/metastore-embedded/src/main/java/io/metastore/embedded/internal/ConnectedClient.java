package io.metastore.embedded.internal;

import static io.metastore.embedded.internal.calls.Durations.requirePositive;
import static java.util.Objects.requireNonNull;

import io.metastore.embedded.client.ConnectionState;
import io.metastore.embedded.client.RemoteClient;
import io.metastore.embedded.client.Watch;
import io.metastore.embedded.internal.calls.CallerThread;
import io.metastore.embedded.internal.calls.ClientMetrics;
import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.internal.calls.ConnectionStates;
import io.metastore.embedded.internal.calls.EndpointRefresh;
import io.metastore.embedded.internal.calls.Rpc;
import io.metastore.embedded.internal.keys.Namespace;
import io.metastore.embedded.metrics.MetricsSink;
import io.metastore.internal.remote.ClientTls;
import io.metastore.internal.remote.Endpoint;
import io.metastore.internal.remote.FailoverRouter;
import io.metastore.internal.remote.Invoker;
import io.metastore.internal.remote.Login;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The client that owns a remote connection and its runtime. Like its superclass, it is open to Spring's proxies. */
public class ConnectedClient extends BlockingClient implements RemoteClient {
    private final ClientRuntime runtime;
    private final FailoverRouter router;
    private final ConnectionStates states;
    private final @Nullable ClientMetrics metrics;

    ConnectedClient(Rpc rpc, FailoverRouter router, @Nullable MetricsSink sink) {
        super(Session.open(rpc, Namespace.NONE), ClientRuntime.DEFAULT_LOCK_TTL);
        this.runtime = rpc.runtime();
        this.router = router;
        this.states = new ConnectionStates(runtime, router);
        router.onConnectivityChange(states::publish);
        this.metrics = sink == null ? null : new ClientMetrics(sink, runtime, states::current);
        if (metrics != null) {
            router.setCallListener(metrics);
        }
    }

    public static RemoteClient connect(
            List<Endpoint> endpoints,
            ClientTls tls,
            @Nullable String serverName,
            Function<ClientRuntime, @Nullable Login> login,
            Duration timeout,
            @Nullable Duration refreshInterval,
            @Nullable MetricsSink metrics) {
        requirePositive(timeout, "timeout");
        if (refreshInterval != null) {
            requirePositive(refreshInterval, "refresh interval");
        }
        ClientRuntime runtime = new ClientRuntime();
        FailoverRouter router =
                FailoverRouter.start(endpoints, tls, serverName, runtime.timer().executor());
        Rpc rpc = new Rpc(runtime, new Invoker(router, runtime.timer(), login.apply(runtime), timeout));
        if (refreshInterval != null) {
            new EndpointRefresh(rpc, router, endpoints.stream().anyMatch(Endpoint::tls), refreshInterval).run();
        }
        CallerThread.clean();
        return new ConnectedClient(rpc, router, metrics);
    }

    @Override
    public Watch watchConnection(Consumer<ConnectionState> listener) {
        return states.subscribe(requireNonNull(listener, "listener"));
    }

    @Override
    public void close() {
        runtime.drain();
        states.publish();
        router.close();
        runtime.close();
        if (metrics != null) {
            metrics.close();
        }
        router.awaitTermination();
        runtime.awaitTermination();
    }
}
