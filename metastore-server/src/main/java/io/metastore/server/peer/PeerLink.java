package io.metastore.server.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.metastore.api.peer.PeerAnswer;
import io.metastore.api.peer.PeerCall;
import io.metastore.api.peer.PeerGrpc;
import io.metastore.raft.PeerTransport;
import java.net.ConnectException;
import java.net.URI;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The outbound link to one peer: two streams, both reopened when either breaks. Log entries have their own stream and
 * connection. Otherwise they would delay heartbeats, reads and lease renewals on a slow network, and a busy cluster
 * would lose its leader (etcd: rafthttp/stream.go).
 *
 * <p>The link goes from DOWN to CONNECTING when {@link #tick} finds an address, to UP when the peer accepts both
 * handshakes, and to DOWN when a stream closes. Requests are sent only while UP. Responses arrive on the outbound loop.
 *
 * <p>The second stream opens after the first is accepted, so a failed attempt costs one connection. etcd's test proxy
 * stops forwarding after sixteen failed connections (etcd: pkg/proxy/server.go, errc).
 */
final class PeerLink implements AutoCloseable {
    private static final String CLOSED_LOCALLY = "closed";

    private static final long FIRST_PAUSE_NANOS = 50_000_000L;
    private static final long MAX_PAUSE_NANOS = 1_000_000_000L;
    /** The connection is considered dead if requests time out with no response for this long. */
    private static final long SILENCE_NANOS = 3_000_000_000L;

    /** For each of the two streams. */
    private static final long CONNECT_NANOS = 3_000_000_000L;

    private enum State {
        DOWN,
        CONNECTING,
        UP,
        CLOSED
    }

    /** Services that the network provides to its links. */
    interface Owner {

        PeerHeaders headersTo(long member);

        ManagedChannel channelTo(URI url);

        String nameOf(long member);

        /** A peer reported that this member was removed. */
        void removed();
    }

    private record Pending(PeerTransport.Reply reply, Outbound stream, int bytes, long deadlineNanos) {}

    private final long member;
    private final Supplier<List<URI>> addresses;
    private final Owner owner;
    private final long maxPendingBytes;
    private final PeerTraffic traffic;
    private final Map<Long, Pending> pending = new ConcurrentHashMap<>();
    private final AtomicLong nextId = new AtomicLong();
    private final Object lock = new Object();

    @GuardedBy("lock")
    private State state = State.DOWN;

    /** The entry stream and, once it is accepted, the general stream; empty while DOWN. */
    @GuardedBy("lock")
    private List<Outbound> streams = List.of();

    @GuardedBy("lock")
    private int attempts;

    @GuardedBy("lock")
    private long tryAtNanos = System.nanoTime();

    @GuardedBy("lock")
    private long sinceNanos = System.nanoTime();

    @GuardedBy("lock")
    private final PeerStateLog log;

    private volatile boolean up;
    private volatile long answeredNanos;

    PeerLink(long member, Supplier<List<URI>> addresses, Owner owner, long maxPendingBytes, PeerTraffic traffic) {
        this.member = member;
        this.addresses = addresses;
        this.owner = owner;
        this.maxPendingBytes = maxPendingBytes;
        this.traffic = traffic;
        this.log = new PeerStateLog(member, () -> owner.nameOf(member));
    }

    boolean isUp() {
        return up;
    }

    /** When the current connection was established; empty if there is none. */
    @Nullable
    Long upSinceNanos() {
        synchronized (lock) {
            return state == State.UP ? sinceNanos : null;
        }
    }

    boolean awaitUp(long timeoutMillis) throws InterruptedException {
        long deadline = System.nanoTime() + timeoutMillis * 1_000_000;
        tick(System.nanoTime());
        synchronized (lock) {
            // Give up after one refused attempt: the caller may be delaying an election.
            while (state == State.CONNECTING || (state == State.DOWN && attempts == 0)) {
                long left = deadline - System.nanoTime();
                if (left <= 0) {
                    return false;
                }
                lock.wait(left / 1_000_000 + 1);
            }
            return state == State.UP;
        }
    }

    /** @param withEntries whether to use the entry stream */
    void call(String method, byte[] body, boolean withEntries, long timeoutMillis, PeerTransport.Reply reply) {
        if (!up) {
            notSent(reply, String.format(Locale.ROOT, "no connection to member %x", member));
            return;
        }
        long id = nextId.incrementAndGet();
        PeerCall message = PeerCall.newBuilder()
                .setId(id)
                .setMethod(method)
                .setBody(UnsafeByteOperations.unsafeWrap(body))
                .setBodyCrc32C(PeerListener.crc32c(body))
                .build();
        long now = System.nanoTime();
        Outbound stream;
        synchronized (lock) {
            stream = state == State.UP ? streams.get(withEntries ? 0 : 1) : null;
            if (stream != null && stream.hasRoom()) {
                stream.pendingBytes.addAndGet(body.length);
                pending.put(id, new Pending(reply, stream, body.length, now + timeoutMillis * 1_000_000));
                stream.call.sendMessage(message);
                traffic.sent(message.getSerializedSize());
                return;
            }
        }
        notSent(
                reply,
                stream == null
                        ? String.format(Locale.ROOT, "no connection to member %x", member)
                        : "too many requests in flight");
    }

    private void notSent(PeerTransport.Reply reply, String why) {
        traffic.notSent(1);
        reply.failed(new PeerException(PeerException.Kind.NOT_SENT, why));
    }

    /** Called every few milliseconds to reconnect and to time out requests. */
    void tick(long nowNanos) {
        connectIfDue(nowNanos);
        boolean late = false;
        for (Iterator<Map.Entry<Long, Pending>> calls = pending.entrySet().iterator(); calls.hasNext(); ) {
            Map.Entry<Long, Pending> each = calls.next();
            if (nowNanos - each.getValue().deadlineNanos() >= 0) {
                Pending gaveUp = take(each.getKey());
                if (gaveUp != null) {
                    late = true;
                    gaveUp.stream().overdueBytes.addAndGet(gaveUp.bytes());
                    traffic.notSent(1);
                    gaveUp.reply()
                            .failed(new TimeoutException(
                                    String.format(Locale.ROOT, "no response from member %x", member)));
                }
            }
        }
        if (late && nowNanos - answeredNanos > SILENCE_NANOS) {
            end(null, "peer stopped responding");
        }
    }

    private void connectIfDue(long nowNanos) {
        synchronized (lock) {
            if (state == State.CONNECTING && nowNanos - sinceNanos > CONNECT_NANOS) {
                endLocked("connect timed out");
            }
            if (state != State.DOWN || nowNanos - tryAtNanos < 0) {
                return;
            }
            List<URI> urls = addresses.get();
            if (urls.isEmpty()) {
                return;
            }
            URI url = urls.get(attempts++ % urls.size());
            state = State.CONNECTING;
            sinceNanos = nowNanos;
            streams = List.of(new Outbound(url));
            streams.get(0).start();
        }
    }

    private @Nullable Pending take(long id) {
        Pending taken = pending.remove(id);
        if (taken != null) {
            taken.stream().pendingBytes.addAndGet(-taken.bytes());
        }
        return taken;
    }

    /** Closes a dead or unwanted connection; the link reconnects later. */
    void reset() {
        end(null, "reset");
    }

    private void end(@Nullable Outbound ofStream, String why) {
        synchronized (lock) {
            if (state == State.CLOSED || (ofStream != null && !streams.contains(ofStream))) {
                return;
            }
            endLocked(why);
        }
        failPending(why);
    }

    @GuardedBy("lock")
    private void endLocked(String why) {
        if (!why.equals(CLOSED_LOCALLY)) {
            if (up) {
                log.disconnected(streams.get(0).url, why);
            } else if (!streams.isEmpty()) {
                log.connectFailed(streams.get(0).url, why);
            }
        }
        if (up) {
            traffic.disconnected();
        } else if (state == State.CONNECTING) {
            traffic.notSent(1); // callers check for a connection before sending
        }
        up = false;
        state = State.DOWN;
        List<Outbound> ended = streams;
        streams = List.of(); // first, because a cancelled stream can report its close inline
        ended.forEach(stream -> stream.cancel(why));
        sinceNanos = System.nanoTime();
        lock.notifyAll();
        tryAtNanos = sinceNanos + Math.min(MAX_PAUSE_NANOS, FIRST_PAUSE_NANOS * Math.max(1, attempts));
    }

    private void failPending(String why) {
        for (long id : new ArrayList<>(pending.keySet())) {
            Pending lost = take(id);
            if (lost != null) {
                traffic.notSent(1);
                lost.reply().failed(new ConnectException(String.format(Locale.ROOT, "member %x: %s", member, why)));
            }
        }
    }

    @Override
    public void close() {
        synchronized (lock) {
            endLocked(CLOSED_LOCALLY);
            state = State.CLOSED;
            lock.notifyAll();
        }
        failPending(CLOSED_LOCALLY);
    }

    /** One of the streams, with its connection. */
    private final class Outbound extends ClientCall.Listener<PeerAnswer> {
        private final URI url;
        private final ManagedChannel channel;
        private final ClientCall<PeerCall, PeerAnswer> call;
        private final AtomicLong pendingBytes = new AtomicLong();
        /** Bytes of timed-out requests. On a slow network they are still queued and hold memory. */
        private final AtomicLong overdueBytes = new AtomicLong();

        Outbound(URI url) {
            this.url = url;
            this.channel = owner.channelTo(url);
            this.call = channel.newCall(PeerGrpc.getConnectMethod(), CallOptions.DEFAULT);
        }

        void start() {
            call.start(this, owner.headersTo(member).toMetadata());
            call.request(Integer.MAX_VALUE);
        }

        boolean hasRoom() {
            if (overdueBytes.get() > 0 && call.isReady()) { // the send queue is empty
                overdueBytes.set(0);
            }
            return pendingBytes.get() + overdueBytes.get() <= maxPendingBytes;
        }

        void cancel(String why) {
            call.cancel(why, null);
            channel.shutdownNow();
        }

        @Override
        public void onHeaders(Metadata headers) {
            synchronized (lock) {
                if (!streams.contains(this)) {
                    return;
                }
                sinceNanos = System.nanoTime();
                if (streams.size() == 1) {
                    streams = List.of(this, new Outbound(url));
                    streams.get(1).start();
                    return;
                }
                state = State.UP;
                answeredNanos = sinceNanos;
                attempts = 0;
                log.connected(url);
                up = true;
                traffic.connected();
                lock.notifyAll();
            }
        }

        @Override
        public void onMessage(PeerAnswer answer) {
            answeredNanos = System.nanoTime();
            traffic.received(answer.getSerializedSize());
            Pending waiting = take(answer.getId());
            if (waiting == null) {
                return; // the request has timed out
            }
            if (answer.hasFailure()) {
                waiting.reply().failed(PeerException.of(answer.getFailure()));
            } else {
                waiting.reply().answered(answer.getBody().toByteArray());
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            end(this, PeerStateLog.causeOf(status));
            if (status.getCode() == Status.Code.PERMISSION_DENIED
                    && PeerListener.REMOVED.equals(status.getDescription())) {
                owner.removed();
            }
        }
    }
}
