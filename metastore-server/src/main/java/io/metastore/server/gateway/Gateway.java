package io.metastore.server.gateway;

import io.grpc.Channel;
import io.netty.channel.ChannelHandler;

/**
 * The JSON gateway. What it calls are this member's own services, over a channel in process, so that every check applies as
 * to any other client.
 */
public final class Gateway {
    /** As in requests over gRPC. */
    static final int MAX_MESSAGE_DEPTH = 300;

    private final Parts parts;

    /**
     * What a gateway is made of.
     *
     * @param member the way to the services
     * @param maxMessageBytes largest request message; a larger one is refused with grpc-go's text
     * @param maxBodyBytes what is held of a body that is no whole request yet
     * @param bodies for all of these together
     * @param memory for large answers
     */
    record Parts(Channel member, int maxMessageBytes, int maxBodyBytes, BodyMemory bodies, ResponseMemory memory) {}

    /**
     * A gateway to a member.
     *
     * @param member the way to its services
     * @param maxMessageBytes largest request message
     * @param transportLimitBytes largest message that is read whole, so that its refusal can tell its size
     * @param answerBytes for large answers, together; half as much is for requests that have yet to come in whole
     */
    public Gateway(Channel member, int maxMessageBytes, int transportLimitBytes, long answerBytes) {
        // Base64 makes four bytes of three.
        int maxBodyBytes = (int) Math.min(Integer.MAX_VALUE / 2, transportLimitBytes * 3L / 2);
        parts = new Parts(
                member,
                maxMessageBytes,
                maxBodyBytes,
                new BodyMemory(Math.max(2L * maxBodyBytes, answerBytes / 2)),
                new ResponseMemory(answerBytes));
    }

    /** Serves the requests of one HTTP/1 connection below {@code /v3/}, and lets all others pass. */
    public ChannelHandler newHandler() {
        return new GatewayHandler(parts);
    }

    /** Makes what the first request would else wait for, and with it all others of its event loop. Slow; any thread. */
    public static void prepare() {
        var unused = Routes.ofEtcd();
    }
}
