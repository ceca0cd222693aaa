package io.metastore.server.scheduler;

import io.netty.channel.Channel;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Keeps a storm of TLS handshakes from delaying the requests of connected clients.
 *
 * @param turns has one thread for each concurrent handshake; client addresses take turns
 * @param verifiers run certificate checks and the TLS engine's other tasks, off the event loops
 */
public record Handshakes(FairLane turns, Executor verifiers) {
    /** A handshake that takes longer waits for its client, and must not keep others from starting. */
    private static final long TURN_MILLIS = 20;

    /** Calls {@code start} on the channel's event loop when it is its turn. The result completes with the handshake. */
    public void admit(Channel channel, Supplier<Future<?>> start) {
        Object client = channel.remoteAddress() instanceof InetSocketAddress remote ? remote.getAddress() : this;
        turns.execute(client, () -> {
            CountDownLatch done = new CountDownLatch(1);
            try {
                channel.eventLoop().execute(() -> start.get().addListener(result -> done.countDown()));
                var unused = done.await(TURN_MILLIS, TimeUnit.MILLISECONDS);
            } catch (InterruptedException | RejectedExecutionException closing) {
                Thread.currentThread().interrupt();
            }
        });
    }
}
