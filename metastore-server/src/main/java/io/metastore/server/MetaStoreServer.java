package io.metastore.server;

import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.ManagedChannel;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.metastore.internal.tls.PeerSecrets;
import io.metastore.raft.FatalHandler;
import io.metastore.server.config.ConfigException;
import io.metastore.server.config.Flag;
import io.metastore.server.config.InitialCluster;
import io.metastore.server.config.Options;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.member.startup.BoundPorts;
import io.metastore.server.internal.member.startup.HostHooks;
import io.metastore.server.internal.member.startup.InjectedFaults;
import io.metastore.server.internal.member.startup.RunningMember;
import io.micrometer.core.instrument.MeterRegistry;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One cluster member, run as a process or embedded in another program. Thread-safe.
 *
 * <p>Applications should start with {@code io.metastore.embedded.MetaStore} in the metastore-embedded artifact, which has a
 * typed client and relocated dependencies. Use this class for raw gRPC stubs.
 *
 * <p>A server starts once. It runs until it is closed, is removed from its cluster, or has a fatal error such as corrupt data
 * or a failed disk write. After a fatal error it rejects all calls at once, gives up leadership, closes itself, fails
 * {@link #whenTerminated} and then calls the {@linkplain Builder#onFatal handler}.
 *
 * <p>It never exits the JVM and installs no shutdown hook. Its only static state is the list of data directories in use.
 * Closing releases all its threads, ports and native handles; a few idle daemon threads of shared libraries remain.
 */
public final class MetaStoreServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MetaStoreServer.class);
    private static final long HANDLER_WAIT_SECONDS = 2;

    private final ServerConfig config;
    private final FatalHandler onFatal;
    private volatile @Nullable MeterRegistry meters;
    private volatile @Nullable Object openTelemetry;
    private volatile @Nullable Path backup;
    private volatile @Nullable PeerSecrets peerSecrets;
    private final InjectedFaults faults = new InjectedFaults();
    private final CompletableFuture<Void> terminated = new CompletableFuture<>();
    private final AtomicBoolean removed = new AtomicBoolean();
    /** Completes when the member must stop, possibly during start-up; exceptionally after a fatal error. */
    private final CompletableFuture<Void> closing = new CompletableFuture<>();
    /** The first fatal error. */
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

    private volatile @Nullable RunningMember member;
    /** Closes a failed member and then runs the handler. */
    private volatile @Nullable Thread failureThread;

    private MetaStoreServer(ServerConfig config, FatalHandler onFatal, @Nullable MeterRegistry meters) {
        this.config = config;
        this.onFatal = onFatal;
        this.meters = meters;
    }

    /**
     * Creates a server that is not started yet.
     *
     * @param onFatal see {@link Builder#onFatal}
     */
    public static MetaStoreServer of(ServerConfig config, FatalHandler onFatal) {
        return new MetaStoreServer(config, onFatal, null);
    }

    public static Builder builder() {
        return new Builder();
    }

    /**
     * Starts the member and returns when it serves clients. In a cluster it waits for a quorum, or until {@link #close}.
     *
     * @throws StartException if the member cannot start; the message names the cause, and nothing is left open
     */
    public MetaStoreServer start() throws StartException {
        try {
            start(this::failed);
            return this;
        } catch (StartException aborted) {
            // To the phases of a start, a fatal error on another thread looks like a close.
            Throwable cause = failure.get();
            if (cause == null || aborted.kind() != StartException.Kind.OTHER || aborted.getCause() != null) {
                throw aborted;
            }
            throw new StartException("the member failed while starting: " + cause, cause);
        }
    }

    /**
     * Starts the member on a background thread. The result completes when the member serves clients. If the start fails, the
     * result and {@link #whenTerminated} fail with the cause. To cancel the start, call {@link #close}.
     */
    public CompletableFuture<MetaStoreServer> startAsync() {
        CompletableFuture<MetaStoreServer> ready = new CompletableFuture<>();
        startThread("start", () -> {
            try {
                ready.complete(start());
            } catch (StartException | RuntimeException | Error cause) {
                if (member == null && !closing.isDone()) {
                    terminated.completeExceptionally(cause);
                }
                ready.completeExceptionally(cause);
            }
        });
        return ready;
    }

    /** Starts with another reaction to fatal errors, which runs on the failing thread. {@link Main} halts the JVM there. */
    synchronized void start(FatalHandler reaction) throws StartException {
        if (member != null || terminated.isDone()) {
            throw new IllegalStateException("a server can be started only once");
        }
        if (closing.isDone()) {
            throw new StartException("the server was closed before it started");
        }
        member = RunningMember.start(
                config,
                new HostHooks(reaction, this::removed, closing, faults, meters, openTelemetry, backup, peerSecrets));
    }

    /** Handles a fatal error. The caller may hold locks that the shutdown needs, so the shutdown gets its own thread. */
    void failed(String description, Throwable cause) {
        if (!failure.compareAndSet(null, cause)) {
            LOG.warn("another error after the member failed: {}", description, cause);
            return;
        }
        // From here on the listeners reject all input, even if an orderly shutdown has already begun.
        closing.obtrudeException(cause);
        LOG.error("member failed: {}", description, cause);
        startThread("stop-failed", () -> {
            failureThread = Thread.currentThread();
            try {
                closeMember();
            } finally {
                terminated.completeExceptionally(cause);
                onFatal.fatal(description, cause);
            }
        });
    }

    private void startThread(String role, Runnable task) {
        Thread thread = new Thread(task, "metastore-" + config.name() + "-" + role);
        thread.setDaemon(true);
        thread.start();
    }

    /** Stops a member that the cluster has removed. The delay lets the MemberRemove response reach its client. */
    private void removed() {
        if (!removed.compareAndSet(false, true)) {
            return;
        }
        LOG.warn("server error error=\"the member has been permanently removed from the cluster\"");
        LOG.warn(
                "this member cannot start on its data again; add it again and start it with --initial-cluster-state=existing, or move the directory aside, and keep it until the remaining"
                        + " members have passed etcdctl endpoint health --cluster dir={}",
                config.dataDir());
        startThread("stop-removed", () -> {
            try {
                TimeUnit.SECONDS.sleep(1);
            } catch (InterruptedException interruption) {
                Thread.currentThread().interrupt();
            }
            close();
        });
    }

    /**
     * Returns the client endpoints: {@code host:port} with the port actually bound, or {@code unix://} followed by an absolute
     * path.
     */
    public List<String> clientEndpoints() {
        List<String> endpoints = new ArrayList<>();
        for (SocketAddress address : running().addresses()) {
            if (address instanceof UnixDomainSocketAddress file) {
                endpoints.add("unix://" + file.getPath().toAbsolutePath());
            } else if (address instanceof InetSocketAddress inet) {
                endpoints.add(endpoint(inet.getAddress().getHostAddress(), inet.getPort()));
            }
        }
        return endpoints;
    }

    /** Returns the URLs on which the member listens for gRPC clients, with their schemes and the ports actually bound. */
    public List<URI> clientUrls() {
        return BoundPorts.urls(config.clients().listeners(), running().addresses());
    }

    /** Returns the URLs on which the member listens for peers, with their schemes and the ports actually bound. */
    public List<URI> peerUrls() {
        return BoundPorts.urls(
                config.peers().listeners(), running().replica().peers().listenAddresses());
    }

    /** Joins host and port, with brackets around an IPv6 address. */
    private static String endpoint(String host, int port) {
        boolean isBare = host.indexOf(':') >= 0 && !host.startsWith("[");
        return (isBare ? "[" + host + "]" : host) + ":" + port;
    }

    /** Creates an in-process gRPC channel to this member. The caller must shut it down. */
    public ManagedChannel channel() {
        // No direct executor: callbacks run on gRPC's pool, so they can block on calls to this member.
        return InProcessChannelBuilder.forName(running().inProcessName()).build();
    }

    /** Completes when the member has stopped and released its resources; exceptionally after a fatal error. */
    public CompletableFuture<Void> whenTerminated() {
        return terminated.copy();
    }

    /** Returns whether the cluster has removed this member, which then closes itself. */
    public boolean isRemoved() {
        return removed.get();
    }

    void awaitTermination() {
        try {
            terminated.get();
        } catch (ExecutionException failed) {
            LOG.debug("stopped after a fatal error", failed);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    ServerConfig config() {
        return config;
    }

    void setMeterRegistry(MeterRegistry registry) {
        meters = registry;
    }

    void setTracing(OpenTelemetryTracing tracing) {
        openTelemetry = tracing.openTelemetry();
    }

    void setPeerSecrets(PeerSecrets secrets) {
        peerSecrets = secrets;
    }

    void setBackup(Path file) {
        if (config.initialCluster().peerUrlsByName().size() > 1
                && !config.initialCluster().automatic()) {
            throw new IllegalArgumentException(
                    "several members can start from a backup only with --initial-cluster-state=auto");
        }
        backup = file;
    }

    InjectedFaults faults() {
        return faults;
    }

    void kill() {
        faults.markKilled();
        closing.completeExceptionally(new IllegalStateException("the member was killed"));
        close();
    }

    RunningMember running() {
        RunningMember started = member;
        if (started == null) {
            synchronized (this) { // waits for a start in progress
                started = member;
            }
        }
        if (started == null) {
            throw new IllegalStateException("the server is not running");
        }
        return started;
    }

    /** Transfers leadership, stops the member and releases its resources. Idempotent, and safe in the fatal error handler. */
    @Override
    public void close() {
        closing.complete(null);
        synchronized (this) {
            closeMember();
            member = null;
        }
        Throwable cause = failure.get();
        if (cause == null) {
            terminated.complete(null);
        } else {
            terminated.completeExceptionally(cause);
            awaitHandler();
        }
    }

    /** The wait is bounded because the handler may be waiting for this thread, as System.exit does for a shutdown hook. */
    private void awaitHandler() {
        Thread thread = failureThread;
        if (thread != null && !thread.equals(Thread.currentThread())) {
            Uninterruptibles.joinUninterruptibly(thread, HANDLER_WAIT_SECONDS, TimeUnit.SECONDS);
        }
    }

    private synchronized void closeMember() {
        RunningMember started = member;
        if (started != null) {
            started.close();
        }
    }

    /** Configures an embedded member. By default it is a single-member cluster on free loopback ports. */
    public static final class Builder {
        private final Map<Flag, String> options = new EnumMap<>(Flag.class);
        private FatalHandler onFatal = (description, cause) -> {};
        private @Nullable MeterRegistry meters;
        private @Nullable OpenTelemetryTracing tracing;

        private Builder() {
            // Free ports: an embedded member must not collide with a server on the same machine.
            clientAddress("127.0.0.1", 0);
            options.put(Flag.LISTEN_PEER_URLS, "http://127.0.0.1:0");
        }

        public Builder name(String name) {
            return option(Flag.NAME, name);
        }

        public Builder dataDir(Path directory) {
            return option(Flag.DATA_DIR, directory.toString());
        }

        /** Sets the address to listen on and advertise to clients. Port 0 selects a free port. */
        public Builder clientAddress(String host, int port) {
            String url = "http://" + endpoint(host, port);
            return option(Flag.LISTEN_CLIENT_URLS, url).option(Flag.ADVERTISE_CLIENT_URLS, url);
        }

        public Builder engine(ServerConfig.StorageEngine engine) {
            return option(Flag.STORAGE_ENGINE, engine == ServerConfig.StorageEngine.MEMORY ? "memory" : "rocksdb");
        }

        /** Sets any server option, with the value that its command-line flag takes. Empty listen URLs open no port. */
        public Builder option(Flag flag, String value) {
            options.put(flag, value);
            return this;
        }

        /**
         * Sets the handler for a fatal error. It is called at most once, on a thread of its own, after the member has closed
         * itself. It may block, call {@link MetaStoreServer#close}, or start a new server on the same data directory.
         */
        public Builder onFatal(FatalHandler handler) {
            this.onFatal = handler;
            return this;
        }

        /**
         * Also publishes the member's metrics in the application's registry while it runs, tagged with {@code member} and
         * {@code member_id}.
         */
        public Builder meterRegistry(MeterRegistry registry) {
            this.meters = registry;
            return this;
        }

        /**
         * Records a span for each call with the application's OpenTelemetry, which samples and exports them. The
         * {@code --distributed-tracing} flags then have no effect.
         */
        public Builder tracing(OpenTelemetryTracing tracing) {
            this.tracing = tracing;
            return this;
        }

        /**
         * Validates the options and creates a server that is not started yet.
         *
         * @throws IllegalArgumentException listing every invalid option
         */
        public MetaStoreServer build() {
            if (!options.containsKey(Flag.INITIAL_CLUSTER) && !options.containsKey(Flag.DISCOVERY_SRV)) {
                // IDs derive from peer URLs and the token. A unique token keeps single-member clusters apart.
                options.putIfAbsent(Flag.INITIAL_CLUSTER_TOKEN, InitialCluster.uniqueToken());
            }
            try {
                Options set = Options.of(options);
                MetaStoreServer server = new MetaStoreServer(ServerConfig.from(set), onFatal, meters);
                if (tracing != null) {
                    server.setTracing(tracing);
                }
                set.warnings().forEach(LOG::warn);
                return server;
            } catch (ConfigException wrong) {
                throw new IllegalArgumentException(wrong.getMessage(), wrong);
            }
        }
    }
}
