package io.metastore.server.internal.net.peer;

import io.grpc.Status;
import io.metastore.raft.PeerTransport;
import io.metastore.server.config.Listener;
import io.metastore.server.internal.net.peer.PeerDialer.Protocol;
import io.metastore.server.internal.net.tls.ServerTls;
import java.io.IOException;
import java.net.SocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Carries RPCs between this member and its peers, for Raft and for registered handlers. Thread-safe. */
public final class PeerNetwork implements PeerTransport, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerNetwork.class);

    /** Longer than a peer's connect timeout plus its retry delay. */
    private static final long ONE_WAY_TICKS = Duration.ofSeconds(5).dividedBy(Liveness.TICK);

    /** Handles the requests of one method. */
    public interface Handler {

        /** Must not block; the reply may be completed later, on any thread. */
        void handle(long from, byte[] body, Reply reply);
    }

    /**
     * The network settings.
     *
     * @param advertised the advertised peer URLs
     * @param listen the URLs to listen on
     * @param tls for TLS listeners; null if there are none, or the peer secret provides it
     * @param dialer opens channels to peers
     * @param keys authenticates the callers that TLS does not
     * @param maxMessageBytes the inbound message size limit
     * @param electionTimeout scales the timeout of a silent connection
     * @param onRemoved called with the URL of each server that reports this member as removed
     */
    public record Settings(
            long clusterId,
            long memberId,
            List<URI> advertised,
            List<Listener> listen,
            @Nullable ServerTls tls,
            PeerDialer dialer,
            KeyExchange keys,
            int maxMessageBytes,
            String threadPrefix,
            Duration electionTimeout,
            Consumer<URI> onRemoved) {}

    private final Settings settings;
    private final ClusterView cluster;
    private final PeerLoops loops;
    /** The shared loop. */
    private final PeerLoop loop;

    private final TimelineGate timelines;
    private final Handshake handshake;
    private final PeerListener listener;
    private final PeerAddresses addresses = new PeerAddresses();
    private final Map<Long, PeerLink> links = new ConcurrentHashMap<>();
    private final Map<String, Handler> handlers = new ConcurrentHashMap<>();
    private final Map<Long, PeerTraffic> traffic = new ConcurrentHashMap<>();
    /** For how long each peer has been {@link #isOneWay one-way}. Confined to the shared loop. */
    private final Map<Long, Long> oneWayTicks = new HashMap<>();

    private final LinkOwner owner = new LinkOwner();
    private volatile @Nullable Service raft;
    private final AtomicBoolean ticking = new AtomicBoolean();
    private volatile boolean timelineChanged;
    private volatile boolean removed;
    /** Whether a member has connected to this process, which proves that the member's peer URLs lead here. */
    private volatile boolean called;

    private volatile boolean closed;
    private volatile Set<URI> blocked = Set.of();

    private PeerNetwork(Settings settings, ClusterView cluster, int cores) {
        this.settings = settings;
        this.cluster = cluster;
        this.loops =
                new PeerLoops(settings.threadPrefix(), cores, !settings.listen().isEmpty());
        this.loop = loops.shared();
        this.timelines = new TimelineGate(cluster::timeline);
        handlers.put(TimelineGate.ANNOUNCE, this::announced);
        this.handshake = new Handshake(settings.clusterId(), settings.memberId(), settings.advertised(), cluster);
        this.listener = new PeerListener(
                handshake,
                2 * PendingCalls.MAX_BYTES + settings.maxMessageBytes(),
                cluster,
                timelines,
                settings.dialer(),
                new Inbound());
    }

    /**
     * Starts listening. Raft RPCs are served once the node has registered.
     *
     * @throws IOException if an address cannot be bound; nothing is left open then
     */
    public static PeerNetwork start(Settings settings, ClusterView cluster) throws IOException {
        return start(settings, cluster, Runtime.getRuntime().availableProcessors());
    }

    static PeerNetwork start(Settings settings, ClusterView cluster, int cores) throws IOException {
        PeerNetwork network = new PeerNetwork(settings, cluster, cores);
        try {
            network.listener.listen(settings.listen(), settings.tls(), network.loop, settings.maxMessageBytes());
        } catch (IOException | RuntimeException failure) {
            network.close();
            throw failure;
        }
        return network;
    }

    private void tick() {
        try {
            links.values().forEach(PeerLink::requestTick);
            listener.tick();
            warnOfOneWayPeers();
        } catch (RuntimeException failure) {
            LOG.error("peer connection maintenance failed", failure);
        }
    }

    /** Each direction has its own connection, so no other error here shows a closed peer port. */
    private void warnOfOneWayPeers() {
        oneWayTicks.keySet().removeIf(member -> !isOneWay(member));
        for (long member : links.keySet()) {
            if (isOneWay(member) && oneWayTicks.merge(member, 1L, Long::sum) == ONE_WAY_TICKS) {
                LOG.warn(
                        "a peer that this member reaches cannot connect to this member; check firewalls, DNS and the listed"
                                + " peer URL member={} name={} own-urls={}",
                        Long.toHexString(member),
                        cluster.nameOf(member),
                        settings.advertised());
            }
        }
    }

    /** Started with the first peer: a single member needs no timer. */
    private void startTicking() {
        if (ticking.compareAndSet(false, true)) {
            long period = Liveness.TICK.toNanos();
            loop.execute(() -> {
                var _ = loop.events().scheduleWithFixedDelay(this::tick, period, period, TimeUnit.NANOSECONDS);
            });
        }
    }

    // Membership

    /** Sets the committed members and their URLs. */
    public void setMembers(Map<Long, List<URI>> members) {
        addresses.set(members);
        members.keySet().forEach(this::connectNow);
        closeLinksWithoutAddress();
    }

    private void closeLinksWithoutAddress() {
        links.forEach((member, link) -> {
            if (addresses.of(member).isEmpty() && links.remove(member, link)) {
                link.close();
            }
        });
    }

    /** Sets the URLs of a member that is not in the committed list yet. */
    public void suggest(long member, List<URI> urls) {
        addresses.addHint(member, urls);
        connectNow(member);
    }

    /** Call once the member list is current. A suggested URL then no longer receives the cluster key. */
    public void endSuggestions(LongPredicate isOrWasMember) {
        addresses.endHints(isOrWasMember);
        closeLinksWithoutAddress();
    }

    /** See {@link KeyExchange#store}. */
    public void storeKey() {
        settings.keys().store();
    }

    private void connectNow(long member) {
        PeerLink link = link(member);
        if (link != null) {
            link.connectNow();
        }
    }

    /** Keeps accepting a removed member until it is forgotten. */
    public void keep(long member) {
        handshake.keep(member);
    }

    /** Disconnects and rejects a removed member. */
    public void forget(long member) {
        addresses.forget(member);
        PeerLink link = links.remove(member);
        if (link != null) {
            link.close();
        }
        handshake.refuse(member);
        listener.closeRemoved(member);
        traffic.remove(member);
    }

    /** Whether a peer reported that this member is removed and no longer needed. */
    public boolean isRemoved() {
        return removed;
    }

    /** The age of the current connection to a peer; null if there is none. */
    public @Nullable Duration connectedFor(long member) {
        PeerLink link = links.get(member);
        Long since = link == null ? null : link.upSinceNanos();
        return since == null ? null : Duration.ofNanos(System.nanoTime() - since);
    }

    /** Whether the connection to a peer is up, inside the TLS of the peer secret. */
    public boolean usesSecret(long member) {
        PeerLink link = links.get(member);
        return link != null && link.usesSecret();
    }

    /** Whether a peer has an outbound but no inbound connection. */
    public boolean isOneWay(long member) {
        PeerLink link = links.get(member);
        return link != null && link.isUp() && !listener.hasStreamOf(member);
    }

    /** Whether there is a connection to or from a peer. */
    public boolean isConnected(long member) {
        return connectedFor(member) != null || listener.hasStreamOf(member);
    }

    /** Traffic counters per peer. */
    public Map<Long, PeerTraffic> traffic() {
        return traffic;
    }

    /** Returns the bound address of each listener. */
    public List<SocketAddress> listenAddresses() {
        return listener.addresses();
    }

    /** Simulates a partition: drops the connections to the peers at these URLs and opens none until the next call. */
    public void block(Set<URI> urls) {
        blocked = urls;
        links.forEach((member, link) -> {
            if (isBlocked(member)) {
                link.reset("reset");
            } else {
                link.connectNow();
            }
        });
    }

    private boolean isBlocked(long member) {
        return !Collections.disjoint(blocked, addresses.of(member));
    }

    private PeerTraffic trafficWith(long member) {
        return traffic.computeIfAbsent(member, id -> new PeerTraffic());
    }

    private @Nullable PeerLink link(long member) {
        if (member == settings.memberId() || closed) {
            return null;
        }
        PeerLink known = links.get(member);
        if (known != null) {
            return known;
        }
        startTicking();
        return links.computeIfAbsent(
                member, id -> new PeerLink(id, owner, loops.forLink(), settings.electionTimeout(), trafficWith(id)));
    }

    /** A peer is down if it refuses connections and has none to this member. Either can be observed first. */
    private void reportIfDown(long member) {
        Service service = raft;
        PeerLink link = links.get(member);
        if (service != null && link != null && link.isRefused() && !listener.hasStreamOf(member)) {
            service.memberDown(member);
        }
    }

    // Timeline

    /** Call after {@link ClusterView#timeline} has changed. */
    public void timelineChanged() {
        timelineChanged = true;
        loop.execute(() -> {
            listener.compareTimelines();
            links.forEach((member, link) -> link.onLoop(() -> announce(member)));
        });
    }

    /** The running peers that have another timeline. */
    public Set<Long> peersWithOtherTimeline() {
        return timelines.others();
    }

    /** Runs on the link's event loop, so that the latest claim arrives last. A link that is down announces once it is up. */
    private void announce(long member) {
        if (timelineChanged && connectedFor(member) != null) {
            TimelineClaim claim = cluster.timeline();
            byte[] body = (claim == null ? "" : claim.encode()).getBytes(StandardCharsets.US_ASCII);
            var _ = call(member, TimelineGate.ANNOUNCE, body, settings.electionTimeout());
        }
    }

    private void announced(long from, byte[] body, Reply reply) {
        timelines.announced(
                from, body.length == 0 ? null : TimelineClaim.decode(new String(body, StandardCharsets.US_ASCII)));
        reply.answered(Frame.EMPTY);
        listener.compareTimelines();
    }

    // Calls

    /** Registers the handler of a method. */
    public void handle(String method, Handler handler) {
        handlers.put(method, handler);
    }

    /** Calls once; fails with a {@link PeerException}, whose kind says whether it can have taken effect. */
    public CompletableFuture<byte[]> call(long member, String method, byte[] body, Duration timeout) {
        return call(member, method, body, false, timeout);
    }

    /** Like {@link #call}, but on the entry stream, where it delays only other entries. */
    public CompletableFuture<byte[]> callWithEntries(long member, String method, byte[] body, Duration timeout) {
        return call(member, method, body, true, timeout);
    }

    private CompletableFuture<byte[]> call(
            long member, String method, byte[] body, boolean withEntries, Duration timeout) {
        CompletableFuture<byte[]> response = new CompletableFuture<>();
        call(member, method, body, withEntries, timeout.toMillis(), new Reply() {
            @Override
            public void answered(byte[] bytes) {
                response.complete(bytes);
            }

            @Override
            public void failed(Exception cause) {
                response.completeExceptionally(
                        cause instanceof PeerException known
                                ? known
                                : new PeerException(PeerException.Kind.UNKNOWN, String.valueOf(cause.getMessage())));
            }
        });
        return response;
    }

    private void call(long member, String method, byte[] body, boolean withEntries, long timeoutMillis, Reply reply) {
        PeerLink link = link(member);
        if (link == null) {
            reply.failed(new PeerException(
                    PeerException.Kind.NOT_SENT, String.format(Locale.ROOT, "no route to member %x", member)));
            return;
        }
        link.call(method, body, withEntries, timeoutMillis, reply);
    }

    // Raft transport

    @Override
    public boolean hasOwnThreads() {
        return true;
    }

    @Override
    public Optional<ScheduledExecutorService> eventLoop() {
        return Optional.of(loop.events());
    }

    @Override
    public AutoCloseable listen(long self, Service service) {
        raft = service;
        return () -> raft = null;
    }

    @Override
    public Client connect(long self) {
        return new RaftClient();
    }

    private final class RaftClient implements Client {

        @Override
        public boolean reachable(long member) {
            PeerLink link = link(member);
            return link != null && link.isUp();
        }

        @Override
        public boolean awaitReachable(long member, long timeoutMillis) throws InterruptedException {
            PeerLink link = link(member);
            return link != null && link.awaitUp(loops.isCurrent() ? 0 : timeoutMillis);
        }

        @Override
        public void call(long member, String method, byte[] body, long timeoutMillis, Reply reply) {
            send(member, method, body, false, timeoutMillis, reply);
        }

        @Override
        public void callWithEntries(long member, String method, byte[] body, long timeoutMillis, Reply reply) {
            send(member, method, body, true, timeoutMillis, reply);
        }

        /** A clone of a machine has the original's flags, and only this keeps it from requesting votes and sending entries. */
        private void send(
                long member, String method, byte[] body, boolean withEntries, long timeoutMillis, Reply reply) {
            if (called || !TimelineGate.CHANGING.contains(method)) {
                PeerNetwork.this.call(member, method, body, withEntries, timeoutMillis, reply);
            } else {
                reply.failed(new PeerException(PeerException.Kind.NOT_SENT, "no member has connected to this one"));
            }
        }

        @Override
        public void disconnect(long member) {
            PeerLink link = links.get(member);
            if (link != null) {
                link.reset("reset");
            }
        }

        @Override
        public void close() {
            // The owner closes the network.
        }
    }

    private final class Inbound implements PeerListener.Target {

        @Override
        public void call(PeerListener.Caller from, String method, byte[] body, Reply reply) {
            Handler handler = handlers.get(method);
            if (handler != null) {
                handler.handle(from.member(), body, reply);
                return;
            }
            Service service = raft;
            if (service == null) {
                reply.failed(new PeerException(PeerException.Kind.UNKNOWN, "Raft has not started"));
            } else if (!timelines.allows(from.member(), method)) {
                reply.failed(new PeerException(PeerException.Kind.UNKNOWN, "the caller lacks this member's history"));
            } else {
                service.handle(from.connection(), method, body, reply);
            }
        }

        @Override
        public @Nullable Status authenticate(PeerHeaders caller, boolean verified) {
            long member = caller.from();
            if (caller.proof() == null) {
                return Handshake.NO_PROOF;
            }
            boolean listed = !addresses.listed(member).isEmpty();
            return switch (settings.keys().check(caller, listed, verified)) {
                case PROVEN -> null;
                case ADOPTED -> {
                    // The peers that have the previous key get this one by a new handshake in each direction.
                    listener.closeStreams(Handshake.EXCHANGING_KEYS);
                    links.values().forEach(other -> other.reset(PeerStateLog.causeOf(Handshake.EXCHANGING_KEYS)));
                    yield null;
                }
                case EXCHANGING -> {
                    connectNow(member);
                    yield verified ? null : Handshake.EXCHANGING_KEYS;
                }
                case REFUSED -> verified ? null : Handshake.NO_KEY;
            };
        }

        @Override
        public void connected(PeerHeaders caller) {
            called = true;
            addresses.announced(caller.from(), caller.fromUrls());
            connectNow(caller.from());
        }

        @Override
        public PeerTraffic trafficWith(long member) {
            return PeerNetwork.this.trafficWith(member);
        }

        @Override
        public void disconnected(PeerListener.Caller from) {
            Service service = raft;
            if (service != null) {
                service.disconnected(from.connection());
            }
            reportIfDown(from.member());
        }
    }

    private final class LinkOwner implements PeerLink.Owner {

        @Override
        public List<URI> addressesOf(long member) {
            return isBlocked(member) ? List.of() : addresses.of(member);
        }

        @Override
        public PeerDialer dialer() {
            return settings.dialer();
        }

        @Override
        public PeerStream open(long member, URI url, Protocol protocol, PeerLoop loop, PeerStream.Events events) {
            PeerHeaders headers = settings.keys()
                    .sign(
                            handshake.headersTo(member, url),
                            addresses.listed(member).contains(url),
                            protocol == Protocol.SECRET || "https".equals(url.getScheme()));
            if (protocol == Protocol.GRPC) {
                return new GrpcStream(settings.dialer(), url, loop, settings.maxMessageBytes(), events).start(headers);
            }
            Frame hello = Frame.of(Frame.HELLO, settings.dialer().features(), headers.toBytes());
            return new FramedStream(loop, settings.maxMessageBytes(), hello, events)
                    .dial(settings.dialer(), url, protocol);
        }

        @Override
        public void changed(long member) {
            announce(member);
            Service service = raft;
            if (service != null && connectedFor(member) != null) {
                service.memberUp(member);
            }
            reportIfDown(member);
        }

        @Override
        public String nameOf(long member) {
            return cluster.nameOf(member);
        }

        @Override
        public void hasOtherTimeline(long member) {
            timelines.mismatched(member);
        }

        @Override
        public void metOtherCluster(URI url) {
            cluster.metOtherCluster(List.of(url));
        }

        @Override
        public void removed(URI url) {
            removed = true;
            settings.onRemoved().accept(url);
        }
    }

    @Override
    public void close() {
        closed = true;
        links.values().forEach(PeerLink::close);
        links.clear();
        listener.close();
        loops.close();
    }
}
