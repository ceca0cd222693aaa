package io.metastore.server.internal.features.console;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.LastHttpContent;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Adds empty lines to the console's streaming responses, so that the page can tell a quiet watch from a dead one. */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write closes the connection
final class StreamHeartbeat extends ChannelDuplexHandler {
    private static final long INTERVAL_SECONDS = 1;

    private boolean consoleRequest;
    private @Nullable Future<?> timer;

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (message instanceof HttpRequest request) {
            consoleRequest = Console.isConsoleUri(request.uri());
        }
        context.fireChannelRead(message);
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        if (message instanceof LastHttpContent) {
            stop();
        } else if (consoleRequest
                && message instanceof HttpResponse
                && context.channel().isActive()) {
            timer = context.executor()
                    .scheduleWithFixedDelay(
                            () -> sendHeartbeat(context), INTERVAL_SECONDS, INTERVAL_SECONDS, TimeUnit.SECONDS);
        }
        context.write(message, promise);
    }

    private static void sendHeartbeat(ChannelHandlerContext context) {
        if (context.channel().isWritable()) {
            context.writeAndFlush(new DefaultHttpContent(Unpooled.wrappedBuffer(new byte[] {'\n'})));
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        stop();
    }

    private void stop() {
        if (timer != null) {
            timer.cancel(false);
            timer = null;
        }
    }
}
