package io.metastore.server.internal.base.scheduler;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Shares the event loops between TLS handshakes and connected clients, and the handshakes' time between client addresses.
 * Thread-safe.
 */
public final class Handshakes {
    private final FairLane verifiers;
    private final LongSupplier nanoTime;
    private final Map<EventLoop, Starts> loops = new ConcurrentHashMap<>();

    /** @param verifiers run certificate checks and the TLS engine's other tasks, off the event loops */
    public Handshakes(FairLane verifiers, LongSupplier nanoTime) {
        this.verifiers = verifiers;
        this.nanoTime = nanoTime;
    }

    /** Calls {@code start} in the channel's turn, with the executor for its costly steps. Both run on its event loop. */
    public void admit(Channel channel, Consumer<Executor> start) {
        Object client = channel.remoteAddress() instanceof InetSocketAddress remote ? remote.getAddress() : this;
        loops.computeIfAbsent(channel.eventLoop(), Starts::new)
                .add(client, () -> start.accept(verifiers.executorOf(client)));
    }

    /** The handshakes that wait for one event loop, and confined to it. */
    private final class Starts {
        private final EventLoop loop;
        private final RoundRobin<Runnable> waiting = new RoundRobin<>();
        private boolean scheduled;

        Starts(EventLoop loop) {
            this.loop = loop;
        }

        void add(Object client, Runnable start) {
            waiting.add(client, start);
            schedule();
        }

        private void schedule() {
            if (!scheduled && !waiting.isEmpty()) {
                scheduled = true;
                long since = nanoTime.getAsLong();
                // Unlike a plain task, a scheduled one lets the loop poll its sockets between turns.
                var _ = loop.schedule(() -> runTurn(since), 0, TimeUnit.NANOSECONDS);
            }
        }

        /** Starts handshakes for as long as the loop's other work has just taken, and at least one. */
        private void runTurn(long since) {
            long now = nanoTime.getAsLong();
            long end = now + (now - since);
            try {
                for (Runnable start = waiting.poll(); start != null; start = waiting.poll()) {
                    start.run();
                    if (nanoTime.getAsLong() - end >= 0) {
                        return;
                    }
                }
            } finally {
                scheduled = false;
                schedule();
            }
        }
    }
}
