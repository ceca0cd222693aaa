package io.metastore.server.internal.member.peers;

import io.metastore.api.peer.MembersRequest;
import io.metastore.server.config.Listener;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.net.peer.ClusterView;
import io.metastore.server.internal.net.peer.KeyExchange;
import io.metastore.server.internal.net.peer.PeerDialer;
import io.metastore.server.internal.net.peer.PeerNetwork;
import io.metastore.server.internal.net.peer.PeerUrls;
import io.metastore.server.internal.net.tls.ServerTls;
import io.metastore.storage.cluster.Member;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Opens the peer port, for a member or for a server that waits to become one. */
public final class PeerPort {
    /** A message carries a few MiB of entries, plus one entry of any size. */
    private static final int MESSAGE_OVERHEAD_BYTES = 4 << 20;
    /**
     * Accepted regardless of the local request size limit. Peers may have a higher one, as in a rolling change, and a
     * rejected entry would block replication.
     */
    private static final int MIN_MESSAGE_BYTES = 32 << 20;

    private PeerPort() {}

    public static PeerNetwork listen(
            ServerConfig config,
            Identity identity,
            List<URI> advertised,
            PeerDialer dialer,
            KeyExchange keys,
            Executor blocking,
            String threadPrefix,
            Consumer<URI> onRemoved,
            ClusterView view)
            throws IOException {
        List<Listener> listeners = config.peers().listeners();
        ServerTls tls = dialer.secret() == null && listeners.stream().anyMatch(Listener::tls)
                ? ServerTls.load(config.peers().tls(), blocking)
                : null;
        return PeerNetwork.start(
                new PeerNetwork.Settings(
                        identity.clusterId(),
                        identity.memberId(),
                        advertised,
                        listeners,
                        tls,
                        dialer,
                        keys,
                        maxMessageBytes(config),
                        threadPrefix,
                        config.electionTimeout(),
                        onRemoved),
                view);
    }

    /** The largest request that this member accepts in a peer's log entry. */
    public static int maxReplicatedBytes(ServerConfig config) {
        return maxMessageBytes(config) - MESSAGE_OVERHEAD_BYTES;
    }

    private static int maxMessageBytes(ServerConfig config) {
        long own = 2L * config.maxRequestBytes() + MESSAGE_OVERHEAD_BYTES;
        return Math.clamp(own, MIN_MESSAGE_BYTES, Integer.MAX_VALUE);
    }

    /** The URLs of a member of another cluster that introduces itself; otherwise none. */
    public static List<URI> callerOf(MembersRequest request) {
        return PeerUrls.of(new Member(0, "", request.getFromUrlsList(), List.of(), false));
    }
}
