package io.metastore.server.internal.services.gateway;

import io.grpc.Channel;
import io.metastore.server.internal.base.memory.MemoryAccount;
import io.metastore.server.internal.net.transport.CallOrigin;
import io.netty.channel.ChannelHandler;
import java.util.Set;

/**
 * The JSON gateway. It calls this member's services over an in-process channel, so all the usual
 * checks apply.
 */
public final class Gateway {
    /** Names the gateway in the audit log and in client statistics. */
    static final String VIA = CallOrigin.GATEWAY;

    private final Parts parts;

    /**
     * The gateway's dependencies and limits.
     *
     * @param member the channel to the member's services
     * @param maxMessageBytes the largest request message; a larger one is rejected with grpc-go's text
     * @param maxBodyBytes the most bytes buffered for one incomplete request
     * @param bodies limits the memory of all incomplete requests together
     * @param memory limits the memory of large responses
     */
    record Parts(Channel member, int maxMessageBytes, int maxBodyBytes, BodyMemory bodies, ResponseMemory memory) {}

    /**
     * Creates a gateway.
     * @param member the channel to the member's services
     * @param maxMessageBytes the maximum request size
     * @param transportLimitBytes the largest message that is read completely, so that the error can
     * state its size
     * @param memory is charged for large responses and partly received requests
     */
    public Gateway(Channel member, int maxMessageBytes, int transportLimitBytes, MemoryAccount memory) {
        // Base64 encodes three bytes as four.
        int maxBodyBytes = (int) Math.min(Integer.MAX_VALUE / 2, transportLimitBytes * 3L / 2);
        parts = new Parts(member, maxMessageBytes, maxBodyBytes, new BodyMemory(memory), new ResponseMemory(memory));
    }

    /**
     * Creates a handler that serves one HTTP/1 connection's requests under {@code /v3/} and passes
     * on the rest.
     */
    public ChannelHandler newHandler() {
        return new GatewayHandler(parts);
    }

    /**
     * Creates a handler that serves selected routes under another path, without WebSockets.
     *
     * @param root the path in front of {@code /v3/}
     * @param uris the exact request targets to serve, including the root
     * @param via names the caller in the audit log and in client statistics
     */
    public ChannelHandler newHandler(String root, Set<String> uris, String via) {
        return new GatewayHandler(
                parts, root, request -> uris.contains(request.uri()) && !WebSocketCalls.isUpgrade(request), via);
    }

    /** The memory for request bodies, which other HTTP handlers share. */
    public BodyMemory bodies() {
        return parts.bodies();
    }

    /**
     * Does the initialization that would otherwise block the first request and its event loop.
     * Slow; thread-safe.
     */
    public static void prepare() {
        var _ = Routes.ofEtcd();
    }
}
