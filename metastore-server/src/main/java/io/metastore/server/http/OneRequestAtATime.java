package io.metastore.server.http;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Serializes pipelined HTTP requests so that responses stay in order. The next request proceeds
 * only after the previous response, and only while the client reads, because responses would
 * otherwise accumulate. At most one socket read of requests is buffered.
 */
@SuppressWarnings("FutureReturnValueIgnored") // the writer holds the promise
final class OneRequestAtATime extends ChannelDuplexHandler {
    private final Queue<Object> later = new ArrayDeque<>();
    private boolean unanswered;

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (!later.isEmpty() || mustWait(context, message)) {
            later.add(message);
            context.channel().config().setAutoRead(false);
            return;
        }
        pass(context, message);
    }

    private boolean mustWait(ChannelHandlerContext context, Object message) {
        return message instanceof HttpRequest
                && (unanswered || !context.channel().isWritable());
    }

    private void pass(ChannelHandlerContext context, Object message) {
        if (message instanceof HttpRequest) {
            unanswered = true;
        }
        context.fireChannelRead(message);
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        context.write(message, promise);
        if (message instanceof HttpResponse response && isInformational(response)) {
            return;
        }
        if (message instanceof LastHttpContent) {
            unanswered = false;
            scheduleDispatch(context);
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        scheduleDispatch(context);
        context.fireChannelWritabilityChanged();
    }

    private void scheduleDispatch(ChannelHandlerContext context) {
        if (!later.isEmpty() && !unanswered) {
            context.executor().execute(() -> dispatchQueued(context));
        }
    }

    private static boolean isInformational(HttpResponse response) {
        return response.status().codeClass() == HttpStatusClass.INFORMATIONAL;
    }

    private void dispatchQueued(ChannelHandlerContext context) {
        while (!later.isEmpty() && !mustWait(context, later.element())) {
            pass(context, later.remove());
        }
        if (later.isEmpty()) {
            context.channel().config().setAutoRead(true);
        }
        context.fireChannelReadComplete();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        discard();
        context.fireChannelInactive();
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        discard();
    }

    private void discard() {
        for (Object message = later.poll(); message != null; message = later.poll()) {
            ReferenceCountUtil.release(message);
        }
    }
}
