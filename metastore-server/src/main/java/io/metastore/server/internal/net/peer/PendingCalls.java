package io.metastore.server.internal.net.peer;

import io.metastore.raft.PeerTransport;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The requests of one stream that await a response. Bounds their size and duration. Thread-safe. */
final class PendingCalls {
    static final long MAX_BYTES = 64L << 20;

    /** Requests that wait for a slow link are on the heap. */
    private static final long MAX_HELD_BYTES =
            Math.min(MAX_BYTES, Runtime.getRuntime().maxMemory() / 4);

    private record Call(PeerTransport.Reply reply, int bytes, long startNanos, long timeoutNanos) {}

    private final PeerStream stream;
    private final Map<Long, Call> calls = new LinkedHashMap<>();
    private long lastId;

    /** Requests arrive in order, so a response proves that all earlier ones have arrived. */
    private long deliveredId;

    private long bytes;
    /** Bytes of one-way and timed-out requests. On a slow network they are still queued and hold memory. */
    private long untrackedBytes;

    private boolean closed;

    PendingCalls(PeerStream stream) {
        this.stream = stream;
    }

    /** Sends a request, unless the stream is full or closed. */
    @SuppressWarnings("ReferenceEquality")
    synchronized boolean send(String method, byte[] body, long timeoutMillis, PeerTransport.Reply reply) {
        if (closed || heldBytes() > MAX_HELD_BYTES) {
            return false;
        }
        if (reply == PeerTransport.Reply.NONE) {
            stream.send(Frame.ONE_WAY, method, body);
            untrackedBytes += body.length;
        } else {
            stream.send(++lastId, method, body);
            bytes += body.length;
            calls.put(lastId, new Call(reply, body.length, System.nanoTime(), timeoutMillis * 1_000_000));
        }
        return true;
    }

    /** Requests a response that only serves as a sign of life. */
    synchronized void ping() {
        if (!closed) {
            stream.send(++lastId, RoundTrips.METHOD, Frame.EMPTY);
        }
    }

    synchronized long heldBytes() {
        if (untrackedBytes > 0 && stream.isDrained()) {
            untrackedBytes = 0;
        }
        return bytes + untrackedBytes;
    }

    synchronized boolean isEmpty() {
        return calls.isEmpty();
    }

    /** Removes a request and returns its reply, which ignores the response if no caller waits. */
    synchronized PeerTransport.Reply take(long id) {
        deliveredId = Math.max(deliveredId, id);
        Call call = calls.remove(id);
        if (call == null) {
            return PeerTransport.Reply.NONE;
        }
        bytes -= call.bytes();
        return call.reply();
    }

    /** Restarts the timeouts of requests that are still in transit. {@link Liveness} detects a link that makes no progress. */
    synchronized void extendUndelivered(long nowNanos) {
        calls.replaceAll((id, call) ->
                id > deliveredId ? new Call(call.reply(), call.bytes(), nowNanos, call.timeoutNanos()) : call);
    }

    synchronized List<PeerTransport.Reply> takeExpired(long nowNanos) {
        List<PeerTransport.Reply> expired = new ArrayList<>();
        for (Iterator<Call> each = calls.values().iterator(); each.hasNext(); ) {
            Call call = each.next();
            if (nowNanos - call.startNanos() >= call.timeoutNanos()) {
                each.remove();
                bytes -= call.bytes();
                untrackedBytes += call.bytes();
                expired.add(call.reply());
            }
        }
        return expired;
    }

    /** Closes the stream and returns the replies that will get no response. */
    synchronized List<PeerTransport.Reply> close() {
        closed = true;
        stream.close();
        List<PeerTransport.Reply> lost =
                calls.values().stream().map(Call::reply).toList();
        calls.clear();
        return lost;
    }
}
