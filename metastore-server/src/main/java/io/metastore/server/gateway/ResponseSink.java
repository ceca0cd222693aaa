package io.metastore.server.gateway;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import org.jspecify.annotations.Nullable;

/**
 * Delivers a call's response to its client, as one body or a stream of lines. Confined to the
 * connection's event loop.
 */
interface ResponseSink {
    ByteBuf buffer(int bytes);

    /**
     * Sends an answer in one piece; done when the client has taken it, or is gone.
     *
     * @param fromService whether a service answered, not the gateway or gRPC
     * @param authenticate how the client may identify itself, where that is what it lacks
     */
    ChannelFuture whole(int httpStatus, ByteBuf json, boolean fromService, @Nullable String authenticate);

    /** Sends a line of a stream, newline included; the first decides about the status. */
    void line(int httpStatus, ByteBuf json, boolean fromService);

    /** The stream is over. */
    void end();

    /** Does the client take what is sent to it? If not, it will be told when it does again. */
    boolean isWritable();

    /** Reading from the client stops, or goes on. */
    void read(boolean on);
}
