package io.metastore.server.grpc;

import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.metastore.api.rpc.ElectionGrpc;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LockGrpc;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Stops serving so that a client with other endpoints loses no call. Streams end with UNAVAILABLE, and clients resume them. */
public final class GracefulStop {
    /** For clients to learn of the stop, and later for the last responses to reach them. */
    private static final Duration GRACE = Duration.ofMillis(200);

    private static final long POLL_MILLIS = 5;
    private static final long TERMINATION_SECONDS = 2;

    private final AcceptedConnections connections;
    private final List<Server> listeners;
    private final @Nullable Server inProcess;

    GracefulStop(AcceptedConnections connections, List<Server> listeners, @Nullable Server inProcess) {
        this.connections = connections;
        this.listeners = listeners;
        this.inProcess = inProcess;
    }

    /** The full names of the methods whose calls a stop waits for. A lock or campaign may wait for other clients forever. */
    public static Set<String> finiteMethodsOf(List<ServerServiceDefinition> services) {
        Set<String> names = services.stream()
                .flatMap(service -> service.getServiceDescriptor().getMethods().stream())
                .filter(method -> method.getType() == MethodType.UNARY)
                .map(MethodDescriptor::getFullMethodName)
                .collect(Collectors.toCollection(HashSet::new));
        names.add(KVGrpc.getRangeStreamMethod().getFullMethodName());
        names.remove(LockGrpc.getLockMethod().getFullMethodName());
        names.remove(ElectionGrpc.getCampaignMethod().getFullMethodName());
        return names;
    }

    /** Blocks while calls are in flight, at most for the timeout. */
    void run(BooleanSupplier callsInFlight, Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        connections.announceStop();
        listeners.forEach(Server::shutdown);
        try {
            connections.awaitClosed(GRACE);
            if (inProcess != null) {
                inProcess.shutdown(); // not earlier, because it serves the gateway's last requests
            }
            while (callsInFlight.getAsBoolean() && System.nanoTime() - deadline < 0) {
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
