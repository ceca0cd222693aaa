package io.metastore.embedded.internal.member;

import io.grpc.Channel;
import io.metastore.embedded.StartupException;
import io.metastore.embedded.client.Admin;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.internal.calls.CallerThread;
import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.internal.calls.Errors;
import io.metastore.embedded.internal.calls.Futures;
import io.metastore.embedded.metrics.MetricsSink;
import io.metastore.internal.remote.Connectivity;
import io.metastore.server.MemberControl;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.data.StartException;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One run of a member, from its start until it stops, with its in-process channel. */
public final class LocalMember implements AutoCloseable {
    private static final long DEFAULT_MEMORY_BUDGET = 256L << 20;
    private static final long LEAVE_SECONDS = 30;
    private static final Duration POLL_PAUSE = Duration.ofMillis(20);

    static {
        // Build tools can put this library on the module path, and an optional one such as RocksDB on the class path.
        LocalMember.class
                .getModule()
                .addReads(ClassLoader.getSystemClassLoader().getUnnamedModule());
    }

    private final MetaStoreServer server;
    private final MemberControl control;
    private final CompletableFuture<Void> launched = new CompletableFuture<>();
    private final CompletableFuture<Channel> ready;
    private final CompletableFuture<Void> terminated;
    /** Completes after the start's last action, and before any application code that waits for the start. */
    private final CompletableFuture<Void> settled = new CompletableFuture<>();

    private volatile boolean leaving;
    private volatile boolean closed;

    /**
     * Configures the member. The caller must {@link #start} it.
     *
     * @param blockedPeers peer URLs that the member must not connect to
     * @throws IllegalArgumentException if a flag is invalid
     */
    public LocalMember(Map<Flag, String> flags, Set<URI> blockedPeers) {
        this(flags, blockedPeers, member -> {}, () -> {});
    }

    /** Runs one of the two actions after the start, before {@link #whenReady} completes. They may block. */
    public LocalMember(
            Map<Flag, String> flags, Set<URI> blockedPeers, Consumer<LocalMember> onStarted, Runnable onFailure) {
        ClassPreloader.startOnce(
                !flags.getOrDefault(Flag.LISTEN_CLIENT_URLS, "").isEmpty());
        server = configure(flags);
        control = new MemberControl(server);
        control.blockPeers(blockedPeers);
        terminated = server.whenTerminated();
        ready = launched.thenCompose(now -> server.startAsync())
                .thenApply(started -> {
                    awaitPromotion();
                    onStarted.accept(this);
                    return control.directChannel();
                })
                .whenComplete((channel, failure) -> {
                    try {
                        if (failure != null) {
                            server.close();
                            onFailure.run();
                        }
                    } finally {
                        settled.complete(null);
                    }
                })
                .exceptionally(failure -> {
                    throw startupFailure(failure);
                });
    }

    /** Converts the server's exception, whose class is relocated. */
    public StartupException startupFailure(Throwable failure) {
        Throwable cause = Errors.unwrap(failure);
        if (cause instanceof StartupException known) {
            return known;
        }
        StartupException.Reason reason =
                cause instanceof StartException start && start.kind() != StartException.Kind.OTHER
                        ? reasonOf(start)
                        : otherReason();
        return new StartupException(reason, String.valueOf(cause.getMessage()), cause);
    }

    static StartupException.Reason reasonOf(StartException failure) {
        return StartupException.Reason.valueOf(failure.kind().name());
    }

    private StartupException.Reason otherReason() {
        if (server.isRemoved()) {
            return StartupException.Reason.REMOVED;
        }
        return closed ? StartupException.Reason.CANCELLED : StartupException.Reason.OTHER;
    }

    /** A learner rejects most requests, so one that will become a voter is not ready before that. */
    private void awaitPromotion() {
        while (control.promotesItself() && !control.isVoter()) {
            if (isTerminated()) {
                terminated.join(); // throws a fatal error
                throw new StartupException(otherReason(), "the member stopped before its promotion", null);
            }
            Futures.sleep(POLL_PAUSE);
        }
    }

    /** Starts the member in the background, and returns it. */
    public LocalMember start(@Nullable MetricsSink metrics) {
        if (metrics != null) {
            MemberMetrics.export(control, metrics);
        }
        launched.complete(null);
        CallerThread.clean();
        return this;
    }

    static MetaStoreServer configure(Map<Flag, String> flags) {
        MetaStoreServer.Builder builder =
                MetaStoreServer.builder().option(Flag.MEMORY_BUDGET, Long.toString(DEFAULT_MEMORY_BUDGET));
        flags.forEach(builder::option);
        return builder.build();
    }

    /** Removes the member from its cluster and stops it. */
    public void leave(Admin admin) {
        leaving = true;
        try {
            admin.remove(control.memberId());
        } catch (RejectedException refused) {
            leaving = false;
            throw refused;
        }
        // It stops itself once the remaining members no longer need its vote.
        if (Futures.awaitQuietly(terminated, Duration.ofSeconds(LEAVE_SECONDS))) {
            Futures.await(terminated);
        }
        close();
    }

    /** Whether the cluster has removed the member, other than through {@link #leave}. */
    public boolean wasRemovedByOthers() {
        return server.isRemoved() && !leaving;
    }

    public MetaStoreServer server() {
        return server;
    }

    public MemberControl control() {
        return control;
    }

    public CompletableFuture<Void> whenReady() {
        return ready.thenAccept(channel -> {});
    }

    public boolean isTerminated() {
        return terminated.isDone();
    }

    /** Returns the channel while the member serves clients. */
    public Optional<Channel> channel() {
        return ready.isDone() && !ready.isCompletedExceptionally() && !isTerminated()
                ? Optional.of(ready.join())
                : Optional.empty();
    }

    /** Returns what a remote client's probe of this member would find. */
    public Connectivity connectivity() {
        if (!ready.isDone()) {
            return Connectivity.CONNECTING;
        }
        if (channel().isEmpty()) {
            return Connectivity.DISCONNECTED;
        }
        try {
            return control.leaderId() == 0 ? Connectivity.DEGRADED : Connectivity.CONNECTED;
        } catch (IllegalStateException stoppedMeanwhile) {
            return Connectivity.DISCONNECTED;
        }
    }

    /** Waits until a canceled join is undone, because the caller may close the client that undoes it next. */
    @Override
    public void close() {
        closed = true;
        // A callback of whenTerminated can run on the starting thread, which must not wait for itself.
        boolean isRunning = !server.whenTerminated().isDone();
        server.close();
        if (isRunning) {
            Futures.awaitQuietly(settled, ClientRuntime.DEFAULT_TIMEOUT);
        }
    }
}
