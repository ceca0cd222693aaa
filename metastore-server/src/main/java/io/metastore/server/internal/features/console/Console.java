package io.metastore.server.internal.features.console;

import io.metastore.server.internal.base.metrics.Scrapes;
import io.metastore.server.internal.features.diagnostics.sampling.Traffic;
import io.metastore.server.internal.net.transport.CallOrigin;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.replication.cluster.PeerStatus;
import io.metastore.server.internal.replication.lease.LeaseAuthority;
import io.metastore.server.internal.services.gateway.Gateway;
import io.metastore.server.internal.services.grpc.auth.Access;
import io.metastore.server.internal.services.grpc.auth.Logouts;
import io.metastore.server.internal.services.http.Site;
import io.netty.channel.ChannelPipeline;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The web console under {@code /console/}: static files, queries and the logout under {@code api/}, and a few gateway routes
 * under {@code v3/}. All writes take those routes, so the etcd services authorize and audit them.
 */
public final class Console implements Site {
    static final String ROOT = "/console";
    /** The only route that changes keys. */
    static final String WRITE_ROUTE = ROOT + "/v3/kv/txn";

    static final Set<String> GATEWAY_ROUTES =
            Set.of(ROOT + "/v3/auth/authenticate", ROOT + "/v3/kv/range", WRITE_ROUTE, ROOT + "/v3/watch");

    /**
     * The components that the console reads.
     *
     * @param traffic null if sampling is disabled
     */
    public record Sources(
            Replica replica,
            PeerStatus peers,
            LeaseAuthority leases,
            Scrapes scrapes,
            @Nullable Traffic traffic) {}

    private final Gateway gateway;
    private final Assets assets;
    private final Queries queries;
    private final boolean readOnly;

    /**
     * Creates the console.
     *
     * @param executor may block on disk I/O
     * @param readOnly whether writes are refused, whatever the user's permissions
     */
    public Console(
            Sources sources, Access access, Logouts logouts, Gateway gateway, Executor executor, boolean readOnly) {
        this.readOnly = readOnly;
        this.gateway = gateway;
        this.assets = new Assets(executor);
        this.queries = new Queries(sources, access, logouts, executor, readOnly);
    }

    @Override
    public boolean serves(String uri) {
        return isConsoleUri(uri);
    }

    static boolean isConsoleUri(String uri) {
        return uri.equals(ROOT) || uri.startsWith(ROOT + "/") || uri.startsWith(ROOT + "?");
    }

    @Override
    public void addHandlers(ChannelPipeline pipeline) {
        pipeline.addLast(
                new ConsoleHandler(assets, queries, gateway.bodies(), readOnly),
                new StreamHeartbeat(),
                gateway.newHandler(ROOT, GATEWAY_ROUTES, CallOrigin.CONSOLE));
    }
}
