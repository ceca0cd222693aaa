package io.metastore.server.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import java.util.ArrayList;
import java.util.List;

/**
 * Joins the small buffers of a flush. gRPC writes an answer as six of them, most of a few bytes, and what the socket's
 * queue does for each takes longer than copying it. Order stays, and larger ones go on as they are, unless they are on
 * the heap: from there the socket would copy them one by one, and leave out those for which it finds no memory.
 *
 * <p>Who wrote a buffer is told when the one that it was copied to has left, or that it has not: by that gRPC knows what
 * a client has yet to take, and when a connection may be closed. Confined to the connection's event loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // who writes has the promise
final class WriteCoalescingHandler extends ChannelOutboundHandlerAdapter {
    static final int MAX_COPIED_BYTES = 2 << 10;
    /** So many together: what TLS encrypts at once. */
    static final int MAX_JOINED_BYTES = 16 << 10;

    // Written, and not passed on yet: each buffer with its promise.
    private final List<ByteBuf> buffers = new ArrayList<>();
    private final List<ChannelPromise> promises = new ArrayList<>();
    private int bytes;
    /** Whether anything was written since the last flush. */
    private boolean unflushed;

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        unflushed = true;
        if (!(message instanceof ByteBuf buffer) || (buffer.readableBytes() > MAX_COPIED_BYTES && buffer.isDirect())) {
            passOn(context);
            context.write(message, promise);
            return;
        }
        int size = buffer.readableBytes();
        if (bytes + size > MAX_JOINED_BYTES) {
            passOn(context);
        }
        buffers.add(buffer);
        promises.add(promise);
        bytes += size;
    }

    /** gRPC flushes after each read too, mostly before there is an answer, and TLS takes some time to encrypt nothing. */
    @Override
    public void flush(ChannelHandlerContext context) {
        if (unflushed) {
            unflushed = false;
            passOn(context);
            context.flush();
        }
    }

    @Override
    public void close(ChannelHandlerContext context, ChannelPromise promise) {
        passOn(context);
        context.close(promise);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        passOn(context);
    }

    private void passOn(ChannelHandlerContext context) {
        if (buffers.isEmpty()) {
            return;
        }
        ByteBuf first = buffers.get(0);
        if (buffers.size() == 1 && first.isDirect()) {
            ChannelPromise its = promises.get(0);
            clear();
            context.write(first, its);
        } else {
            passJoined(context);
        }
    }

    private void passJoined(ChannelHandlerContext context) {
        ByteBuf joined = null;
        try {
            joined = context.alloc().ioBuffer(bytes, bytes);
            for (ByteBuf buffer : buffers) {
                joined.writeBytes(buffer);
            }
        } catch (RuntimeException | OutOfMemoryError failure) { // also where there is no memory outside the heap
            ReferenceCountUtil.safeRelease(joined);
            cutOff(context, failure);
            return;
        }
        buffers.forEach(ByteBuf::release);
        ChannelPromise[] theirs = promises.toArray(new ChannelPromise[0]);
        clear();
        context.write(joined, context.newPromise().addListener(written -> tell(theirs, written)));
    }

    /** Nothing may follow what is missing: the client would take one for the other. */
    private void cutOff(ChannelHandlerContext context, Throwable why) {
        // Who is told may write again.
        ByteBuf[] lost = buffers.toArray(new ByteBuf[0]);
        ChannelPromise[] theirs = promises.toArray(new ChannelPromise[0]);
        clear();
        context.close();
        for (ByteBuf buffer : lost) {
            ReferenceCountUtil.safeRelease(buffer);
        }
        tell(theirs, context.newFailedFuture(why));
    }

    private void clear() {
        buffers.clear();
        promises.clear();
        bytes = 0;
    }

    private static void tell(ChannelPromise[] promises, Future<?> written) {
        for (ChannelPromise promise : promises) {
            if (written.isSuccess()) {
                promise.trySuccess();
            } else {
                promise.tryFailure(written.cause());
            }
        }
    }
}
