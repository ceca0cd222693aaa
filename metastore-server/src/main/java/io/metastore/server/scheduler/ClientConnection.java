package io.metastore.server.scheduler;

import io.grpc.Attributes;
import io.netty.channel.EventLoop;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A gRPC connection as the unit of fairness. */
public final class ClientConnection {
    /** Set in the attributes of calls that came over a socket. */
    public static final Attributes.Key<ClientConnection> KEY = Attributes.Key.create("metastore-client");

    private static final long SWEEP_MILLIS = 50;

    private final EventLoop loop;
    private @Nullable WriteWindow writes;

    public ClientConnection(EventLoop loop) {
        this.loop = loop;
    }

    public EventLoop loop() {
        return loop;
    }

    /** Event loop only. */
    public WriteWindow writes(WriteWindow.Pipeline pipeline) {
        if (writes == null) {
            writes = new WriteWindow(pipeline, sweep -> loop.schedule(sweep, SWEEP_MILLIS, TimeUnit.MILLISECONDS));
        }
        return writes;
    }
}
