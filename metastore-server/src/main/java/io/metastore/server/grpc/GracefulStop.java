package io.metastore.server.grpc;

import io.grpc.Server;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Stops serving so that a client with other endpoints loses no call. Streams end with UNAVAILABLE, and clients resume them. */
final class GracefulStop {
    /** For clients to learn of the stop, and later for the last responses to reach them. */
    private static final Duration GRACE = Duration.ofMillis(200);

    private static final long POLL_MILLIS = 5;
    private static final long TERMINATION_SECONDS = 2;

    private final AcceptedConnections connections;
    private final FiniteCalls calls;
    private final List<Server> listeners;
    private final @Nullable Server inProcess;

    GracefulStop(
            AcceptedConnections connections, FiniteCalls calls, List<Server> listeners, @Nullable Server inProcess) {
        this.calls = calls;
        this.connections = connections;
        this.listeners = listeners;
        this.inProcess = inProcess;
    }

    /** Blocks while calls are in flight and can complete, at most for the timeout. */
    void run(BooleanSupplier canComplete, Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        connections.announceStop();
        listeners.forEach(Server::shutdown);
        try {
            connections.awaitClosed(GRACE);
            if (inProcess != null) {
                inProcess.shutdown(); // not earlier, because it serves the gateway's last requests
            }
            while (calls.isAnyInFlight() && canComplete.getAsBoolean() && System.nanoTime() - deadline < 0) {
                Thread.sleep(POLL_MILLIS);
            }
            connections.awaitClosed(GRACE);
            if (inProcess != null) {
                inProcess.awaitTermination(GRACE.toMillis(), TimeUnit.MILLISECONDS);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        connections.cut();
        listeners.forEach(GracefulStop::terminate);
        if (inProcess != null) {
            terminate(inProcess);
        }
    }

    private static void terminate(Server server) {
        try {
            server.shutdownNow().awaitTermination(TERMINATION_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
