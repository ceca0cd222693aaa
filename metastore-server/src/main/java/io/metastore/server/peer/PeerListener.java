package io.metastore.server.peer;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.NettyServerBuilder;
import io.metastore.api.peer.MembersRequest;
import io.metastore.api.peer.MembersResponse;
import io.metastore.raft.PeerTransport;
import io.metastore.server.config.Listener;
import io.metastore.server.tls.ServerTls;
import io.metastore.server.transport.ConnectionLimit;
import io.metastore.server.transport.FileDescriptorQuota;
import io.metastore.server.transport.ProtocolDetector;
import io.metastore.server.transport.RejectedConnections;
import io.netty.channel.ChannelOption;
import io.netty.channel.ServerChannel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.io.IOException;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The peer port: accepts the connections of both peer protocols.
 *
 * <p>Rejects a stream before its first request if the cluster ID, the member ID or the history is wrong, or the caller is removed and no
 * longer needed. A stream whose pending requests exceed a byte limit is closed; the peer reconnects.
 */
final class PeerListener implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerListener.class);

    /** The error sent to removed members (etcd: rafthttp, errMemberRemoved). */
    static final String REMOVED = "the member has been permanently removed from the cluster";

    static final String CLUSTER_MISMATCH = "cluster ID mismatch";

    private static final int MAX_REFUSED_CALLERS = 64;
    static final int MAX_HANDSHAKE_BYTES = 16 << 10;
    private static final int MAX_STREAMS_PER_CONNECTION = 16;

    /** Handles requests. */
    interface Target {

        /** Must not block. */
        void call(Caller from, String method, byte[] body, PeerTransport.Reply reply);

        void connected(PeerHeaders caller);

        void disconnected(Caller from);

        PeerTraffic trafficWith(long member);
    }

    /** One stream of a member; the calls of a stream come in order. */
    record Caller(long member, String connection) {}

    private final long clusterId;
    private final long self;
    private final long maxUnansweredBytes;
    private final ClusterView cluster;
    private final Target target;
    private final ClusterIdentityGate histories;
    private final Map<InboundStream.Wire, Caller> streams = new ConcurrentHashMap<>();
    /** All framed connections, which gRPC's shutdown does not close. */
    private final ChannelGroup framed = new DefaultChannelGroup("framed", ImmediateEventExecutor.INSTANCE, true);
    /** Removed members that are still accepted. */
    private final Set<Long> kept = ConcurrentHashMap.newKeySet();
    /** Removed members that are rejected. */
    private final Set<Long> refused = ConcurrentHashMap.newKeySet();

    private final Map<Long, String> lastRefusals = new ConcurrentHashMap<>();
    private final AtomicLong connections = new AtomicLong();
    private final List<Server> servers = new ArrayList<>();

    PeerListener(
            long clusterId,
            long self,
            long maxUnansweredBytes,
            ClusterView cluster,
            ClusterIdentityGate histories,
            Target target) {
        this.clusterId = clusterId;
        this.self = self;
        this.maxUnansweredBytes = maxUnansweredBytes;
        this.cluster = cluster;
        this.histories = histories;
        this.target = target;
    }

    /**
     * Binds the listeners.
     *
     * @throws IOException if an address cannot be bound; nothing is left open then
     */
    void listen(List<Listener> listeners, @Nullable ServerTls tls, PeerLoop loop, int maxMessageBytes)
            throws IOException {
        RejectedConnections rejected = new RejectedConnections("peer");
        ConnectionLimit limit = new ConnectionLimit(FileDescriptorQuota.PEERS.connections());
        try {
            for (Listener listener : listeners) {
                ProtocolDetector.Offer offer =
                        new ProtocolDetector.Offer(listener.plain(), listener.tls() ? tls : null, null, rejected);
                PeerNegotiation negotiation = new PeerNegotiation(offer, (channel, verified, timeout) -> {
                    framed.add(channel);
                    return new FramedInbound(channel, verified, this, loop, maxMessageBytes, timeout);
                });
                servers.add(NettyServerBuilder.forAddress(
                                listener.address(), InternalNettyServerCredentials.create(negotiation))
                        // ProtocolDetector has deadlines of its own.
                        .handshakeTimeout(Long.MAX_VALUE, TimeUnit.MILLISECONDS)
                        .bossEventLoopGroup(loop.events())
                        .workerEventLoopGroup(loop.events())
                        .channelFactory(() -> {
                            ServerChannel socket = loop.newServerChannel();
                            socket.pipeline().addLast(limit);
                            return socket;
                        })
                        .directExecutor()
                        .withChildOption(ChannelOption.TCP_NODELAY, true)
                        .initialFlowControlWindow(GrpcStream.FLOW_CONTROL_WINDOW_BYTES)
                        .maxInboundMessageSize(maxMessageBytes)
                        .maxInboundMetadataSize(MAX_HANDSHAKE_BYTES)
                        .maxConcurrentCallsPerConnection(MAX_STREAMS_PER_CONNECTION)
                        .permitKeepAliveTime(5, TimeUnit.SECONDS)
                        .permitKeepAliveWithoutCalls(true)
                        .keepAliveTime(10, TimeUnit.SECONDS)
                        .keepAliveTimeout(5, TimeUnit.SECONDS)
                        .addService(GrpcInbound.service(this))
                        .build()
                        .start());
            }
        } catch (IOException | RuntimeException failure) {
            close();
            throw failure;
        }
    }

    List<SocketAddress> addresses() {
        return servers.stream()
                .<SocketAddress>flatMap(server -> server.getListenSockets().stream())
                .toList();
    }

    CompletableFuture<MembersResponse> members(MembersRequest request, boolean verified) {
        return cluster.answer(request, verified);
    }

    /** Completes a handshake. Returns null, and closes the connection, if the caller is refused. */
    @Nullable
    InboundStream admit(@Nullable PeerHeaders headers, InboundStream.Wire wire) {
        Status refusal = refusalOf(headers);
        if (headers == null || refusal != null) {
            logRefusal(headers, refusal == null ? Status.INTERNAL : refusal);
            wire.close(refusal == null ? Status.INTERNAL : refusal);
            return null;
        }
        Caller caller = new Caller(
                headers.from(), String.format(Locale.ROOT, "%x/%d", headers.from(), connections.incrementAndGet()));
        lastRefusals.remove(headers.from());
        histories.connected(headers.from(), headers.history());
        streams.put(wire, caller);
        target.connected(headers);
        wire.accept();
        return new InboundStream(caller, wire, target, maxUnansweredBytes);
    }

    void closed(InboundStream.Wire wire) {
        Caller caller = streams.remove(wire);
        if (caller != null) {
            if (!hasStreamOf(caller.member())) {
                histories.disconnected(caller.member());
            }
            target.disconnected(caller);
        }
    }

    void tick() {
        streams.keySet().forEach(InboundStream.Wire::tick);
    }

    /**
     * Logs a caller's refusal once, although it retries. Bitnami's start script replaces a member whose log has etcd's
     * text for a removal or an ID mismatch, so these texts must not appear when only the caller is at fault.
     */
    private void logRefusal(@Nullable PeerHeaders headers, Status refusal) {
        String reason =
                REMOVED.equals(refusal.getDescription()) ? "the caller was removed" : PeerStateLog.causeOf(refusal);
        long from = headers == null ? 0 : headers.from();
        if (lastRefusals.size() >= MAX_REFUSED_CALLERS) {
            lastRefusals.clear();
        }
        if (!reason.equals(lastRefusals.put(from, reason))) {
            LOG.warn(
                    "{} member={} name={} urls={} reason={}",
                    headers != null && isForSuccessor(headers)
                            ? "ignored streaming request; ID mismatch"
                            : "peer refused",
                    Long.toHexString(from),
                    cluster.nameOf(from),
                    headers == null ? List.of() : headers.fromUrls(),
                    reason);
        }
    }

    /**
     * Whether the caller expects a new member at this address. If its address were only stale, it would name a member
     * that has served before.
     */
    private boolean isForSuccessor(PeerHeaders headers) {
        return headers.clusterId() == clusterId
                && headers.to() != self
                && !headers.toHasServed()
                && !cluster.wasRemoved(headers.to());
    }

    private @Nullable Status refusalOf(@Nullable PeerHeaders headers) {
        if (headers == null) {
            return Status.INVALID_ARGUMENT.withDescription("missing or malformed peer headers");
        }
        ClusterIdentityClaim theirs = headers.history();
        if (!cluster.acceptsPeers(headers.fromUrls(), theirs == null || !theirs.isEmpty())) {
            return Status.UNAVAILABLE.withDescription("the server has no data, and waits to found or join a cluster");
        }
        if (headers.clusterId() != clusterId) {
            cluster.metOtherCluster(headers.fromUrls());
            return Status.FAILED_PRECONDITION.withDescription(String.format(
                    Locale.ROOT, "%s: this is %x, not %x", CLUSTER_MISMATCH, clusterId, headers.clusterId()));
        }
        Status byHistory = refusalByHistory(headers.from(), theirs);
        if (byHistory != null) {
            cluster.metOtherCluster(headers.fromUrls());
            ClusterIdentityClaim own = cluster.history();
            if (own != null && own.committed() && headers.to() == self && headers.toHasServed()) {
                // A sole initial member that has lost its data learns of it only from this caller.
                cluster.servedInOtherHistory(headers.from());
            }
            return byHistory;
        }
        if (headers.to() != self) {
            return Status.FAILED_PRECONDITION.withDescription(
                    String.format(Locale.ROOT, "member ID mismatch: this is %x, not %x", self, headers.to()));
        }
        if (headers.from() == self || headers.from() == 0) {
            return Status.FAILED_PRECONDITION.withDescription(
                    String.format(Locale.ROOT, "member %x cannot connect to itself", self));
        }
        if (refused.contains(headers.from())) {
            return Status.PERMISSION_DENIED.withDescription(REMOVED);
        }
        if (cluster.wasRemoved(headers.from()) && !kept.contains(headers.from())) {
            return Status.UNAVAILABLE.withDescription("it is not known yet whether the member is still needed");
        }
        if (headers.toHasServed() && !cluster.remembersServing(headers.from())) {
            return Status.FAILED_PRECONDITION.withDescription(String.format(
                    Locale.ROOT, "member %x does not know that it has served: its data may be gone", self));
        }
        return null;
    }

    /** Ignores the member ID that the caller expects: the successor of that member can respond as well. */
    private @Nullable Status refusalByHistory(long caller, @Nullable ClusterIdentityClaim theirs) {
        ClusterIdentityClaim own = cluster.history();
        if (own == null || theirs == null) {
            return null;
        }
        if (own.continues(theirs) && refused.contains(caller)) {
            return Status.PERMISSION_DENIED.withDescription(REMOVED);
        }
        if (ClusterIdentityClaim.relation(own, theirs) != ClusterIdentityClaim.Relation.OTHER) {
            return null;
        }
        histories.mismatched(caller);
        return Status.FAILED_PRECONDITION.withDescription(String.format(
                Locale.ROOT,
                "%s: member %x has %s, and member %x has %s; keep one, and set aside the data of the members that have the other",
                ClusterIdentityGate.MISMATCH,
                self,
                own,
                caller,
                theirs));
    }

    /** Closes the streams of the peers that turn out to have another history. Their next handshake is refused. */
    void compareHistories() {
        Set<Long> others = histories.compareAgain();
        streams.forEach((wire, caller) -> {
            if (others.contains(caller.member())) {
                wire.close(Status.FAILED_PRECONDITION.withDescription(ClusterIdentityGate.MISMATCH));
            }
        });
    }

    boolean hasStreamOf(long member) {
        return streams.values().stream().anyMatch(caller -> caller.member() == member);
    }

    /** Keeps accepting a removed member until it is explicitly rejected. */
    void keep(long member) {
        kept.add(member);
    }

    /** Closes a removed member's streams and rejects new ones. */
    void refuse(long member) {
        refused.add(member);
        streams.forEach((wire, caller) -> {
            if (caller.member() == member) {
                wire.close(Status.PERMISSION_DENIED.withDescription(REMOVED));
            }
        });
    }

    @Override
    public void close() {
        streams.keySet().forEach(wire -> wire.close(Status.UNAVAILABLE.withDescription("the member is shutting down")));
        var unused = framed.close();
        servers.forEach(Server::shutdownNow);
        try {
            for (Server server : servers) {
                server.awaitTermination(2, TimeUnit.SECONDS);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
