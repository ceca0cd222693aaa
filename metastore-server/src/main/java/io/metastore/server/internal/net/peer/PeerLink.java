package io.metastore.server.internal.net.peer;

import io.grpc.Status;
import io.metastore.raft.PeerTransport;
import io.metastore.server.internal.net.peer.PeerDialer.Protocol;
import java.net.ConnectException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The outbound link to one peer: two connections, both reopened when either closes or goes silent. Log entries have
 * their own connection. Otherwise they would delay heartbeats, reads and lease renewals on a slow network, and a busy
 * cluster would lose its leader (etcd: rafthttp/stream.go). Thread-safe.
 *
 * <p>The second connection opens after the first is accepted, so a failed attempt costs one connection. etcd's test proxy
 * stops forwarding after sixteen failed connections (etcd: pkg/proxy/server.go, errc).
 */
final class PeerLink implements AutoCloseable {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private static final long FIRST_PAUSE_NANOS = SECOND / 20;
    private static final long MAX_PAUSE_NANOS = SECOND / 2;

    private static final long MIN_CONNECT_NANOS = 3 * SECOND;
    private static final long MIN_SILENCE_NANOS = 2 * SECOND;
    /** The silence timeout doubles when a connection younger than this exceeds it, which prevents reconnect storms. */
    private static final long STABLE_NANOS = 30 * SECOND;

    private static final int MAX_DOUBLINGS = 2;
    /** gRPC reports no progress within a request, so its timeout allows for sending at this rate. */
    private static final long SLOW_LINK_BYTES_PER_SECOND = 128 << 10;

    private static final long MAX_SENDING_NANOS = 15 * SECOND;

    /** Services that the network provides to its links. */
    interface Owner {
        List<URI> addressesOf(long member);

        PeerDialer dialer();

        /** Starts connecting. */
        PeerStream open(long member, URI url, Protocol protocol, PeerLoop loop, PeerStream.Events events);

        String nameOf(long member);

        /** The link came up, or an attempt was refused. */
        void changed(long member);

        /** The server at this URL reported that this member was removed. */
        void removed(URI url);

        /** The peer refused this member because of its timeline. */
        void hasOtherTimeline(long member);

        /** The server at this URL is of another cluster or timeline. */
        void metOtherCluster(URI url);
    }

    private final long member;
    private final Owner owner;
    private final PeerLoop loop;
    private final long silenceNanos;
    private final PeerTraffic traffic;
    private final AtomicBoolean tickQueued = new AtomicBoolean();

    // Written under this object's lock.
    /** The entry connection and, once it is accepted, the general connection. Empty between attempts. */
    private volatile List<Connection> connections = List.of();

    private volatile boolean up;
    private volatile boolean refused;

    // Guarded by this.
    private final PeerStateLog log;
    private boolean closed;
    private boolean hasFailed;
    private int attempts;
    private int doublings;
    private int connectDoublings;
    private long tryAtNanos = System.nanoTime();
    private long sinceNanos = System.nanoTime();

    PeerLink(long member, Owner owner, PeerLoop loop, Duration electionTimeout, PeerTraffic traffic) {
        this.member = member;
        this.owner = owner;
        this.loop = loop;
        this.silenceNanos = Math.max(MIN_SILENCE_NANOS, 2 * electionTimeout.toNanos());
        this.traffic = traffic;
        this.log = new PeerStateLog(member, () -> owner.nameOf(member));
    }

    boolean isUp() {
        return up;
    }

    /** Whether the peer's address refused the latest attempt. */
    boolean isRefused() {
        return refused;
    }

    /** Whether the link is up, inside the TLS of the peer secret. */
    synchronized boolean usesSecret() {
        return up && connections.getFirst().protocol == Protocol.SECRET;
    }

    /** When the link came up; null if it is down. */
    synchronized @Nullable Long upSinceNanos() {
        return up ? sinceNanos : null;
    }

