package io.metastore.server.internal.net.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Limits open connections per address, so that one host cannot exhaust the {@link ConnectionLimit}.
 * An excess connection is accepted and closed, because leaving it in the backlog would block those
 * after it.
 * <p>All listening sockets that use this handler share one event loop. Connections close on any
 * thread.
 */
@Sharable
public final class AddressLimit extends ChannelInboundHandlerAdapter {
    private final int limit;
    private final RejectedConnections rejected;
    private final Map<InetAddress, Integer> open = new ConcurrentHashMap<>();

    public AddressLimit(int limit, RejectedConnections rejected) {
        this.limit = limit;
        this.rejected = rejected;
    }

    /**
     * Whether per-address limits apply. 127.0.0.1 and ::1 are exempt, because they represent all
     * local processes and all clients of a local proxy.
     */
    public static boolean isAccountable(InetAddress address) {
        return !address.equals(NetUtil.LOCALHOST4) && !address.equals(NetUtil.LOCALHOST6);
    }

    @Override
    public void channelRead(ChannelHandlerContext socket, Object accepted) {
        Channel connection = (Channel) accepted;
        if (connection.remoteAddress() instanceof InetSocketAddress remote && isAccountable(remote.getAddress())) {
            InetAddress address = remote.getAddress();
            if (open.getOrDefault(address, 0) >= limit) {
                rejected.rejected(remote, "its address has " + limit + " connections (--max-connections-per-address)");
                connection.unsafe().closeForcibly(); // it is not registered with an event loop yet
                return;
            }
            open.merge(address, 1, Integer::sum);
            connection.closeFuture().addListener(closed -> ended(address));
        }
        socket.fireChannelRead(accepted);
    }

    private void ended(InetAddress address) {
        open.computeIfPresent(address, (same, count) -> count == 1 ? null : count - 1);
    }
}
