package io.metastore.server.internal.net.admission;

import io.metastore.server.internal.base.memory.MemoryAccount;
import io.metastore.server.internal.base.memory.MemoryUse;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.handler.codec.http2.Http2Exception;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes memory back from clients that have stopped sending or reading, but only while other clients need it. A handler
 * for listening sockets.
 */
@Sharable
public final class StalledClients extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(StalledClients.class);

    private final Admission admission;
    private final Map<Channel, StallTimer> connections = new ConcurrentHashMap<>();
    private final Set<Channel> queued = ConcurrentHashMap.newKeySet();

    public StalledClients(Admission admission) {
        this.admission = admission;
    }

    @Override
    public void channelRead(ChannelHandlerContext listener, Object accepted) {
        Channel connection = (Channel) accepted;
        connections.put(connection, new StallTimer());
        connection.closeFuture().addListener(closed -> connections.remove(connection));
        listener.fireChannelRead(accepted);
    }

    /** Call once per second, from any thread. */
    public void check() {
        boolean senders = admission.requests.waiting() > 0;
        // A transaction keeps its operations until its client has read the response. Large requests wait for them too.
        MemoryAccount.Share operations = admission.account.share(MemoryUse.OPERATIONS);
        boolean receivers =
                admission.account.isOutputCongested() || operations.waiting() > 0 || (senders && operations.held() > 0);
        if (senders || receivers) {
            connections.forEach((connection, timer) -> {
                // Checks that queue up behind a busy event loop must not count as time without progress.
                if (connection.isRegistered() && queued.add(connection)) {
                    connection.eventLoop().execute(() -> check(connection, timer, senders, receivers));
                }
            });
        }
    }

    private void check(Channel connection, StallTimer timer, boolean senders, boolean receivers) {
        queued.remove(connection);
        if (receivers && isSocketStalled(connection, timer)) {
            // Bytes that are queued for a socket cannot be withdrawn. The first context bypasses a graceful shutdown.
            LOG.warn(
                    "closing a connection because memory is low and its client is not reading remote={}",
                    connection.remoteAddress());
            var _ = connection.pipeline().firstContext().close();
            return;
        }
        CallAdmission calls = connection.attr(CallAdmission.OF_CHANNEL).get();
        if (calls == null) {
            return;
        }
        try {
            if (senders) {
                calls.checkSenders();
            }
            if (receivers) {
                calls.checkReceivers();
            }
        } catch (Http2Exception error) {
            connection.pipeline().fireExceptionCaught(error);
        }
    }

    private static boolean isSocketStalled(Channel connection, StallTimer timer) {
        ChannelOutboundBuffer output = connection.unsafe().outboundBuffer();
        return output != null
                && !output.isEmpty()
                && timer.isStalledAt(
                        ((long) System.identityHashCode(output.current()) << Integer.SIZE) + output.currentProgress());
    }
}
