package io.metastore.server.transport;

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
 * Bounds how many connections one address has open at a time, so that no one machine takes all that {@link ConnectionLimit} allows.
 * One more is closed as soon as it is accepted: to let it wait would let all behind it wait.
 *
 * <p>The sockets in whose pipelines it is share one event loop, which accepts; connections end on any thread.
 */
@Sharable
public final class AddressLimit extends ChannelInboundHandlerAdapter {
    private final int most;
    private final RejectedConnections rejected;
    private final Map<InetAddress, Integer> open = new ConcurrentHashMap<>();

    public AddressLimit(int most, RejectedConnections rejected) {
        this.most = most;
        this.rejected = rejected;
    }

    /**
     * Whether what comes from this address may be held against it. Not so 127.0.0.1 and ::1: they stand for all programs of this
     * machine, and for all clients of a proxy on it.
     */
    public static boolean isAccountable(InetAddress address) {
        return !address.equals(NetUtil.LOCALHOST4) && !address.equals(NetUtil.LOCALHOST6);
    }

    @Override
    public void channelRead(ChannelHandlerContext socket, Object accepted) {
        Channel connection = (Channel) accepted;
        if (connection.remoteAddress() instanceof InetSocketAddress remote && isAccountable(remote.getAddress())) {
            InetAddress address = remote.getAddress();
            if (open.getOrDefault(address, 0) >= most) {
                rejected.rejected(
                        connection, null, "its address has " + most + " connections (--max-connections-per-address)");
                connection.unsafe().closeForcibly(); // it has no event loop yet, which would close it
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
