package io.metastore.server.config;

import io.metastore.server.config.value.AuthConfig;
import io.metastore.server.config.value.DiscoverySrv;
import io.metastore.server.config.value.GoDuration;
import io.metastore.server.config.value.Urls;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/** The validated, immutable configuration of a member. */
public record ServerConfig(
        String name,
        Path dataDir,
        Optional<Path> walDir,
        List<URI> advertiseClientUrls,
        List<URI> advertisePeerUrls,
        InitialCluster initialCluster,
        DiscoverySrv discovery,
        MembershipConfig membership,
        long snapshotTransferBytes,
        Duration heartbeatInterval,
        Duration electionTimeout,
        long snapshotEntries,
        int maxRequestBytes,
        int maxTxnOps,
        long maxConcurrentStreams,
        ClientBounds bounds,
        AutoCompaction autoCompaction,
        Duration watchProgressInterval,
        KeepAlive keepAlive,
        boolean reusePort,
        boolean leaseCheckpoints,
        CorruptionChecks corruptionChecks,
        LogConfig log,
        SlowThresholds slow,
        StorageConfig storage,
        int eventLoops,
        boolean reflection,
        Optional<AuditConfig> audit,
        int trafficSampling,
        AuthConfig auth,
        HttpAccess http,
        ClientConfig clients,
        PeerConfig peers,
        Monitoring monitoring,
        long memoryBudgetBytes,
        Optional<BackupConfig> backup,
        Optional<StandbyConfig> standby) {

    /** The storage engine for the replicated state. */
    public enum StorageEngine {
        ROCKSDB,
        MEMORY
    }

    /**
     * How this member enters its cluster, and how it treats changes of the member list.
     *
     * @param joinExisting whether {@code --initial-cluster-state} is {@code existing}
     */
    public record MembershipConfig(
            boolean joinExisting,
            boolean forceNewCluster,
            boolean strictReconfigCheck,
            int maxLearners,
            boolean promoteWhenReady) {}

    /** The quota when the flag is 0 (etcd: server/storage/quota.go, DefaultQuotaBytes). */
    public static final long DEFAULT_QUOTA_BYTES = 2L << 30;

    private static final Duration REQUEST_TIMEOUT_BASE = Duration.ofSeconds(5);
    private static final Duration MIN_PROGRESS_INTERVAL = Duration.ofMillis(100);
    private static final Duration DEFAULT_PROGRESS_INTERVAL = Duration.ofMinutes(10);
    private static final Duration MAX_ELECTION_TIMEOUT = Duration.ofSeconds(50);
    private static final long MIN_MEMORY_BUDGET_BYTES = 32L << 20;

    /**
     * Validates the options.
     *
     * @throws ConfigException listing every problem
     */
    public static ServerConfig from(Options options) throws ConfigException {
        List<String> problems = new ArrayList<>(options.refusals());
        TypedOptions typed = new TypedOptions(options, problems);

        String name = options.get(Flag.NAME);
        String dataDir = options.get(Flag.DATA_DIR);
        Path directory = Path.of(dataDir.isEmpty() ? name + ".etcd" : dataDir);
        List<URI> listenClient = options.opensNoPort(Flag.LISTEN_CLIENT_URLS)
                ? List.of()
                : clientUrls(options, Flag.LISTEN_CLIENT_URLS, problems);
        List<URI> listenPeer =
                options.opensNoPort(Flag.LISTEN_PEER_URLS) ? List.of() : urls(options, Flag.LISTEN_PEER_URLS, problems);
        Urls.requireBindable(Flag.LISTEN_CLIENT_URLS.flagName(), listenClient, problems);
        Urls.requireBindable(Flag.LISTEN_PEER_URLS.flagName(), listenPeer, problems);
        List<URI> advertiseClient = DefaultHost.advertised(
                Flag.ADVERTISE_CLIENT_URLS,
                Urls.sorted(clientUrls(options, Flag.ADVERTISE_CLIENT_URLS, problems)),
                listenClient);
        List<URI> advertisePeer = DefaultHost.advertised(
                Flag.INITIAL_ADVERTISE_PEER_URLS,
                Urls.sorted(urls(options, Flag.INITIAL_ADVERTISE_PEER_URLS, problems)),
                listenPeer);
        // As in etcd, only a configuration file may omit the advertised URLs.
        if (options.file().isEmpty()
                && options.isSet(Flag.LISTEN_CLIENT_URLS)
                && !options.isSet(Flag.ADVERTISE_CLIENT_URLS)) {
            problems.add("--advertise-client-urls is required when --listen-client-urls is set explicitly");
        }

        String token = options.get(Flag.INITIAL_CLUSTER_TOKEN);
        InitialCluster cluster = !options.get(Flag.INITIAL_CLUSTER).isEmpty()
                ? InitialCluster.parse(options.get(Flag.INITIAL_CLUSTER), token, problems)
                : InitialCluster.single(name, advertisePeer, token);
        DiscoverySrv discovery =
                new DiscoverySrv(options.get(Flag.DISCOVERY_SRV), options.get(Flag.DISCOVERY_SRV_NAME));
        if (discovery.isAsked() && !options.get(Flag.INITIAL_CLUSTER).isEmpty()) {
            problems.add("multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\","
                    + " \"discovery-endpoints\" or \"discovery-srv\"");
        }

        Duration heartbeat = Duration.ofMillis(typed.between(Flag.HEARTBEAT_INTERVAL, 1, 60_000));
        Duration election = Duration.ofMillis(typed.between(Flag.ELECTION_TIMEOUT, 1, Integer.MAX_VALUE));
        checkTimeouts(heartbeat, election, problems);
        String state = options.get(Flag.INITIAL_CLUSTER_STATE);
        if (!Set.of("new", "existing", "auto").contains(state)) {
            problems.add("--initial-cluster-state: expected new, existing or auto, found " + state);
        }
        boolean automatic = state.equals("auto");
        boolean membershipChecks = typed.bool(Flag.MEMBERSHIP_CHECKS);
        if (automatic && !membershipChecks) {
            problems.add("--membership-checks=false cannot be used with --initial-cluster-state=auto, which relies on"
                    + " those checks; use new or existing");
        }
        if (!options.get(Flag.DISCOVERY_FALLBACK).equals("exit")) {
            problems.add("v2 proxy is deprecated, and --discovery-fallback can't be configured as \"%s\""
                    .formatted(options.get(Flag.DISCOVERY_FALLBACK)));
        }
        Duration progressInterval = progressInterval(options.get(Flag.WATCH_PROGRESS_NOTIFY_INTERVAL));
        int certYears = (int) typed.orDefault(Flag.SELF_SIGNED_CERT_VALIDITY, 100);

        ServerConfig config = new ServerConfig(
                name,
                directory,
                Optional.of(options.get(Flag.WAL_DIR))
                        .filter(text -> !text.isEmpty())
                        .map(Path::of),
                advertiseClient,
                advertisePeer,
                new InitialCluster(cluster.peerUrlsByName(), token, automatic, membershipChecks),
                discovery,
                new MembershipConfig(
                        state.equals("existing"),
                        typed.bool(Flag.FORCE_NEW_CLUSTER),
                        typed.bool(Flag.STRICT_RECONFIG_CHECK),
                        (int) typed.between(Flag.MAX_LEARNERS, 0, 1024),
                        options.isSet(Flag.PROMOTE_WHEN_READY) ? typed.bool(Flag.PROMOTE_WHEN_READY) : automatic),
                typed.between(Flag.SNAPSHOT_TRANSFER_MEGABYTES, 0, 1 << 20) << 20,
                heartbeat,
                election,
                typed.orDefault(Flag.SNAPSHOT_COUNT, Long.MAX_VALUE),
                (int) typed.between(Flag.MAX_REQUEST_BYTES, 1, 1 << 30),
                (int) typed.between(Flag.MAX_TXN_OPS, 1, Integer.MAX_VALUE),
                typed.orDefault(Flag.MAX_CONCURRENT_STREAMS, 0xffff_ffffL),
                ClientBounds.from(typed),
                AutoCompaction.parse(
                        options.get(Flag.AUTO_COMPACTION_MODE), options.get(Flag.AUTO_COMPACTION_RETENTION), problems),
                progressInterval,
                KeepAlive.from(typed),
                typed.bool(Flag.SOCKET_REUSE_PORT),
                leaseCheckpoints(options, problems),
                CorruptionChecks.from(typed),
                LogConfig.from(options, problems),
                SlowThresholds.from(typed),
                StorageConfig.from(typed),
                (int) typed.between(Flag.EVENT_LOOPS, 0, 1024),
                typed.bool(Flag.GRPC_REFLECTION),
                AuditConfig.from(typed),
                (int) typed.between(Flag.TRAFFIC_SAMPLING, 0, 1 << 20),
                new AuthConfig(
                        options.get(Flag.AUTH_TOKEN),
                        Duration.ofSeconds(typed.orDefault(Flag.AUTH_TOKEN_TTL, Integer.MAX_VALUE)),
                        bcryptCost(typed),
                        typed.bool(Flag.STANDBY_DISABLE_AUTH),
                        typed.bool(Flag.RECHECK_WATCH_PERMISSIONS)),
                HttpAccess.from(typed),
                ClientConfig.from(typed, listenClient, directory, certYears),
                PeerConfig.from(typed, listenPeer, directory, certYears),
                Monitoring.from(typed),
                memoryBudget(typed),
                BackupConfig.from(typed),
                StandbyConfig.from(typed));
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        return config;
    }

    /** Returns the server-side request timeout (etcd: config.ReqTimeout). */
    public Duration requestTimeout() {
        return REQUEST_TIMEOUT_BASE.plus(electionTimeout).plus(electionTimeout);
    }

    private static long memoryBudget(TypedOptions typed) {
        long bytes = typed.between(Flag.MEMORY_BUDGET, 0, Long.MAX_VALUE);
        if (bytes > 0 && bytes < MIN_MEMORY_BUDGET_BYTES) {
            typed.problems()
                    .add("--memory-budget: " + typed.options().get(Flag.MEMORY_BUDGET)
                            + " bytes is below the minimum of " + MIN_MEMORY_BUDGET_BYTES);
        }
        return bytes;
    }

    private static void checkTimeouts(Duration heartbeat, Duration election, List<String> problems) {
        if (election.toMillis() / 5 < heartbeat.toMillis()) {
            problems.add(String.format(
                    Locale.ROOT,
                    "--election-timeout[%dms] should be at least as 5 times as --heartbeat-interval[%dms]",
                    election.toMillis(),
                    heartbeat.toMillis()));
        }
        if (election.compareTo(MAX_ELECTION_TIMEOUT) > 0) {
            problems.add(String.format(
                    Locale.ROOT,
                    "--election-timeout[%dms] is too long, and should be set less than 50000ms",
                    election.toMillis()));
        }
    }

    /** As in etcd, 0 selects the default and a too short interval is raised to the minimum. */
    private static Duration progressInterval(String text) {
        Duration interval =
                GoDuration.parse(text).filter(given -> !given.isZero()).orElse(DEFAULT_PROGRESS_INTERVAL);
        return interval.compareTo(MIN_PROGRESS_INTERVAL) < 0 ? MIN_PROGRESS_INTERVAL : interval;
    }

    private static List<URI> urls(Options options, Flag flag, List<String> problems) {
        return Urls.parse(flag.flagName(), options.get(flag), problems);
    }

    private static List<URI> clientUrls(Options options, Flag flag, List<String> problems) {
        return Urls.parseForClients(flag.flagName(), options.get(flag), problems);
    }

    /** Returns whether the feature gates enable lease checkpoints. */
    private static boolean leaseCheckpoints(Options options, List<String> problems) {
        String text = options.get(Flag.FEATURE_GATES);
        Optional<String> problem = FeatureGates.problemWith(text);
        if (problem.isPresent()) {
            problems.add(problem.get());
            return false;
        }
        FeatureGates gates = FeatureGates.parse(text);
        boolean checkpoints = gates.isOn(FeatureGates.Gate.LEASE_CHECKPOINT);
        if (gates.isOn(FeatureGates.Gate.LEASE_CHECKPOINT_PERSIST) && !checkpoints) {
            problems.add("enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint");
        }
        return checkpoints;
    }

    /** As in etcd's configuration file, 0 selects the default. */
    private static int bcryptCost(TypedOptions typed) {
        return typed.options().get(Flag.BCRYPT_COST).equals("0")
                ? Integer.parseInt(Flag.BCRYPT_COST.defaultValue())
                : (int) typed.between(Flag.BCRYPT_COST, 4, 31);
    }
}
