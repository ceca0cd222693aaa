package io.metastore.server.internal.net.transport;

import io.metastore.server.internal.net.admission.HttpAdmission;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.AbstractChannel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelMetadata;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelConfig;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.UnsupportedMessageTypeException;
import io.netty.handler.codec.http2.DefaultHttp2DataFrame;
import io.netty.handler.codec.http2.DefaultHttp2HeadersFrame;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2DataFrame;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersFrame;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.concurrent.PromiseCombiner;
import java.net.SocketAddress;
import java.nio.channels.ClosedChannelException;
import org.jspecify.annotations.Nullable;

/**
 * One stream of a gRPC connection as a channel of HEADERS and DATA frames. Netty's own stream channels need its frame codec,
 * which gRPC does not use.
 *
 * <p>Flow control works in both directions. Input is acknowledged only once it is delivered, and output counts against
 * writability until it reaches the socket. Confined to the connection's event loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write closes the stream
final class HttpStreamChannel extends AbstractChannel {
    private static final ChannelMetadata METADATA = new ChannelMetadata(false);

    private final ChannelConfig config = new DefaultChannelConfig(this);
    private final ChannelHandlerContext connection;
    private final Http2ConnectionHandler http2;
    private final Http2Stream stream;
    private final HttpAdmission admission;
    private volatile boolean open = true;
    /** Input that arrived while reading was paused; at most one flow-control window. */
    private @Nullable ByteBuf unread;

    private boolean requestComplete;
    private boolean writing;

    HttpStreamChannel(
            ChannelHandlerContext connection,
            Http2ConnectionHandler http2,
            Http2Stream stream,
            HttpAdmission admission) {
        super(connection.channel());
        this.connection = connection;
        this.http2 = http2;
        this.stream = stream;
        this.admission = admission;
        config.setAllocator(connection.alloc());
    }

    void headersRead(Http2Headers headers, boolean endOfStream) {
        deliver(new DefaultHttp2HeadersFrame(headers, endOfStream));
    }

    /** Returns the number of bytes to acknowledge now. The caller keeps its reference to {@code data}. */
    int dataRead(ByteBuf data, boolean endOfStream) {
        int bytes = data.readableBytes();
        if (!open) {
            return bytes;
        }
        requestComplete = endOfStream;
        if (unread == null && config.isAutoRead()) {
            deliver(new DefaultHttp2DataFrame(data.retainedSlice(), endOfStream));
            return bytes;
        }
        if (!admission.tryBufferInput(bytes)) {
            close();
            return bytes;
        }
        unread = (unread == null ? Unpooled.buffer(bytes) : unread).writeBytes(data);
        return 0;
    }

    /** Closes in a later task, so that the last write completes first. */
    void streamClosed() {
        eventLoop().execute(this::close);
    }

    @Override
    protected void doBeginRead() {
        if (unread != null) {
            eventLoop().execute(this::deliverUnread);
        }
    }

    private void deliverUnread() {
        ByteBuf data = unread;
        if (data == null || !config.isAutoRead()) {
            return;
        }
        unread = null;
        int bytes = data.readableBytes();
        admission.releaseInput(bytes);
        deliver(new DefaultHttp2DataFrame(data, requestComplete));
        try {
            if (http2.decoder().flowController().consumeBytes(stream, bytes)) {
                http2.flush(connection);
            }
        } catch (Http2Exception failure) {
            http2.onError(connection, false, failure);
        }
    }

    private void deliver(Object frame) {
        pipeline().fireChannelRead(frame).fireChannelReadComplete();
    }

    /** Writes one batch at a time. Its frames stay in {@code frames} until all of them are sent. */
    @Override
    protected void doWrite(ChannelOutboundBuffer frames) throws Exception {
        if (writing) {
            return;
        }
        writing = true;
        int count = frames.size();
        PromiseCombiner batch = new PromiseCombiner(eventLoop());
        frames.forEachFlushedMessage(frame -> {
            batch.add(send(frame));
            return true;
        });
        // A later task, because listeners of these writes must not reenter the HTTP/2 encoder.
        batch.finish(connection
                .newPromise()
                .addListener(sent -> eventLoop().execute(() -> batchSent(frames, count, sent.isSuccess()))));
        http2.flush(connection);
    }

    private ChannelFuture send(Object frame) {
        if (stream.isResetSent() || !stream.state().localSideOpen()) {
            return connection.newFailedFuture(new ClosedChannelException());
        }
        ChannelPromise sent = connection.newPromise();
        if (frame instanceof Http2HeadersFrame headers) {
            return http2.encoder()
                    .writeHeaders(connection, stream.id(), headers.headers(), 0, headers.isEndStream(), sent);
        }
        if (frame instanceof Http2DataFrame data) {
            return http2.encoder()
                    .writeData(connection, stream.id(), data.content().retainedSlice(), 0, data.isEndStream(), sent);
        }
        return sent.setFailure(new UnsupportedMessageTypeException(frame));
    }

    private void batchSent(ChannelOutboundBuffer frames, int count, boolean success) {
        if (!success) {
            close();
            return;
        }
        for (int i = 0; i < count && open; i++) {
            frames.remove();
        }
        writing = false;
        unsafe().flush();
    }

    @Override
    protected void doClose() {
        open = false;
        if (unread != null) {
            admission.releaseInput(unread.readableBytes());
            unread.release();
            unread = null;
        }
        if (stream.state() != Http2Stream.State.CLOSED) {
            // After a complete response, NO_ERROR only stops the upload (RFC 9113, 8.1).
            Http2Error code = stream.state().localSideOpen() ? Http2Error.CANCEL : Http2Error.NO_ERROR;
            http2.resetStream(connection, stream.id(), code.code(), connection.newPromise());
            http2.flush(connection);
        }
    }

    @Override
    protected void doDisconnect() {
        doClose();
    }

    @Override
    protected void doBind(SocketAddress address) {
        throw new UnsupportedOperationException();
    }

    @Override
    protected AbstractUnsafe newUnsafe() {
        return new AbstractUnsafe() {
            @Override
            public void connect(SocketAddress remote, SocketAddress local, ChannelPromise promise) {
                promise.setFailure(new UnsupportedOperationException());
            }
        };
    }

    @Override
    protected boolean isCompatible(EventLoop loop) {
        return loop.equals(parent().eventLoop());
    }

    @Override
    protected SocketAddress localAddress0() {
        return parent().localAddress();
    }

    @Override
    protected SocketAddress remoteAddress0() {
        return parent().remoteAddress();
    }

    @Override
    public ChannelConfig config() {
        return config;
    }

    @Override
    public boolean isOpen() {
        return open;
    }

    @Override
    public boolean isActive() {
        return open;
    }

    @Override
    public ChannelMetadata metadata() {
        return METADATA;
    }
}
