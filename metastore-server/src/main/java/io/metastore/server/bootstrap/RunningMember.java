package io.metastore.server.bootstrap;

import io.metastore.raft.FatalHandler;
import io.metastore.raft.RaftStartException;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.grpc.GrpcServer;
import io.metastore.storage.engine.EngineException;
import java.io.IOException;
import java.net.SocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** A member that serves clients. {@link MemberStarter} starts it. */
public final class RunningMember implements AutoCloseable {
    private final Closer closer;
    private final GrpcServer grpc;
    private final String inProcessName;

    RunningMember(Closer closer, GrpcServer grpc, String inProcessName) {
        this.closer = closer;
        this.grpc = grpc;
        this.inProcessName = inProcessName;
    }

    /** Returns when the member serves clients. Fails if {@code closing} completes while it waits for its peers. */
    public static RunningMember start(
            ServerConfig config, FatalHandler fatal, Runnable onRemoved, CompletableFuture<Void> closing)
            throws StartException {
        Closer closer = new Closer();
        try {
            return new MemberStarter(config, fatal, onRemoved, closing, closer).build();
        } catch (EngineException failure) {
            closer.close();
            throw new StartException(withReason(failure), failure);
        } catch (StartException | RuntimeException | Error failure) {
            closer.close();
            throw failure;
        } catch (IOException | RaftStartException | ExecutionException failure) {
            closer.close();
            throw new StartException(withReason(failure), failure);
        } catch (InterruptedException interrupted) {
            closer.close();
            Thread.currentThread().interrupt();
            throw new StartException("interrupted while starting", interrupted);
        }
    }

    /** Appends the cause. For a bind error, only the cause says whether the address is in use or not local. */
    private static String withReason(Exception failure) {
        String message = String.valueOf(failure.getMessage());
        String reason = failure.getCause() == null ? null : failure.getCause().getMessage();
        return reason == null || message.contains(reason) ? message : message + ": " + reason;
    }

    public List<SocketAddress> addresses() {
        return grpc.addresses();
    }

    public String inProcessName() {
        return inProcessName;
    }

    @Override
    public void close() {
        closer.close();
    }
}
