package io.metastore.embedded;

import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.RemoteClient;
import io.metastore.embedded.internal.Clients;
import io.metastore.embedded.internal.calls.ClientMetrics;
import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.internal.calls.Errors;
import io.metastore.embedded.internal.member.Join;
import io.metastore.embedded.internal.member.LocalMember;
import io.metastore.embedded.internal.member.LocalRouter;
import io.metastore.embedded.internal.setup.Flags;
import io.metastore.embedded.internal.setup.TempDirectory;
import io.metastore.embedded.internal.tracing.TracingRouter;
import io.metastore.embedded.metrics.MetricsSink;
import io.metastore.internal.tls.PeerSecrets;
import io.metastore.raft.internal.workaround.SharedThreads;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.data.StartException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * An etcd v3 member inside this JVM. Thread-safe.
 *
 * <pre>{@code
 * try (MetaStore store = MetaStore.inMemory().start()) {
 *     store.client().put("greeting", "hello");
 * }
 * }</pre>
 *
 * <p>A member opens no port unless the builder sets one. It uses daemon threads, installs no shutdown hook and never exits the
 * JVM. After a fatal error, such as a failed disk write, it closes itself and fails {@link #whenTerminated}.
 */
public final class MetaStore implements AutoCloseable {
    /** Far below the age at which hosts delete temporary files: three days on macOS, and ten with systemd. */
    private static final Duration TOUCH_INTERVAL = Duration.ofHours(1);

    private final LocalMember member;
    private final ClientRuntime runtime = new ClientRuntime();
    private final MetaStoreClient client;
    private final @Nullable TempDirectory temporary;
    private final @Nullable ClientMetrics metrics;
    private final CompletableFuture<Void> terminated;
    private final CompletableFuture<MetaStore> ready;

    private MetaStore(
            LocalMember member, @Nullable TempDirectory temporary, boolean traces, @Nullable MetricsSink sink) {
        this.member = member;
        this.temporary = temporary;
        if (temporary != null) {
            runtime.repeat(TOUCH_INTERVAL, temporary::touch);
        }
        List<LocalMember> members = List.of(member);
        MetaStoreClient unobserved = Clients.inProcess(runtime, new LocalRouter(() -> members, null));
        this.metrics = sink == null ? null : new ClientMetrics(sink, runtime, unobserved::connectionState);
        LocalRouter router = new LocalRouter(() -> members, metrics);
        this.client = Clients.inProcess(runtime, traces ? TracingRouter.of(router) : router);
        this.terminated = member.server().whenTerminated().handle((done, failure) -> {
            release();
            if (failure != null) {
                Throwable cause = Errors.unwrap(failure);
                throw new CompletionException(cause instanceof StartException ? member.startupFailure(cause) : cause);
            }
            if (member.wasRemovedByOthers()) {
                throw new MemberRemovedException();
            }
            return null;
        });
        this.ready = member.whenReady().handle((done, failure) -> {
            if (failure == null) {
                return this;
            }
            release();
            throw member.startupFailure(failure);
        });
    }

    /** Configures a member that keeps its state on the heap and loses it on close. Its Raft log is a temporary directory. */
    public static Builder inMemory() {
        return new Builder("memory");
    }

    /** Configures a durable member that keeps its state on the heap, and its Raft log and snapshots in {@code dataDir}. */
    public static Builder inMemory(Path dataDir) {
        return new Builder("memory").dataDir(dataDir);
    }

    /** Configures a durable member that keeps its state in RocksDB. The application must depend on {@code org.rocksdb:rocksdbjni}. */
    public static Builder onDisk(Path dataDir) {
        return new Builder("rocksdb").dataDir(dataDir);
    }

    /**
     * Connects to a MetaStore or etcd cluster, and starts no member. For TLS files and passwords, see {@link #remote}.
     *
     * @param endpoints client URLs of one cluster, such as {@code http://10.0.0.1:2379}, or comma-separated lists of them
     * @throws IllegalArgumentException if an endpoint is malformed
     */
    public static RemoteClient connect(String... endpoints) {
        return remote(endpoints).connect();
    }

    /** Like {@link #connect(String...)}. */
    public static RemoteClient connect(Collection<URI> endpoints) {
        return remote(endpoints).connect();
    }

    /** Configures a client of a MetaStore or etcd cluster. The endpoints are as for {@link #connect(String...)}. */
    public static RemoteBuilder remote(String... endpoints) {
        return new RemoteBuilder(List.of(endpoints));
    }

    /** Like {@link #remote(String...)}. */
    public static RemoteBuilder remote(Collection<URI> endpoints) {
        return new RemoteBuilder(endpoints.stream().map(URI::toString).toList());
    }

    /** Returns the in-process client. It rejects requests until the member is ready. */
    public MetaStoreClient client() {
        return client;
    }

    /**
     * Returns the URLs on which the member listens for etcd clients, with the ports actually bound.
     *
     * @throws IllegalStateException if the member is not ready
     */
    public List<URI> clientEndpoints() {
        return readyServer().clientUrls();
    }

    /**
     * Returns the URLs on which the member listens for peers, with the ports actually bound.
     *
     * @throws IllegalStateException if the member is not ready
     */
    public List<URI> peerEndpoints() {
        return readyServer().peerUrls();
    }

    private MetaStoreServer readyServer() {
        if (member.channel().isEmpty()) {
            throw new IllegalStateException("the member is stopped or not ready yet");
        }
        return member.server();
    }

    /** Completes when the member has joined a quorum and serves requests. Fails with {@link StartupException}. */
    public CompletableFuture<MetaStore> whenReady() {
        return ready.copy();
    }

    /**
     * Completes when the member has stopped and released its resources: normally after {@link #close} or {@link #leave}, with
     * {@link MemberRemovedException} if the cluster has removed it, with {@link StartupException} if it could not start or
     * must not stay in its cluster, and with the cause of any other fatal error.
     */
    public CompletableFuture<Void> whenTerminated() {
        return terminated.copy();
    }

    /**
     * Removes this member from its cluster permanently, and closes it. Its data directory cannot be used again.
     *
     * @throws io.metastore.embedded.client.MetaStoreException if the cluster refuses, for example to lose its last member
     */
    public void leave() {
        leave(client);
    }

    /** Like {@link #leave()}, through a client that has the root role. */
    public void leave(MetaStoreClient root) {
        member.leave(root.admin());
        release();
        awaitThreads();
    }

    /** Transfers Raft leadership and stops the member. Watches fail; leases and locks that are still open expire. Idempotent. */
    @Override
    public void close() {
        runtime.drain();
        member.close();
        release();
        awaitThreads();
    }

    private void awaitThreads() {
        runtime.awaitTermination();
        SharedThreads.releaseIdle();
    }

    private void release() {
        runtime.close();
        if (metrics != null) {
            metrics.close();
        }
        if (temporary != null) {
            synchronized (this) {
                temporary.close();
            }
        }
    }

    /** The settings of a member. By default it forms a cluster of its own. Not thread-safe. */
    public static final class Builder {
        private static final Set<Flag> COMPACTION_FLAGS =
                Set.of(Flag.AUTO_COMPACTION_MODE, Flag.AUTO_COMPACTION_RETENTION);

        private final Map<Flag, String> flags = new EnumMap<>(Flag.class);
        private @Nullable MetaStoreClient joinThrough;
        private boolean clustered;
        private @Nullable Path backup;
        private @Nullable PeerSecrets peerSecrets;
        private @Nullable MetricsSink metrics;
        private @Nullable OpenTelemetryTracing tracing;

        private Builder(String engine) {
            flags.put(Flag.STORAGE_ENGINE, engine);
            flags.put(Flag.LISTEN_CLIENT_URLS, "");
            flags.put(Flag.LISTEN_PEER_URLS, "");
        }

        private Builder dataDir(Path directory) {
            flags.put(Flag.DATA_DIR, directory.toAbsolutePath().toString());
            return this;
        }

        /** Serves etcd clients, {@code /metrics} and {@code /health} at a URL such as {@code http://127.0.0.1:2379}. Port 0 selects a free port. */
        public Builder listen(URI clientUrl) {
            flags.put(Flag.LISTEN_CLIENT_URLS, clientUrl.toString());
            return this;
        }

        /** Like {@link #listen(URI)}. The start fails if the URL is malformed. */
        public Builder listen(String clientUrl) {
            flags.put(Flag.LISTEN_CLIENT_URLS, Objects.requireNonNull(clientUrl, "clientUrl"));
            return this;
        }

        /**
         * Makes this member part of a cluster, for its whole life. With data, it resumes. Without data, it joins the running
         * cluster, in place of its former self if that has lost its disk, or founds the cluster once all listed members confirm
         * that they have no data either. To grow a cluster, add a name and start that member.
         *
         * <p>The member listens on its own peer URL. If that URL has a DNS name, also set {@code --listen-peer-urls} to an IP address.
         * It needs {@link #peerSecret} or peer certificates, at any address.
         *
         * @param name this member's key in {@code peerUrls}
         * @param peerUrls the name and peer URL of every member; the same on all of them
         */
        public Builder cluster(String name, Map<String, URI> peerUrls) {
            URI own = peerUrls.get(name);
            if (own == null) {
                throw new IllegalArgumentException("member " + name + " is not one of " + peerUrls.keySet());
            }
            joinThrough = null;
            clustered = true;
            flags.put(Flag.NAME, name);
            flags.replace(Flag.LISTEN_PEER_URLS, "", own.toString());
            flags.put(Flag.INITIAL_ADVERTISE_PEER_URLS, own.toString());
            flags.put(
                    Flag.INITIAL_CLUSTER,
                    peerUrls.entrySet().stream()
                            .map(peer -> peer.getKey() + "=" + peer.getValue())
                            .collect(Collectors.joining(",")));
            return this;
        }

        /**
         * Joins a running MetaStore cluster through a client, for a member that does not know its peers' URLs or needs root's
         * permission; otherwise use {@link #cluster}. The member is ready once it has caught up and votes. Keep the call for later
         * starts. They complete an interrupted join, or restart the member even if {@code cluster} is unreachable.
         *
         * @param peerUrl the URL on which this member listens for peers, as in {@link #cluster}
         * @param cluster a client of the cluster, with the root role. It can be closed once the member is ready.
         */
        public Builder join(String name, URI peerUrl, MetaStoreClient cluster) {
            if (peerUrl.getPort() == 0) {
                throw new IllegalArgumentException("a joining member needs a fixed peer port: " + peerUrl);
            }
            cluster(name, Map.of(name, peerUrl));
            joinThrough = Objects.requireNonNull(cluster, "cluster");
            return this;
        }

        /**
         * Encrypts the connections between members, and admits only those that have this secret. The peer URLs stay {@code http}.
         *
         * @param secret at least 32 random characters, as from {@code openssl rand -hex 32}, and the same on all members. During a
         *     rotation it has the old and the new one, on a line each
         * @throws IllegalArgumentException if the secret is too short or has a space
         */
        public Builder peerSecret(String secret) {
            peerSecrets = PeerSecrets.parse(secret);
            return this;
        }

        /**
         * Makes a new cluster start with the content of a backup, instead of empty. This has no effect while this member or
         * another has data, so the call can stay in the code. To return to a backup, first stop all members and move their data
         * directories aside.
         *
         * <p>Make the call on every member. Only the one with the lowest name reads the file, and the others copy its data.
         * Revisions and fencing tokens continue above those of the old cluster.
         *
         * <p>If the continuous backup has a later revision than the file, the members wait. To start from the older file, change
         * {@code --backup-dir}.
         *
         * @param backup a file from {@code admin().snapshot} or {@code etcdctl snapshot save}
         */
        public Builder restoreFrom(Path backup) {
            this.backup = backup.toAbsolutePath();
            return this;
        }

        /**
         * Compacts history by age instead of near the quota. The history of this period must fit in the quota.
         *
         * @throws IllegalArgumentException if the retention is shorter than a second
         */
        public Builder retainHistory(Duration retention) {
            if (retention.toSeconds() < 1) {
                throw new IllegalArgumentException("the retention must be at least a second: " + retention);
            }
            return flags(
                    "--auto-compaction-mode=periodic", "--auto-compaction-retention=" + retention.toMillis() + "ms");
        }

        /** Never compacts, as etcd by default. A full store then rejects writes until {@code admin().reclaimSpace()}. */
        public Builder retainAllHistory() {
            return flags("--auto-compaction-mode=periodic", "--auto-compaction-retention=0");
        }

        /**
         * Sets the memory that the member may use: at least 32 MiB, and 256 MiB by default. The in-memory engine gets a quarter of
         * it for data and history. Near that limit the member compacts, unless a compaction mode or a retention is set.
         */
        public Builder memoryBudget(long bytes) {
            flags.put(Flag.MEMORY_BUDGET, Long.toString(bytes));
            return this;
        }

        /**
         * Sets how much this member is preferred as the leader; the default is 0. A leader hands over to a healthy voter with a
         * higher priority. Priority never blocks an election.
         */
        public Builder leaderPriority(int priority) {
            flags.put(Flag.LEADER_PRIORITY, Integer.toString(priority));
            return this;
        }

        /**
         * Publishes the member's metrics while it runs, tagged with {@code member} and {@code member_id}, and those of its client.
         *
         * @param sink for example {@code MicrometerMetrics.of(registry)}
         */
        public Builder metrics(MetricsSink sink) {
            metrics = Objects.requireNonNull(sink, "sink");
            return this;
        }

        /**
         * Records a span for each call with the application's OpenTelemetry, which samples and exports them. The
         * {@code --distributed-tracing} flags then have no effect.
         *
         * @param tracing for example {@code OpenTelemetryTracing.of(openTelemetry)}
         */
        public Builder tracing(OpenTelemetryTracing tracing) {
            this.tracing = Objects.requireNonNull(tracing, "tracing");
            return this;
        }

        /**
         * Sets server flags as on the command line, such as {@code --auto-compaction-retention=1h}.
         *
         * @throws IllegalArgumentException if a flag is unknown or its value is malformed
         */
        public Builder flags(String... arguments) {
            flags.putAll(Flags.parse(arguments));
            return this;
        }

        /**
         * Starts the member and waits until it is ready. A member of a larger cluster waits, without a timeout, until it is a
         * voter in a quorum.
         *
         * @throws IllegalArgumentException if the settings are invalid
         * @throws StartupException if the member cannot start, or the thread is interrupted
         */
        public MetaStore start() {
            MetaStore store = startAsync();
            try {
                return store.ready.get();
            } catch (ExecutionException failed) {
                store.close();
                throw store.member.startupFailure(failed);
            } catch (InterruptedException interrupted) {
                store.close();
                Thread.currentThread().interrupt();
                throw new StartupException(
                        StartupException.Reason.CANCELLED, "interrupted while starting", interrupted);
            }
        }

        /**
         * Starts the member in the background; see {@link MetaStore#whenReady}. Closing the result cancels the start. With
         * {@link #join}, it first blocks until the cluster has added the member, or throws {@link StartupException}.
         *
         * @throws IllegalArgumentException if the settings are invalid
         */
        public MetaStore startAsync() {
            Map<Flag, String> all = new EnumMap<>(flags);
            if (Collections.disjoint(all.keySet(), COMPACTION_FLAGS)) {
                all.put(Flag.AUTO_COMPACTION_MODE, "quota");
            }
            if (backup != null && joinThrough != null) {
                throw new IllegalArgumentException("a member that joins a running cluster cannot start from a backup");
            }
            if (canHeal(all)) {
                all.putIfAbsent(Flag.INITIAL_CLUSTER_STATE, "auto");
            }
            if ("auto".equals(all.get(Flag.INITIAL_CLUSTER_STATE)) && !hasSecretOrCa(all)) {
                throw new IllegalArgumentException(
                        "a member of a cluster needs a peer secret or peer certificates, or any"
                                + " host could join and read all keys. Add .peerSecret(secret), or with Spring Boot metastore.peer-secret,"
                                + " with the same output of openssl rand -hex 32 on every member");
            }
            String clientUrls = all.getOrDefault(Flag.LISTEN_CLIENT_URLS, "");
            if (!clientUrls.isEmpty()) {
                all.putIfAbsent(Flag.ADVERTISE_CLIENT_URLS, clientUrls);
            }
            boolean traces =
                    tracing != null || Flags.isTrue(all.getOrDefault(Flag.ENABLE_DISTRIBUTED_TRACING, "false"));
            if (!all.getOrDefault(Flag.DATA_DIR, "").isEmpty()) {
                if (Flags.isTrue(all.getOrDefault(Flag.UNSAFE_NO_FSYNC, "false"))) {
                    LoggerFactory.getLogger(MetaStore.class)
                            .warn(
                                    "UNSAFE: fsync is off, a power cut will lose acknowledged writes and may elect two leaders");
                }
                return new MetaStore(startObserved(launch(all, false)), null, traces, metrics);
            }
            TempDirectory temporary = TempDirectory.create();
            all.put(Flag.DATA_DIR, temporary.path().toString());
            all.putIfAbsent(Flag.UNSAFE_NO_FSYNC, "true"); // no later start reads this directory
            try {
                return new MetaStore(startObserved(launch(all, true)), temporary, traces, metrics);
            } catch (RuntimeException invalid) {
                temporary.close();
                throw invalid;
            }
        }

        /** The server checks the details. This check names the library's settings, and precedes a join. */
        private boolean hasSecretOrCa(Map<Flag, String> all) {
            return peerSecrets != null
                    || !all.getOrDefault(Flag.PEER_SECRET_FILE, "").isEmpty()
                    || !all.getOrDefault(Flag.PEER_TRUSTED_CA_FILE, "").isEmpty();
        }

        /** Peers must be able to find the member again, and no other tool may manage the membership. */
        private boolean canHeal(Map<Flag, String> all) {
            return clustered
                    && !all.getOrDefault(Flag.INITIAL_ADVERTISE_PEER_URLS, "").endsWith(":0")
                    && Flags.isTrue(all.getOrDefault(Flag.MEMBERSHIP_CHECKS, "true"));
        }

        private LocalMember startObserved(LocalMember member) {
            if (backup != null) {
                member.control().setBackup(backup);
            }
            if (peerSecrets != null) {
                member.control().setPeerSecrets(peerSecrets);
            }
            if (tracing != null) {
                member.control().setTracing(tracing.forServer());
            }
            return member.start(metrics);
        }

        private LocalMember launch(Map<Flag, String> all, boolean isTemporary) {
            if (joinThrough != null) {
                return Join.start(joinThrough, all, Set.of(), isTemporary);
            }
            String advertised = all.get(Flag.INITIAL_ADVERTISE_PEER_URLS);
            if (advertised == null) {
                return new LocalMember(all, Set.of());
            }
            List<String> urls =
                    Stream.of(advertised.split(",")).map(String::strip).sorted().toList();
            return new LocalMember(
                    all, Set.of(), member -> member.control().admin().updatePeerUrlsIfAlone(urls), () -> {});
        }
    }
}
