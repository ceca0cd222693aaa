package io.metastore.server.scheduler;

import io.netty.channel.Channel;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * Keeps a storm of TLS handshakes from delaying the requests of connected clients.
 *
 * @param turns has one thread for each concurrent handshake; client addresses take turns
 * @param verifiers run certificate checks and the TLS engine's other tasks, off the event loops
 * @param concurrent the number of handshakes that one address can run at once
 */
public record Handshakes(FairLane turns, Executor verifiers, int concurrent) {
    /** After the work of this side, a turn waits this long for the client. A distant one must not keep others waiting. */
    private static final long CLIENT_MILLIS = 3;

    private static final long MAX_PAUSE_NANOS = 20_000_000;

    /** Returns a handler for one listening socket. */
    public SlowStart newSlowStart() {
        return new SlowStart(concurrent, System::nanoTime, LockSupport::parkNanos);
    }

    /** Calls {@code start} on the channel's event loop when it is its turn. The result completes with the handshake. */
    public void admit(Channel channel, Supplier<Future<?>> start) {
        Object client = channel.remoteAddress() instanceof InetSocketAddress remote ? remote.getAddress() : this;
        turns.execute(client, () -> {
            try {
                long began = System.nanoTime();
                Future<?> handshake = channel.eventLoop().submit(start::get).get();
                // The certificate checks of earlier handshakes go first.
                CompletableFuture.runAsync(() -> {}, verifiers).get();
                long took = System.nanoTime() - began;
                handshake.await(CLIENT_MILLIS);
                if (turns.queued() > 0) {
                    // The busier the cores, the longer the turn took, and the more time the connected clients get.
                    TimeUnit.NANOSECONDS.sleep(Math.min(took, MAX_PAUSE_NANOS));
                }
            } catch (ExecutionException | CancellationException | RejectedExecutionException closing) {
                channel.close();
            } catch (InterruptedException closing) {
                Thread.currentThread().interrupt();
            }
        });
    }
}
