package io.metastore.server.internal.net.admission;

import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.server.internal.base.memory.MemoryUse;
import io.metastore.storage.internal.Refusal;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2LocalFlowController;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AttributeKey;
import io.netty.util.collection.IntObjectHashMap;
import io.netty.util.collection.IntObjectMap;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides which frames of one connection reach gRPC. It refuses calls for which there is no memory, and hands large
 * requests to a {@link CallInput} and long-lived calls to the {@link StreamAdmission}. The connection itself is always read, so pings, lease renewals and small calls
 * overtake the requests that wait. Confined to the connection's event loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write closes the connection
final class CallAdmission extends Http2FrameListenerDecorator {
    static final AttributeKey<CallAdmission> OF_CHANNEL = AttributeKey.valueOf(CallAdmission.class, "instance");

    /** An estimate of a call's state and headers, with a small request or response. */
    static final int CALL_BYTES = 16 << 10;

    /** The first calls of a connection are charged their typical size, so that many light clients fit. */
    private static final int LIGHT_CALL_BYTES = 4 << 10;

    /** Every connection may open this many calls, and as many urgent ones, whatever others hold. */
    private static final int FREE_CALLS = 4;

    /** Calls are reserved in groups that double up to this size, so that event loops do not contend for the account. */
    private static final int GROUP_CALLS = 32;

    private static final long LINGER_MILLIS = 50;

    /** Stream windows bound the buffered input. The connection's window only has to cover the network's latency. */
    private static final int CONNECTION_WINDOW_BYTES = 8 << 20;

    final Admission shared;

    /** The bytes of large requests so far. Its calls share the bandwidth, so the connection shows the progress. */
    long receivedBytes;

    /** The client's IP address. All Unix domain socket clients count as one. */
    final Object address;

    final ConnectionShare calls;
    final ConnectionShare bufferedInput;
    final StreamAdmission streams;

    private final Channel channel;
    private final Http2ConnectionHandler http2;
    private final Http2Connection connection;

    /** Has no entry for a unary call whose small request arrives in one frame. */
    private final IntObjectMap<CallInput> inputs = new IntObjectHashMap<>();

    private final IntObjectMap<StallTimer> blockedOutput = new IntObjectHashMap<>();
    private @Nullable ChannelHandlerContext context;
    private final Set<Integer> freeUrgentStreams = new HashSet<>();

    /** Marks the streams that {@link #openCalls} counts: the gRPC calls that end by themselves. */
    private final Http2Connection.PropertyKey countedKey;

    private int openCalls;
    private int allowedCalls = FREE_CALLS;
    private int lastStreamId;
    /** Whether the connection keeps the groups that it does not use. */
    private boolean lingers;

    private boolean lingerScheduled;

    private CallAdmission(Admission shared, Channel channel, Http2ConnectionHandler http2) {
        super(http2.decoder().frameListener());
        this.shared = shared;
        this.address = channel.remoteAddress() instanceof InetSocketAddress inet ? inet.getAddress() : "";
        this.channel = channel;
        this.http2 = http2;
        this.connection = http2.connection();
        this.countedKey = connection.newKey();
        this.calls = new ConnectionShare(shared.calls, address);
        this.bufferedInput = new ConnectionShare(shared.input, address);
        this.streams = new StreamAdmission(this, channel, connection);
    }

