package io.metastore.server.internal.net.admission;

import io.grpc.Attributes;
import io.grpc.ForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.metastore.api.rpc.LeaseGrpc;
import io.netty.channel.Channel;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Charges the {@linkplain StreamKind long-lived calls} of one connection, and its watches. The public methods are thread-safe, and the
 * others are confined to the connection's event loop.
 */
public final class StreamAdmission {
    /** Set in the attributes of calls that came over a socket. */
    public static final Attributes.Key<StreamAdmission> KEY = Attributes.Key.create("metastore-streams");

    /** Every connection may open this many streams of each kind, whatever others hold. */
    private static final int FREE_STREAMS = 4;

    /** Every connection may have watches of this size, whatever others hold. */
    private static final int GUARANTEED_WATCH_BYTES = 2 << 10;

    /** The two arrays of a header and the references to them, without their contents. */
    private static final int HEADER_BYTES = 48;

    /** gRPC does not tell a service its HTTP/2 stream. The value is added after any that the client sent, and the last one counts. */
    private static final Metadata.Key<String> STREAM_ID =
            Metadata.Key.of("metastore-stream-id", Metadata.ASCII_STRING_MARSHALLER);

    private static final AsciiString STREAM_ID_NAME = AsciiString.cached(STREAM_ID.name());

    /** The streams of one kind. */
    private static final class Group {
        final ConnectionShare share;
        int free = FREE_STREAMS;

        Group(ConnectionShare share) {
            this.share = share;
        }
    }

    /** @param bytes 0 for a free stream */
    private record Charge(Group group, long bytes) {}

    private static final Status IDLE = Status.UNAVAILABLE.withDescription(
            "metastore: ended the connection's longest idle keep-alive stream, because it has too many");

    final IdleStreams renewals = new IdleStreams();

    private final CallAdmission calls;
    private final Channel channel;
    private final Http2Connection connection;
    private final Http2Connection.PropertyKey chargeKey;
    private final Map<StreamKind, Group> groups = new EnumMap<>(StreamKind.class);
    private final ConnectionShare watches;

    StreamAdmission(CallAdmission calls, Channel channel, Http2Connection connection) {
        this.calls = calls;
        this.channel = channel;
        this.connection = connection;
        this.chargeKey = connection.newKey();
        this.watches = share(StreamKind.WATCH);
    }

    /** Returns null if {@link Admission#install} was not called on the connection. */
    public static @Nullable StreamAdmission of(Channel connection) {
        CallAdmission calls = connection.attr(CallAdmission.OF_CHANNEL).get();
        return calls == null ? null : calls.streams;
    }

    ConnectionShare share(StreamKind kind) {
        return group(kind).share;
    }

    private Group group(StreamKind kind) {
        return groups.computeIfAbsent(
                kind, first -> new Group(new ConnectionShare(calls.shared.streams(kind), calls.address)));
    }

    /** Call it before gRPC reads the headers. */
    boolean tryOpen(Http2Stream stream, StreamKind kind, Http2Headers headers) {
        Group group = group(kind);
        Charge charge = tryCharge(group, kind, headers);
        while (charge == null && kind == StreamKind.KEEP_ALIVE && endLongestIdle()) {
            charge = tryCharge(group, kind, headers);
        }
        if (charge == null) {
            group.share.refused();
            return false;
        }
        stream.setProperty(chargeKey, charge);
        if (kind == StreamKind.KEEP_ALIVE) {
            renewals.opened(stream.id());
        }
        if (kind != StreamKind.WAITER) {
            headers.add(STREAM_ID_NAME, AsciiString.of(Integer.toString(stream.id())));
        }
        return true;
    }

    private static @Nullable Charge tryCharge(Group group, StreamKind kind, Http2Headers headers) {
        if (group.free > 0) {
            group.free--;
            return new Charge(group, 0);
        }
        long bytes = kind.idleBytes + sizeOf(headers);
        return group.share.acquireIfFree(bytes) ? new Charge(group, bytes) : null;
    }

    /**
     * jetcd 0.7.6 leaks a stream with each keepAliveOnce, so refusing new streams would let its leases expire. A client that
     * still uses the ended stream opens another.
     */
    private boolean endLongestIdle() {
        Integer streamId = renewals.removeLongestIdle();
        if (streamId != null) {
            calls.abort(connection.stream(streamId), IDLE);
        }
        return streamId != null;
    }

    /** Reports the responses of a keep-alive stream, so that its connection knows when it is idle. */
    public static <Q, R> ServerCall.Listener<Q> interceptRenewals(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        StreamAdmission streams = call.getAttributes().get(KEY);
        if (streams == null
                || !call.getMethodDescriptor()
                        .getFullMethodName()
                        .equals(LeaseGrpc.getLeaseKeepAliveMethod().getFullMethodName())) {
            return next.startCall(call, headers);
        }
        int streamId = streamIdOf(headers);
        ServerCall<Q, R> reporting = new ForwardingServerCall.SimpleForwardingServerCall<>(call) {
            @Override
            public void sendMessage(R response) {
                super.sendMessage(response);
                streams.runAfter(0, () -> streams.renewals.answered(streamId));
            }
        };
        return next.startCall(reporting, headers);
    }

    /** A call keeps its metadata, such as its token. */
    private static long sizeOf(Http2Headers headers) {
        CharSequence authority = headers.authority(); // gRPC's iterator skips it
        long bytes = authority == null ? 0 : authority.length();
        for (Map.Entry<CharSequence, CharSequence> header : headers) {
            bytes += HEADER_BYTES + header.getKey().length() + header.getValue().length();
        }
        return bytes;
    }

    void closed(Http2Stream stream) {
        Charge charge = stream.removeProperty(chargeKey);
        if (charge == null) {
            return;
        }
        renewals.closed(stream.id());
        if (charge.bytes == 0) {
            charge.group.free++;
        } else {
            charge.group.share.release(charge.bytes);
        }
    }

    /** Reserves the memory of a watch, or counts a refusal and returns false. */
    public boolean tryAddWatch(long bytes) {
        if (watches.held() + bytes > GUARANTEED_WATCH_BYTES) {
            return watches.tryAcquire(bytes);
        }
        watches.charge(bytes);
        return true;
    }

    public void watchRemoved(long bytes) {
        watches.release(bytes);
    }

    /** The memory that the connection's watches and their streams are charged. */
    public long watchBytes() {
        return watches.held();
    }

    /**
     * Returns an action that frees a Watch call once its responses are written, and sends the client nothing. To the service it
     * looks as if the client had canceled the call. The client must have half-closed it.
     */
    public Runnable forgetter(Metadata headers) {
        int streamId = streamIdOf(headers);
        return () -> runAfter(0, () -> forget(streamId));
    }

    private static int streamIdOf(Metadata headers) {
        String id = headers.get(STREAM_ID);
        if (id == null) {
            throw new IllegalArgumentException("not a stream of this connection");
        }
        return Integer.parseInt(id);
    }

    /** Unlike a plain task, a scheduled one follows gRPC's task that hands the last responses to Netty. */
    private void runAfter(long seconds, Runnable task) {
        try {
            var _ = channel.eventLoop().schedule(task, seconds, TimeUnit.SECONDS);
        } catch (RejectedExecutionException stopped) {
            // The event loop has shut down, which also closed the connection.
        }
    }

    private void forget(int streamId) {
        Http2Stream stream = connection.stream(streamId);
        if (stream == null) {
            return;
        }
        if (connection.remote().flowController().hasFlowControlled(stream)) {
            runAfter(1, () -> forget(streamId));
        } else {
            calls.forget(stream);
        }
    }
}
