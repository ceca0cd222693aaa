package io.metastore.server.process.faults;

import io.grpc.ManagedChannel;
import io.metastore.server.process.ProcessMember;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The way between clients and one member, which can be cut. Not a proxy: behind one, a client could not tell a member that is down,
 * and has surely done nothing, from one that went down with its call.
 */
final class ClientLink {

    private final ProcessMember member;
    private final EventLoopGroup loops;
    /** Closed from here, not as channels: gRPC would say goodbye and let its calls go on. */
    private final Set<ChannelHandlerContext> connections = ConcurrentHashMap.newKeySet();

    private final AtomicLong lostBytes = new AtomicLong();
    private volatile boolean losesAnswers;
    private volatile boolean losesCalls;

    ClientLink(ProcessMember member, EventLoopGroup loops) {
        this.member = member;
        this.loops = loops;
    }

    /** A new channel that goes this way; the caller closes it. */
    ManagedChannel channel() {
        return member.channelBuilder()
                .eventLoopGroup(loops)
                .channelFactory(this::connection)
                .build();
    }

    /** Answers are lost from now on; with {@code reset} calls too, and the connections that there are end. */
    void cut(boolean reset) {
        losesAnswers = true;
        losesCalls = reset;
        if (reset) {
            connections.forEach(ChannelHandlerContext::close);
        }
    }

    /** Connections that have lost bytes end. */
    void mend() {
        losesAnswers = false;
        losesCalls = false;
        connections.forEach(ChannelHandlerContext::close);
    }

    long lostBytes() {
        return lostBytes.get();
    }

    private Channel connection() {
        Channel connection = new NioSocketChannel();
        connection.pipeline().addFirst(new Loss());
        return connection;
    }

    /** Nothing passes after something was lost: what follows a gap would be read as something else. */
    private final class Loss extends ChannelDuplexHandler {

        private boolean deaf;
        private boolean mute;

        @Override
        public void handlerAdded(ChannelHandlerContext context) {
            connections.add(context);
        }

        @Override
        public void handlerRemoved(ChannelHandlerContext context) {
            connections.remove(context);
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object bytes) {
            deaf |= losesAnswers;
            if (deaf) {
                lose((ByteBuf) bytes);
            } else {
                context.fireChannelRead(bytes);
            }
        }

        @Override
        public void write(ChannelHandlerContext context, Object bytes, ChannelPromise written) {
            mute |= losesCalls;
            if (mute) {
                lose((ByteBuf) bytes);
                written.trySuccess();
            } else {
                context.write(bytes, written);
            }
        }

        private void lose(ByteBuf bytes) {
            lostBytes.addAndGet(bytes.readableBytes());
            bytes.release();
        }
    }
}
