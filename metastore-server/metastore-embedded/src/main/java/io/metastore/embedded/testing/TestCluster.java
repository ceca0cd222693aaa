package io.metastore.embedded.testing;

import static java.util.Objects.requireNonNull;

import io.metastore.embedded.StartupException;
import io.metastore.embedded.client.Admin;
import io.metastore.embedded.client.ClusterMember;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.internal.Clients;
import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.internal.member.Join;
import io.metastore.embedded.internal.member.LocalMember;
import io.metastore.embedded.internal.member.LocalRouter;
import io.metastore.embedded.internal.setup.Flags;
import io.metastore.embedded.internal.setup.TempDirectory;
import io.metastore.embedded.internal.setup.TestAuthority;
import io.metastore.raft.internal.workaround.SharedThreads;
import io.metastore.server.MemberControl;
import io.metastore.server.config.Flag;
import io.metastore.server.config.value.CertificateFiles;
import io.metastore.server.config.value.SelfSigned;
import io.metastore.server.internal.member.startup.StoreAdmin;
import io.metastore.server.internal.net.transport.ReservedPort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A cluster in this JVM, on free loopback ports and in a temporary directory, with fsync off. Thread-safe. It needs no test
 * framework; {@link MetaStoreTest} manages one for JUnit.
 *
 * <pre>{@code
 * try (TestCluster cluster = TestCluster.start(3)) {
 *     cluster.leader().kill();
 *     cluster.leader().client().put("key", "value");
 * }
 * }</pre>
 *
 * <p>Methods that wait for the cluster throw {@link IllegalStateException} after a minute.
 */
public final class TestCluster implements AutoCloseable {
    /** The administrator of a cluster with {@linkplain Builder#auth authentication}. */
    public static final String ROOT_USER = "root";

    /** The password of {@link #ROOT_USER}. */
    public static final String ROOT_PASSWORD = "root-password";

    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final long POLL_MILLIS = 10;
    /** A wipe compacts a larger store, so that the history of earlier tests does not use up the quota. */
    private static final long MAX_KEPT_BYTES = 1 << 20;

    /** The clusters that live until the JVM exits. Guarded by itself. */
    private static final Map<Settings, TestCluster> SHARED = new HashMap<>();

    private record Settings(int members, boolean tls, boolean mutualTls, boolean auth, Map<Flag, String> flags) {}

    private final TempDirectory directory = TempDirectory.create();
    private final ClientRuntime runtime = new ClientRuntime();
    private final List<ReservedPort> ports = new ArrayList<>();
    private final List<TestMember> members = new CopyOnWriteArrayList<>();
    private final Map<Flag, String> flags;
    private final boolean tls;
    private final @Nullable TestAuthority clientCa;
    private final boolean auth;
    private final MetaStoreClient client;
    private int lastPartition;
    private int nextMember;
    private boolean closed;
    private volatile boolean shared;

    private TestCluster(Builder builder) {
        flags = new EnumMap<>(builder.flags);
        tls = builder.tls || builder.mutualTls;
        clientCa = builder.mutualTls ? new TestAuthority(directory.path()) : null;
        if (clientCa != null) {
            flags.put(Flag.CLIENT_CERT_AUTH, "true");
            flags.put(Flag.TRUSTED_CA_FILE, clientCa.certificate().toString());
        }
        if ("auto".equals(flags.get(Flag.INITIAL_CLUSTER_STATE))) {
            flags.computeIfAbsent(Flag.PEER_SECRET_FILE, _ -> newPeerSecret().toString());
        }
        auth = builder.auth;
        client = newClient(new LocalRouter(this::runningMajority, null));
    }