    static void install(Admission shared, Channel channel, Http2ConnectionHandler http2) {
        CallAdmission calls = new CallAdmission(shared, channel, http2);
        http2.decoder().frameListener(calls);
        http2.connection().addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamClosed(Http2Stream stream) {
                calls.closed(stream);
            }
        });
        channel.attr(OF_CHANNEL).set(calls);
    }

    /** The decoder calls only this overload. */
    @Override
    public void onHeadersRead(
            ChannelHandlerContext ctx,
            int streamId,
            Http2Headers headers,
            int dependency,
            short weight,
            boolean exclusive,
            int padding,
            boolean endOfStream)
            throws Http2Exception {
        if (context == null) {
            context = ctx;
            flowControl().incrementWindowSize(connection.connectionStream(), CONNECTION_WINDOW_BYTES);
        }
        Http2Stream stream = connection.stream(streamId);
        if (streamId <= lastStreamId) {
            // gRPC would start a second call on the stream, and never cancel the first.
            abort(stream, Status.INTERNAL.withDescription("a request must not have trailers"));
            return;
        }
        lastStreamId = streamId;
        if (admit(stream, headers)) {
            listener.onHeadersRead(ctx, streamId, headers, dependency, weight, exclusive, padding, endOfStream);
        }
    }

    /** Returns false after it has refused the call. */
    private boolean admit(Http2Stream stream, Http2Headers headers) {
        CharSequence path = headers.path();
        StreamKind kind = StreamKind.ofCall(path);
        if (kind != null) {
            CallInput.Kind input = kind == StreamKind.WAITER ? CallInput.Kind.BLOCKING : CallInput.Kind.STREAMING;
            inputs.put(stream.id(), new CallInput(this, stream, input));
            return streams.tryOpen(stream, kind, headers) || refuse(stream, Refusal.OPEN_STREAMS);
        }
        stream.setProperty(countedKey, Boolean.TRUE);
        openCalls++;
        return openCalls <= allowedCalls
                || admitMore(stream.id(), String.valueOf(path))
                || refuse(stream, Refusal.OPEN_CALLS);
    }

    private boolean refuse(Http2Stream stream, Refusal cause) {
        end(stream, overloaded(stream.id(), cause));
        return false;
    }

    private boolean admitMore(int streamId, String path) {
        if (freeUrgentStreams.size() < FREE_CALLS
                && path.startsWith("/")
                && UrgentMethods.contains(path.substring(1))) {
            return freeUrgentStreams.add(streamId);
        }
        boolean admitted = calls.tryAcquire(groupBytesAbove(allowedCalls));
        if (admitted) {
            allowedCalls += Math.min(allowedCalls, GROUP_CALLS);
        }
        lingerIfPlentiful();
        return admitted;
    }

    private static long groupBytesAbove(long calls) {
        return calls < GROUP_CALLS ? calls * LIGHT_CALL_BYTES : (long) GROUP_CALLS * CALL_BYTES;
    }

    @Override
    public int onDataRead(ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean endOfStream)
            throws Http2Exception {
        CallInput input = inputs.isEmpty() ? null : inputs.get(streamId);
        if (input == null) {
            if (endOfStream && CallInput.isSmallAndUncompressed(data)) {
                return listener.onDataRead(ctx, streamId, data, padding, true);
            }
            input = new CallInput(this, connection.stream(streamId), CallInput.Kind.UNARY);
            inputs.put(streamId, input);
        }
        input.received(data, endOfStream);
        return padding; // gRPC returns the data bytes to the window as it consumes them
    }

    @Override
    public void onWindowUpdateRead(ChannelHandlerContext ctx, int streamId, int increment) throws Http2Exception {
        blockedOutput.remove(streamId);
        listener.onWindowUpdateRead(ctx, streamId, increment);
    }

    /** Also called for each stream when the connection closes. */
    private void closed(Http2Stream stream) {
        int streamId = stream.id();
        if (stream.removeProperty(countedKey) != null) {
            openCalls--;
        } else {
            streams.closed(stream);
        }
        CallInput input = inputs.isEmpty() ? null : inputs.remove(streamId);
        if (input != null) {
            input.close();
        }
        if (!blockedOutput.isEmpty()) {
            blockedOutput.remove(streamId);
        }
        if (!freeUrgentStreams.isEmpty()) {
            freeUrgentStreams.remove(streamId);
        }
        if (!lingers) {
            releaseSpareGroups();
        }
    }

    /** A busy connection opens and closes a batch of calls with every read, and would contend for the account each time. */
    private void lingerIfPlentiful() {
        lingers = shared.calls.isPlentiful();
        if (lingers && !lingerScheduled) {
            lingerScheduled = true;
            context().executor().schedule(this::stopLingering, LINGER_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void stopLingering() {
        lingers = false;
        lingerScheduled = false;
        releaseSpareGroups();
    }

    private void releaseSpareGroups() {
        while (allowedCalls > FREE_CALLS) {
            int group = Math.min(allowedCalls / 2, GROUP_CALLS);
            // With hysteresis, so that a single call does not reserve and release a group each time.
            if (openCalls > allowedCalls - group - group / 2) {
                break;
            }
            allowedCalls -= group;
            calls.release(groupBytesAbove(allowedCalls));
        }
    }

    /** Fails the calls whose clients have stopped sending an admitted request. */
    void checkSenders() {
        new ArrayList<>(inputs.values()).forEach(CallInput::checkProgress);
    }

    /** Fails the calls whose clients have stopped reading. */
    void checkReceivers() throws Http2Exception {
        Http2RemoteFlowController output = connection.remote().flowController();
        List<Http2Stream> stalled = new ArrayList<>();
        connection.forEachActiveStream(stream -> {
            if (!channel.isWritable() && output.windowSize(stream) > 0) {
                blockedOutput.remove(stream.id()); // it waits for the socket, whose progress StalledClients checks
            } else if (output.hasFlowControlled(stream)
                    && blockedOutput
                            .computeIfAbsent(stream.id(), id -> new StallTimer())
                            .isStalledAt(output.windowSize(stream))) {
                stalled.add(stream);
            }
            return true;
        });
        for (Http2Stream stream : stalled) {
            shared.account
                    .share(isStreaming(stream.id()) ? MemoryUse.EVENTS : MemoryUse.RESPONSES)
                    .refused();
            Status overloaded = overloaded(stream.id(), Refusal.STALLED_CLIENT);
            // A write that has a response has taken effect, so its client must not see a refusal.
            abort(stream, isStreaming(stream.id()) ? overloaded : EtcdError.TIMEOUT.status());
        }
    }

    /** A connection that has only HTTP requests has passed no context to this listener. */
    ChannelHandlerContext context() {
        return Objects.requireNonNullElseGet(context, () -> channel.pipeline().context(http2));
    }

    Http2LocalFlowController flowControl() {
        return connection.local().flowController();
    }

    void forward(Http2Stream stream, ByteBuf data, boolean endOfStream) throws Http2Exception {
        listener.onDataRead(context(), stream.id(), data, 0, endOfStream);
    }

    /** Handles an error that occurred outside the decoder as the decoder would. */
    void onError(Http2Exception error) {
        http2.onError(context(), false, error);
    }

    private boolean isStreaming(int streamId) {
        CallInput input = inputs.get(streamId);
        return input != null && input.isStreaming();
    }

    /** Clients reopen a watch or keepalive stream only after UNAVAILABLE. */
    Status overloaded(int streamId, Refusal cause) {
        EtcdError error = cause.refuse();
        return isStreaming(streamId) ? Status.UNAVAILABLE.withDescription(error.text()) : error.status();
    }

    /** Fails a call that gRPC has started. To gRPC it looks as if the client had canceled it. */
    void abort(Http2Stream stream, Status status) {
        try {
            listener.onRstStreamRead(context(), stream.id(), Http2Error.CANCEL.code());
            end(stream, status);
            context().channel().flush();
        } catch (Http2Exception error) {
            onError(error);
        }
    }

    /** Frees a call that gRPC has started, and sends nothing. Netty ignores the client's later frames for its stream. */
    void forget(Http2Stream stream) {
        try {
            listener.onRstStreamRead(context(), stream.id(), Http2Error.CANCEL.code());
            stream.close();
        } catch (Http2Exception error) {
            onError(error);
        }
    }

    /** Frees the stream at once. A call that gRPC closes keeps its stream for as long as the client likes. */
    private void end(Http2Stream stream, Status status) {
        ChannelHandlerContext ctx = context();
        Http2Error reset = Http2Error.NO_ERROR;
        if (stream.isHeadersSent()) {
            // REFUSED_STREAM maps to UNAVAILABLE, but would let a client repeat a write that was applied.
            reset = isStreaming(stream.id()) ? Http2Error.REFUSED_STREAM : Http2Error.ENHANCE_YOUR_CALM;
        } else {
            Http2Headers trailers = new DefaultHttp2Headers()
                    .status("200")
                    .set("content-type", "application/grpc")
                    .setInt("grpc-status", status.getCode().value())
                    .set("grpc-message", String.valueOf(status.getDescription()));
            http2.encoder().writeHeaders(ctx, stream.id(), trailers, 0, true, ctx.newPromise());
        }
        http2.encoder().writeRstStream(ctx, stream.id(), reset.code(), ctx.newPromise());
        stream.close();
    }
}
