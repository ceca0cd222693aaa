package io.metastore.server.internal.member.startup;

import io.grpc.Channel;
import io.metastore.raft.RaftStartException;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.data.StartException.Kind;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.member.founding.Readmission;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.services.grpc.GrpcServer;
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
    private final Channel loopback;
    private final Replica replica;

    RunningMember(Closer closer, GrpcServer grpc, String inProcessName, Channel loopback, Replica replica) {
        this.closer = closer;
        this.grpc = grpc;
        this.inProcessName = inProcessName;
        this.loopback = loopback;
        this.replica = replica;
    }

    /** Returns when the member serves clients. Fails if it is closed while it waits for its peers. */
    public static RunningMember start(ServerConfig config, HostHooks host) throws StartException {
        DependencyCheck.run(config.storage().engine());
        if (!Readmission.isPossible(config)) {
            return startOnce(config, host);
        }
        // The host stops a removed member, so it must not hear of a removal that a second start overcomes.
        CompletableFuture<Void> removal = new CompletableFuture<>();
        boolean replaced = false;
        try {
            return startOnce(config, host.withOnRemoved(() -> removal.complete(null)));
        } catch (StartException failure) {
            try {
                replaced = (removal.isDone() || DataDirectory.isReset(config.dataDir()))
                        && !host.closing().isDone()
                        && Readmission.setAsideIfAddedAgain(config, host.peerSecrets());
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
            }
            if (!replaced) {
                throw failure;
            }
            return startOnce(config, host);
        } finally {
            if (!replaced) {
                var _ = removal.thenRun(host.onRemoved());
            }
        }
    }

    private static RunningMember startOnce(ServerConfig config, HostHooks host) throws StartException {
        Closer closer = new Closer();
        try {
            return new MemberStarter(config, host, closer).build();
        } catch (LinkageError conflict) {
            closer.close();
            throw DependencyCheck.explain(conflict);
        } catch (EngineException failure) {
            closer.close();
            throw new StartException(withReason(failure), failure);
        } catch (StartException | RuntimeException | Error failure) {
            closer.close();
            throw failure;
        } catch (IOException | RaftStartException | ExecutionException failure) {
            closer.close();
            throw new StartException(
                    isBindFailure(failure) ? Kind.ADDRESS_UNAVAILABLE : Kind.OTHER, withReason(failure), failure);
        } catch (InterruptedException interrupted) {
            closer.close();
            Thread.currentThread().interrupt();
            throw new StartException("interrupted while starting", interrupted);
        }
    }

    /** Netty's native transport has no exception type for it, so the listeners use gRPC's message. */
    private static boolean isBindFailure(Exception failure) {
        return String.valueOf(failure.getMessage()).startsWith("Failed to bind to address");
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

    public Channel loopback() {
        return loopback;
    }

    public Replica replica() {
        return replica;
    }

    public StoreAdmin admin() {
        return new StoreAdmin(replica);
    }

    @Override
    public void close() {
        closer.close();
    }
}