    private Path newPeerSecret() {
        try {
            Path file = Files.createTempFile(directory.path(), "peer", ".secret"); // only its owner can read it
            return Files.writeString(file, UUID.randomUUID().toString());
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Starts a cluster of in-memory members and waits until all are ready. */
    public static TestCluster start(int members) {
        return builder().members(members).start();
    }

    /** Returns the {@linkplain Builder#shared shared} cluster with the default settings: one in-memory member. */
    public static TestCluster shared() {
        return builder().shared();
    }

    public static Builder builder() {
        return new Builder();
    }

    public List<TestMember> members() {
        return List.copyOf(members);
    }

    /** Returns the URLs for etcd clients, including those of stopped members. */
    public List<URI> clientEndpoints() {
        return members.stream().map(TestMember::clientEndpoint).toList();
    }

    /** Returns the {@linkplain #clientEndpoints client URLs} separated by commas, for a configuration property. */
    public String connectString() {
        return clientEndpoints().stream().map(URI::toString).collect(Collectors.joining(","));
    }

    public List<URI> peerEndpoints() {
        return members.stream().map(TestMember::peerEndpoint).toList();
    }

    /** Returns an in-process client that fails over to a member of the majority. With authentication it logs in as root. */
    public MetaStoreClient client() {
        return client;
    }

    /**
     * Returns the PEM certificate that TLS clients must trust. It is valid for {@code localhost} and {@code 127.0.0.1}.
     *
     * @throws IllegalStateException if TLS is off
     */
    public Path certificate() {
        if (!tls) {
            throw new IllegalStateException("the cluster was started without TLS");
        }
        return Path.of(requireNonNull(flags.get(Flag.CERT_FILE)));
    }

    /**
     * Issues a client certificate. With authentication, a client that has no password acts as this user.
     *
     * @throws IllegalStateException if {@linkplain Builder#mutualTls mutual TLS} is off
     */
    public ClientCertificate clientCertificate(String user) {
        if (clientCa == null) {
            throw new IllegalStateException("the cluster was started without mutual TLS");
        }
        TestAuthority.Issued issued = clientCa.issue(user);
        return new ClientCertificate(issued.certificate(), issued.key());
    }

    /**
     * Adds a user who may read and write the keys with these prefixes, through a role of the same name.
     *
     * @throws IllegalArgumentException if the user exists, or the name or a prefix is empty
     */
    public void addUser(String name, String password, String... prefixes) {
        if (name.isEmpty() || List.of(prefixes).contains("")) {
            throw new IllegalArgumentException("the user name and the prefixes must not be empty");
        }
        if (!admin().addUser(name, password, List.of(prefixes))) {
            throw new IllegalArgumentException("the user " + name + " exists");
        }
        catchUp();
    }

    /**
     * Changes a user's password, which invalidates its tokens.
     *
     * @throws IllegalArgumentException if the user does not exist, or is root, as whom the cluster's own clients log in
     */
    public void changePassword(String name, String password) {
        if (name.equals(ROOT_USER) || !admin().changePassword(name, password)) {
            throw new IllegalArgumentException("expected an added user, found " + name);
        }
        catchUp();
    }

    /**
     * Waits until all running members of the majority follow the same Raft leader, and returns it.
     *
     * @throws IllegalStateException if too many members are stopped or partitioned to elect one
     */
    public TestMember leader() {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        do {
            List<TestMember> majority = majority();
            if (majority.isEmpty()) {
                throw new IllegalStateException("no quorum: too many members are stopped or partitioned");
            }
            Set<Long> leaders = majority.stream()
                    .map(member -> member.control().map(MemberControl::leaderId).orElse(0L))
                    .collect(Collectors.toSet());
            for (TestMember member : majority) {
                if (member.control()
                        .filter(control -> leaders.equals(Set.of(control.memberId())))
                        .isPresent()) {
                    return member;
                }
            }
            try {
                Thread.sleep(POLL_MILLIS);
            } catch (InterruptedException interrupted) {
                throw interruptedError(interrupted);
            }
        } while (System.nanoTime() - deadline < 0);
        throw new IllegalStateException("no leader was elected within " + TIMEOUT.toSeconds() + " s");
    }

    /** Waits for a leader and returns the other running members of the majority. */
    public List<TestMember> followers() {
        TestMember leader = leader();
        return majority().stream().filter(member -> !member.equals(leader)).toList();
    }

    /**
     * Adds a member on the leader's side of any partition, and waits until it votes.
     *
     * @throws StartupException if the cluster refuses the member, or it cannot start
     */
    public synchronized TestMember addMember() {
        TestMember leader = leader();
        TestMember added = newMember();
        added.moveTo(leader.partition());
        join(added, leader);
        members.add(added);
        applyPartitions();
        catchUp();
        return added;
    }

    private void join(TestMember member, TestMember through) {
        LocalMember run = Join.start(through.client(), flagsOf(member), unreachableFrom(member), true)
                .start(null);
        try {
            awaitStart(run.whenReady());
        } catch (RuntimeException failure) {
            run.close();
            throw failure;
        }
        member.attach(run);
    }

    /** Throws unless the other members that have their data can form a quorum, which must admit the replacement. */
    synchronized void requireReplaceable(TestMember member) {
        requireMember(member);
        if (members.stream()
                        .filter(other -> !other.equals(member) && !other.hasLostData())
                        .count()
                <= members.size() / 2) {
            throw new IllegalStateException(
                    "without the data of " + member + ", the cluster would never have a quorum again");
        }
    }

    /** Removes the ID of a member that has lost its data, and lets it join with a new one. */
    synchronized void replace(TestMember member) {
        requireStartable(member);
        TestMember leader = leader();
        if (leader.partition() != member.partition()) {
            throw new IllegalStateException(
                    member + " has lost its data and cannot reach the leader; heal the cluster first");
        }
        removeFromList(member, leader);
        join(member, leader);
        catchUp();
    }

    private static void removeFromList(TestMember member, TestMember through) {
        Admin admin = through.client().admin();
        for (ClusterMember listed : admin.members()) {
            if (listed.peerUrls().contains(member.peerEndpoint())) {
                admin.remove(listed.id());
            }
        }
    }

    /**
     * Removes a member permanently and stops it. Waits until the remaining majority has a leader.
     *
     * @throws io.metastore.embedded.client.MetaStoreException if the cluster refuses, because it would lose its quorum
     */
    public synchronized void removeMember(TestMember member) {
        requireMember(member);
        TestMember remaining = majority().stream()
                .filter(other -> !other.equals(member))
                .findFirst()
                .orElseGet(this::leader);
        removeFromList(member, remaining);
        member.stop();
        members.remove(member);
        awaitMajority();
    }

    private void requireMember(TestMember member) {
        if (!members.contains(member)) {
            throw new IllegalArgumentException(member + " is not a member of this cluster");
        }
    }

    /** Cuts the peer connections between these members and all others, until {@link #heal}. Clients still reach every member. */
    public synchronized void partition(TestMember... side) {
        if (side.length == 0 || !members.containsAll(List.of(side))) {
            throw new IllegalArgumentException("expected members of this cluster, found " + List.of(side));
        }
        lastPartition++;
        for (TestMember member : side) {
            member.moveTo(lastPartition);
        }
        applyPartitions();
    }

    /** Removes all partitions. If a quorum is running, waits until its members follow one leader. */
    public synchronized void heal() {
        members.forEach(member -> member.moveTo(0));
        applyPartitions();
        awaitMajority();
    }

    /**
     * Expires a lease now and deletes its keys.
     *
     * @throws IllegalArgumentException if the lease does not exist
     */
    public void expireLease(long leaseId) {
        if (!admin().revokeLease(leaseId)) {
            throw new IllegalArgumentException("no lease has the ID " + leaseId);
        }
    }

    /** Discards all history before the current revision, and returns that revision. */
    public long compact() {
        long revision = admin().compact();
        catchUp();
        return revision;
    }

    /**
     * Returns the cluster to its initial state, except that revisions continue. Heals partitions, restarts stopped members,
     * stops the watches and leases of in-process clients, and removes all keys, leases, alarms, users and roles.
     */
    public synchronized void wipe() {
        runtime.abortAll();
        members.stream()
                .filter(member -> !member.isRunning() && !member.hasLostData())
                .forEach(TestMember::launch);
        heal();
        members.stream().filter(TestMember::hasLostData).forEach(this::replace);
        admin().wipe(
                        members.stream()
                                .map(member -> member.control().orElseThrow().admin())
                                .toList(),
                        MAX_KEPT_BYTES);
        enableAuthIfConfigured();
        catchUp();
    }

    /** Stops all members and deletes their data. Idempotent. Has no effect on a {@linkplain Builder#shared shared} cluster. */
    @Override
    public synchronized void close() {
        if (shared) {
            return;
        }
        closed = true;
        members.forEach(TestMember::stop);
        runtime.close();
        ports.forEach(ReservedPort::close);
        directory.close();
        runtime.awaitTermination();
        SharedThreads.releaseIdle();
    }

    private synchronized void bootstrap(int size) throws IOException {
        for (int i = 0; i < size; i++) {
            members.add(newMember());
        }
        if (tls && !flags.containsKey(Flag.CERT_FILE)) {
            CertificateFiles files =
                    new SelfSigned(directory.path().resolve("tls"), List.of("localhost", ReservedPort.HOST), 1).files();
            flags.put(Flag.CERT_FILE, files.certificate().toString());
            flags.put(Flag.KEY_FILE, files.key().toString());
        }
        flags.put(
                Flag.INITIAL_CLUSTER,
                members.stream()
                        .map(member -> member.name() + "=" + member.peerEndpoint())
                        .collect(Collectors.joining(",")));
        members.forEach(TestMember::launch);
        awaitMajority();
        enableAuthIfConfigured();
        catchUp();
    }

    private TestMember newMember() {
        String name = "m" + nextMember++;
        return new TestMember(
                this, name, directory.path().resolve(name), reserve(tls ? "https" : "http"), reserve("http"));
    }

    private URI reserve(String scheme) {
        ReservedPort port = new ReservedPort();
        ports.add(port);
        return port.url(scheme);
    }

    private void requireStartable(TestMember member) {
        if (closed) {
            throw new IllegalStateException("the cluster is closed");
        }
        requireMember(member);
    }

    synchronized LocalMember launch(TestMember member) {
        requireStartable(member);
        Map<Flag, String> all = flagsOf(member);
        if (members.size() == 1 && !all.containsKey(Flag.INITIAL_CLUSTER_STATE) && !Files.exists(member.dataDir())) {
            // Its port is new, so it need not listen for former peers.
            all.putIfAbsent(Flag.MEMBERSHIP_CHECKS, "false");
        }
        return new LocalMember(all, unreachableFrom(member)).start(null);
    }

    private Map<Flag, String> flagsOf(TestMember member) {
        Map<Flag, String> all = new EnumMap<>(flags);
        all.put(Flag.NAME, member.name());
        all.put(Flag.DATA_DIR, member.dataDir().toString());
        all.put(Flag.LISTEN_CLIENT_URLS, member.clientEndpoint().toString());
        all.put(Flag.ADVERTISE_CLIENT_URLS, member.clientEndpoint().toString());
        all.put(Flag.LISTEN_PEER_URLS, member.peerEndpoint().toString());
        all.put(Flag.INITIAL_ADVERTISE_PEER_URLS, member.peerEndpoint().toString());
        return all;
    }

    MetaStoreClient newClient(LocalRouter router) {
        MetaStoreClient anonymous = Clients.inProcess(runtime, router);
        return auth ? anonymous.withCredentials(ROOT_USER, ROOT_PASSWORD) : anonymous;
    }

    private List<LocalMember> runningMajority() {
        return majority().stream().flatMap(member -> member.run().stream()).toList();
    }

    /** Returns the running members that can reach a quorum. */
    private List<TestMember> majority() {
        return majorityOf(TestMember::isRunning);
    }

    private List<TestMember> majorityOf(Predicate<TestMember> counts) {
        return members.stream().filter(counts).collect(Collectors.groupingBy(TestMember::partition)).values().stream()
                .filter(side -> side.size() > members.size() / 2)
                .findAny()
                .orElse(List.of());
    }

    /** Waits until the started members that can reach a quorum are ready. Throws as soon as one fails to start. */
    void awaitMajority() {
        List<CompletableFuture<Void>> starts = majorityOf(member -> member.run().isPresent()).stream()
                .flatMap(member -> member.run().stream())
                .map(LocalMember::whenReady)
                .toList();
        if (starts.isEmpty()) {
            return;
        }
        CompletableFuture<Void> all = CompletableFuture.allOf(starts.toArray(CompletableFuture<?>[]::new));
        starts.forEach(start -> start.whenComplete((ready, failure) -> {
            if (failure != null) {
                all.completeExceptionally(failure);
            }
        }));
        awaitStart(all);
        leader();
    }

    private static void awaitStart(CompletableFuture<Void> start) {
        try {
            start.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException failed) {
            Throwable cause = requireNonNull(failed.getCause());
            throw cause instanceof StartupException known
                    ? known
                    : new StartupException(StartupException.Reason.OTHER, String.valueOf(cause.getMessage()), cause);
        } catch (TimeoutException late) {
            throw new IllegalStateException("the members were not ready within " + TIMEOUT.toSeconds() + " s", late);
        } catch (InterruptedException interrupted) {
            throw interruptedError(interrupted);
        }
    }

    private void applyPartitions() {
        members.forEach(member -> member.run().ifPresent(run -> run.control().blockPeers(unreachableFrom(member))));
    }

    private Set<URI> unreachableFrom(TestMember member) {
        return members.stream()
                .filter(other -> other.partition() != member.partition())
                .map(TestMember::peerEndpoint)
                .collect(Collectors.toSet());
    }

    private StoreAdmin admin() {
        return leader().control().orElseThrow().admin();
    }

    private void enableAuthIfConfigured() {
        if (auth) {
            admin().enableAuth(ROOT_PASSWORD);
        }
    }

    /** Followers check credentials and watch revisions against their own state, so they must have applied a change. */
    private void catchUp() {
        majority()
                .forEach(member ->
                        member.control().ifPresent(control -> control.admin().catchUp()));
    }

    private static IllegalStateException interruptedError(InterruptedException cause) {
        Thread.currentThread().interrupt();
        return new IllegalStateException("interrupted while waiting for the cluster", cause);
    }

    /** The settings of a test cluster. By default it has one in-memory member, without TLS or authentication. */
    public static final class Builder {
        private static final Set<Flag> MANAGED = Set.of(
                Flag.NAME,
                Flag.DATA_DIR,
                Flag.INITIAL_CLUSTER,
                Flag.LISTEN_CLIENT_URLS,
                Flag.ADVERTISE_CLIENT_URLS,
                Flag.LISTEN_PEER_URLS,
                Flag.INITIAL_ADVERTISE_PEER_URLS);

        private final Map<Flag, String> flags = new EnumMap<>(
                Map.of(Flag.STORAGE_ENGINE, "memory", Flag.UNSAFE_NO_FSYNC, "true", Flag.BCRYPT_COST, "4"));
        private int members = 1;
        private boolean tls;
        private boolean mutualTls;
        private boolean auth;

        private Builder() {}

        public Builder members(int count) {
            if (count < 1) {
                throw new IllegalArgumentException("a cluster needs at least one member, found " + count);
            }
            members = count;
            return this;
        }

        /** Serves clients over TLS, with a generated {@linkplain TestCluster#certificate certificate}. */
        public Builder tls(boolean enabled) {
            tls = enabled;
            return this;
        }

        /** Serves clients over TLS, and requires a {@linkplain TestCluster#clientCertificate certificate} from them. */
        public Builder mutualTls(boolean enabled) {
            mutualTls = enabled;
            return this;
        }

        /** Enables authentication, with {@link #ROOT_USER} and {@link #ROOT_PASSWORD}. */
        public Builder auth(boolean enabled) {
            auth = enabled;
            return this;
        }

        /** Keeps the state in RocksDB, which needs {@code org.rocksdb:rocksdbjni}. Data survives restarts with either engine. */
        public Builder onDisk(boolean enabled) {
            flags.put(Flag.STORAGE_ENGINE, enabled ? "rocksdb" : "memory");
            return this;
        }

        /** Sets each member's {@linkplain io.metastore.embedded.MetaStore.Builder#memoryBudget memory budget}. */
        public Builder memoryBudget(long bytes) {
            flags.put(Flag.MEMORY_BUDGET, Long.toString(bytes));
            return this;
        }

        /**
         * Sets server flags for all members, such as {@code --max-txn-ops=1024}.
         *
         * @throws IllegalArgumentException if a flag is invalid, or sets a member's name, directory or URLs
         */
        public Builder flags(String... arguments) {
            Flags.parse(arguments).forEach((flag, value) -> {
                if (MANAGED.contains(flag)) {
                    throw new IllegalArgumentException("the test cluster sets --" + flag.flagName() + " itself");
                }
                flags.put(flag, value);
            });
            return this;
        }

        /**
         * Returns this JVM's cluster with these settings, and starts it at the first call. It suits a framework that keeps an
         * application running between test classes, such as Spring with {@code @DynamicPropertySource}.
         *
         * <p>Nothing wipes the cluster unless you call {@link TestCluster#wipe}, and closing it has no effect. It still serves
         * the application's shutdown hooks, and its files are deleted after them.
         *
         * @throws StartupException if a member cannot start
         */
        public TestCluster shared() {
            synchronized (SHARED) {
                return SHARED.computeIfAbsent(
                        new Settings(members, tls, mutualTls, auth, Map.copyOf(flags)), absent -> {
                            TestCluster cluster = start();
                            cluster.directory.deleteOnExit();
                            cluster.shared = true;
                            return cluster;
                        });
            }
        }

        /**
         * Starts the cluster and waits until all members are ready.
         *
         * @throws StartupException if a member cannot start
         */
        public TestCluster start() {
            TestCluster cluster = new TestCluster(this);
            try {
                cluster.bootstrap(members);
                return cluster;
            } catch (IOException failure) {
                cluster.close();
                throw new StartupException(
                        StartupException.Reason.OTHER,
                        "cannot write the TLS certificate: " + failure.getMessage(),
                        failure);
            } catch (RuntimeException | Error failure) {
                cluster.close();
                throw failure;
            }
        }
    }
}