    /** Waits only for the first attempt of a new link, because the caller may be delaying an election. */
    synchronized boolean awaitUp(long timeoutMillis) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
        while (!up && !hasFailed && deadline - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
        }
        return up;
    }

    /** @param withEntries whether to use the entry connection */
    void call(String method, byte[] body, boolean withEntries, long timeoutMillis, PeerTransport.Reply reply) {
        List<Connection> open = connections;
        if (up && open.size() == 2 && open.get(withEntries ? 0 : 1).calls.send(method, body, timeoutMillis, reply)) {
            traffic.sent(Frame.HEADER_BYTES + body.length);
            return;
        }
        fail(
                reply,
                new PeerException(
                        PeerException.Kind.NOT_SENT,
                        up ? "too many requests in flight" : "no connection to member " + Long.toHexString(member)));
    }

    private void fail(PeerTransport.Reply reply, Exception reason) {
        traffic.notSent(1);
        reply.failed(reason);
    }

    /** Runs a task on this link's event loop; at once if the caller is on it. */
    void onLoop(Runnable task) {
        if (loop.events().inEventLoop()) {
            task.run();
        } else {
            loop.execute(task);
        }
    }

    /**
     * Call every {@link Liveness#TICK}. A stalled loop gets only one tick, because {@link Liveness} would count the others
     * against the peer.
     */
    void requestTick() {
        if (tickQueued.compareAndSet(false, true)) {
            onLoop(() -> {
                try {
                    tick(System.nanoTime());
                } finally {
                    tickQueued.set(false);
                }
            });
        }
    }

    /** Times out requests, attempts and silent connections. */
    private void tick(long nowNanos) {
        // Resending entries that are merely slow would fill the link with copies.
        connections.stream().findFirst().ifPresent(entries -> entries.calls.extendUndelivered(nowNanos));
        for (Connection connection : connections) {
            for (PeerTransport.Reply late : connection.calls.takeExpired(nowNanos)) {
                fail(late, new TimeoutException("no response from member " + Long.toHexString(member)));
            }
        }
        synchronized (this) {
            if (up) {
                checkLiveness(nowNanos);
            } else if (connections.isEmpty()) {
                connectIfDue();
            } else if (nowNanos - sinceNanos > (Math.max(MIN_CONNECT_NANOS, silenceNanos) << connectDoublings)) {
                // On an overloaded machine, every TLS handshake could exceed a fixed timeout.
                connectDoublings = Math.min(MAX_DOUBLINGS, connectDoublings + 1);
                end("connect timed out");
            }
        }
    }

    private void checkLiveness(long nowNanos) {
        if (nowNanos - sinceNanos > STABLE_NANOS) {
            doublings = 0;
        }
        for (Connection connection : connections) {
            if (connection.liveness.tick(!connection.calls.isEmpty())) {
                connection.calls.ping();
            }
            if (connection.liveness.silentNanos() >= (silenceNanos << doublings) + connection.sendingNanos()) {
                doublings = Math.min(MAX_DOUBLINGS, doublings + 1);
                end("peer stopped responding");
                return;
            }
        }
    }

    /** Skips the backoff, because the peer has shown that it is running or has a new address. */
    synchronized void connectNow() {
        refused = false;
        tryAtNanos = System.nanoTime();
        loop.execute(this::connectIfDue);
    }

    /** Runs on the event loop, so that a connection gets no event before it is listed. */
    private synchronized void connectIfDue() {
        long now = System.nanoTime();
        if (closed || !connections.isEmpty() || now - tryAtNanos < 0) {
            return;
        }
        List<URI> urls = owner.addressesOf(member);
        if (!urls.isEmpty()) {
            sinceNanos = System.nanoTime();
            connections = List.of(new Connection(
                    urls.get(attempts++ % urls.size()), owner.dialer().protocol()));
        }
    }

    /** Closes unwanted connections; the link reconnects later. */
    synchronized void reset(String reason) {
        end(reason);
    }

    @Override
    public synchronized void close() {
        closed = true;
        end("closed");
    }

    private void end(String reason) {
        List<Connection> ended = connections;
        if (!closed && up) {
            log.disconnected(ended.getFirst().url, reason);
        } else if (!closed && !ended.isEmpty()) {
            log.connectFailed(ended.getFirst().url, reason);
        }
        if (up) {
            traffic.disconnected();
        } else if (!ended.isEmpty()) {
            // Count the failed attempt here. Callers check for a connection first, so no send would fail.
            traffic.notSent(1);
        }
        // An immediate attempt reveals whether the peer has exited.
        long pause = up && System.nanoTime() - sinceNanos > SECOND
                ? 0
                : Math.min(MAX_PAUSE_NANOS, FIRST_PAUSE_NANOS * Math.max(1, attempts));
        up = false;
        refused = false;
        hasFailed = true;
        connections = List.of();
        notifyAll();
        for (Connection connection : ended) {
            List<PeerTransport.Reply> lost = connection.calls.close();
            Exception failure = new ConnectException("member " + Long.toHexString(member) + ": " + reason);
            loop.execute(() -> lost.forEach(reply -> fail(reply, failure)));
        }
        tryAtNanos = System.nanoTime() + pause;
        loop.schedule(this::connectIfDue, pause);
    }

    private synchronized void accepted(Connection connection) {
        if (up || !connections.contains(connection)) {
            return;
        }
        sinceNanos = System.nanoTime();
        refused = false;
        if (connections.size() == 1) {
            connections = List.of(connection, new Connection(connection.url, connection.protocol));
            return;
        }
        attempts = 0;
        connectDoublings = 0;
        log.connected(connection.url, connection.protocol.name().toLowerCase(Locale.ROOT));
        up = true;
        traffic.connected();
        notifyAll();
        loop.execute(() -> owner.changed(member));
    }

    private synchronized void lost(Connection connection, Status status, boolean wasRefused) {
        if (!connections.contains(connection)) {
            return;
        }
        Protocol fallback = owner.dialer().fallback(connection.protocol, status);
        if (fallback != null && connections.size() == 1) {
            connections = List.of(new Connection(connection.url, fallback));
            sinceNanos = System.nanoTime();
            return;
        }
        end(PeerStateLog.causeOf(status));
        if (wasRefused) {
            refused = true;
            loop.execute(() -> owner.changed(member));
        }
    }

    private final class Connection implements PeerStream.Events {
        private final URI url;
        private final Protocol protocol;
        private final Liveness liveness = new Liveness();
        private final PendingCalls calls;

        Connection(URI url, Protocol protocol) {
            this.url = url;
            this.protocol = protocol;
            this.calls = new PendingCalls(owner.open(member, url, protocol, loop, this));
        }

        long sendingNanos() {
            return protocol == Protocol.GRPC
                    ? Math.min(MAX_SENDING_NANOS, calls.heldBytes() * SECOND / SLOW_LINK_BYTES_PER_SECOND)
                    : 0;
        }

        @Override
        public void opened() {
            accepted(this);
        }

        @Override
        public void progressed() {
            liveness.progressed();
        }

        @Override
        public void answered(long id, byte[] body) {
            traffic.received(Frame.HEADER_BYTES + body.length);
            calls.take(id).answered(body);
        }

        @Override
        public void failed(long id, PeerException reason) {
            traffic.received(Frame.HEADER_BYTES);
            calls.take(id).failed(reason);
        }

        @Override
        public void closed(Status status, boolean wasRefused) {
            lost(this, status, wasRefused);
            switch (Handshake.kindOf(status)) {
                case REMOVED -> owner.removed(url);
                case OTHER_TIMELINE -> {
                    owner.hasOtherTimeline(member);
                    owner.metOtherCluster(url);
                }
                case OTHER_CLUSTER -> owner.metOtherCluster(url);
                case OTHER -> {}
            }
        }
    }
}
