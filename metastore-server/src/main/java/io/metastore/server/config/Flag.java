package io.metastore.server.config;

import static io.metastore.server.config.FlagEffect.NO_BBOLT;
import static io.metastore.server.config.FlagEffect.NO_DISCOVERY;
import static io.metastore.server.config.FlagEffect.none;
import static io.metastore.server.config.FlagGroup.AUTH;
import static io.metastore.server.config.FlagGroup.CLUSTERING;
import static io.metastore.server.config.FlagGroup.FEATURES;
import static io.metastore.server.config.FlagGroup.LOGGING;
import static io.metastore.server.config.FlagGroup.MEMBER;
import static io.metastore.server.config.FlagGroup.METASTORE;
import static io.metastore.server.config.FlagGroup.MONITORING;
import static io.metastore.server.config.FlagGroup.SECURITY;
import static io.metastore.server.config.FlagGroup.START;
import static io.metastore.server.config.FlagGroup.TRACING;
import static io.metastore.server.config.FlagGroup.UNSAFE;
import static io.metastore.server.config.FlagKind.BOOL;
import static io.metastore.server.config.FlagKind.CLUSTER_STATE;
import static io.metastore.server.config.FlagKind.DURATION;
import static io.metastore.server.config.FlagKind.FALLBACK;
import static io.metastore.server.config.FlagKind.GATES;
import static io.metastore.server.config.FlagKind.INT;
import static io.metastore.server.config.FlagKind.LIST;
import static io.metastore.server.config.FlagKind.TEXT;
import static io.metastore.server.config.FlagKind.UINT;
import static io.metastore.server.config.FlagKind.URLS;

import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Every server flag: etcd's names and defaults (etcd: server/embed/config.go), followed by MetaStore's own. */
public enum Flag {
    CONFIG_FILE(
            START,
            TEXT,
            "config-file",
            "",
            "Path to a YAML or JSON configuration file. Other flags and variables are then ignored with a warning. MetaStore's own, and those for security, stop the start instead."),
    VERSION(START, BOOL, "version", "false", "Print the version and exit."),
    PRINT_CONFIG(START, BOOL, "print-config", "false", "Print the effective configuration and exit."),

    NAME(MEMBER, TEXT, "name", "default", "Human-readable name for this member."),
    DATA_DIR(MEMBER, TEXT, "data-dir", "", "Path to the data directory; default is <name>.etcd."),
    WAL_DIR(
            MEMBER,
            TEXT,
            "wal-dir",
            "",
            "Parent directory of the Raft log, for a dedicated disk. Pass it at every start."),
    SNAPSHOT_COUNT(
            MEMBER,
            UINT,
            "snapshot-count",
            "100000",
            "Log entries between Raft snapshots. A snapshot is also taken when the log has grown by 256 MiB."),
    HEARTBEAT_INTERVAL(MEMBER, UINT, "heartbeat-interval", "100", "Heartbeat interval in milliseconds."),
    ELECTION_TIMEOUT(MEMBER, UINT, "election-timeout", "1000", "Election timeout in milliseconds."),
    INITIAL_ELECTION_TICK_ADVANCE(
            MEMBER,
            BOOL,
            "initial-election-tick-advance",
            "true",
            "Shorten the wait for the first election.",
            none("the first election waits for one election timeout")),
    LISTEN_PEER_URLS(MEMBER, URLS, "listen-peer-urls", "http://localhost:2380", "URLs to listen on for peer traffic."),
    LISTEN_CLIENT_URLS(
            MEMBER, URLS, "listen-client-urls", "http://localhost:2379", "URLs to listen on for client traffic."),
    LISTEN_CLIENT_HTTP_URLS(
            MEMBER,
            URLS,
            "listen-client-http-urls",
            "",
            "URLs to listen on for HTTP only. If set, --listen-client-urls serves gRPC only."),
    MAX_SNAPSHOTS(MEMBER, UINT, "max-snapshots", "5", "Snapshot files to keep.", none("only the latest is kept")),
    MAX_WALS(MEMBER, UINT, "max-wals", "5", "WAL files to keep.", none("the log is truncated after each snapshot")),
    MEMORY_MLOCK(
            MEMBER,
            BOOL,
            "memory-mlock",
            "false",
            "Lock process memory to prevent swapping.",
            none("memory is not locked")),
    QUOTA_BACKEND_BYTES(
            MEMBER,
            INT,
            "quota-backend-bytes",
            "0",
            "Database size that raises the NOSPACE alarm; 0 means 2 GiB, a negative value disables the quota."),
    BACKEND_BBOLT_FREELIST_TYPE(MEMBER, TEXT, "backend-bbolt-freelist-type", "map", "bbolt freelist type.", NO_BBOLT),
    BACKEND_BATCH_INTERVAL(
            MEMBER, DURATION, "backend-batch-interval", "", "Maximum time before a bbolt commit.", NO_BBOLT),
    BACKEND_BATCH_LIMIT(MEMBER, INT, "backend-batch-limit", "0", "Maximum operations per bbolt commit.", NO_BBOLT),
    MAX_TXN_OPS(MEMBER, UINT, "max-txn-ops", "128", "Maximum number of operations in a transaction."),
    MAX_REQUEST_BYTES(MEMBER, UINT, "max-request-bytes", "1572864", "Maximum request size in bytes."),
    MAX_CONCURRENT_STREAMS(
            MEMBER, UINT, "max-concurrent-streams", "4294967295", "Maximum concurrent streams per client connection."),
    GRPC_KEEPALIVE_MIN_TIME(
            MEMBER,
            DURATION,
            "grpc-keepalive-min-time",
            "5s",
            "Minimum interval between client pings without TLS. Clients that ping more often are disconnected."),
    /** The default is shorter than etcd's two hours, so that a dead client's watches are released promptly. */
    GRPC_KEEPALIVE_INTERVAL(
            MEMBER,
            DURATION,
            "grpc-keepalive-interval",
            "30s",
            "Idle time before the server pings a connection; 0 disables pings."),
    GRPC_KEEPALIVE_TIMEOUT(
            MEMBER,
            DURATION,
            "grpc-keepalive-timeout",
            "20s",
            "Time to wait for a ping response before closing the connection."),
    SOCKET_REUSE_PORT(
            MEMBER, BOOL, "socket-reuse-port", "false", "Let several processes listen on one port (SO_REUSEPORT)."),
    SOCKET_REUSE_ADDRESS(
            MEMBER,
            BOOL,
            "socket-reuse-address",
            "false",
            "Bind addresses that are in TIME_WAIT (SO_REUSEADDR).",
            none("SO_REUSEADDR is always set")),
    ENABLE_GRPC_GATEWAY(MEMBER, BOOL, "enable-grpc-gateway", "true", "Serve the JSON gateway."),
    RAFT_READ_TIMEOUT(
            MEMBER,
            DURATION,
            "raft-read-timeout",
            "5s",
            "Read timeout of peer connections.",
            none("peer RPCs have their own deadlines")),
    RAFT_WRITE_TIMEOUT(
            MEMBER,
            DURATION,
            "raft-write-timeout",
            "5s",
            "Write timeout of peer connections.",
            none("peer RPCs have their own deadlines")),
    FEATURE_GATES(MEMBER, GATES, "feature-gates", "", "Comma-separated feature gates, each Name=true or Name=false."),

    INITIAL_ADVERTISE_PEER_URLS(
            CLUSTERING,
            URLS,
            "initial-advertise-peer-urls",
            "http://localhost:2380",
            "This member's peer URLs to advertise to the cluster."),
    INITIAL_CLUSTER(
            CLUSTERING,
            TEXT,
            "initial-cluster",
            "",
            "Initial members as name=url,...; default is a single-member cluster."),
    INITIAL_CLUSTER_STATE(
            CLUSTERING,
            CLUSTER_STATE,
            "initial-cluster-state",
            "new",
            "How a member without data starts: 'new', 'existing' or 'auto'. With 'auto', it joins a running cluster, or founds one if no initial member has data. 'auto' needs a peer secret or peer certificates."),
    INITIAL_CLUSTER_TOKEN(
            CLUSTERING,
            TEXT,
            "initial-cluster-token",
            "etcd-cluster",
            "Token from which a new cluster derives its IDs."),
    ADVERTISE_CLIENT_URLS(
            CLUSTERING,
            URLS,
            "advertise-client-urls",
            "http://localhost:2379",
            "This member's client URLs to advertise to clients."),
    DISCOVERY_TOKEN(CLUSTERING, TEXT, "discovery-token", "", "Cluster token for the discovery service.", NO_DISCOVERY),
    DISCOVERY_ENDPOINTS(CLUSTERING, LIST, "discovery-endpoints", "", "Endpoints of a discovery service.", NO_DISCOVERY),
    DISCOVERY_DIAL_TIMEOUT(
            CLUSTERING,
            DURATION,
            "discovery-dial-timeout",
            "2s",
            "Dial timeout for the discovery service.",
            NO_DISCOVERY),
    DISCOVERY_REQUEST_TIMEOUT(
            CLUSTERING,
            DURATION,
            "discovery-request-timeout",
            "5s",
            "Request timeout for the discovery service.",
            NO_DISCOVERY),
    DISCOVERY_KEEPALIVE_TIME(
            CLUSTERING,
            DURATION,
            "discovery-keepalive-time",
            "2s",
            "Keepalive interval for the discovery service.",
            NO_DISCOVERY),
    DISCOVERY_KEEPALIVE_TIMEOUT(
            CLUSTERING,
            DURATION,
            "discovery-keepalive-timeout",
            "6s",
            "Keepalive timeout for the discovery service.",
            NO_DISCOVERY),
    DISCOVERY_INSECURE_TRANSPORT(
            CLUSTERING,
            BOOL,
            "discovery-insecure-transport",
            "true",
            "Connect to the discovery service without TLS.",
            NO_DISCOVERY),
    DISCOVERY_INSECURE_SKIP_TLS_VERIFY(
            CLUSTERING,
            BOOL,
            "discovery-insecure-skip-tls-verify",
            "false",
            "Do not verify the discovery service's certificate.",
            NO_DISCOVERY),
    DISCOVERY_CERT(CLUSTERING, TEXT, "discovery-cert", "", "Client certificate for discovery.", NO_DISCOVERY),
    DISCOVERY_KEY(CLUSTERING, TEXT, "discovery-key", "", "Client key for discovery.", NO_DISCOVERY),
    DISCOVERY_CACERT(CLUSTERING, TEXT, "discovery-cacert", "", "CA bundle for discovery.", NO_DISCOVERY),
    DISCOVERY_USER(CLUSTERING, TEXT, "discovery-user", "", "User name for discovery.", NO_DISCOVERY),
    DISCOVERY_PASSWORD(CLUSTERING, TEXT, "discovery-password", "", "Password for discovery.", NO_DISCOVERY),
    DISCOVERY_FALLBACK(CLUSTERING, FALLBACK, "discovery-fallback", "exit", "Action when discovery fails: 'exit'."),
    DISCOVERY_SRV(
            CLUSTERING,
            TEXT,
            "discovery-srv",
            "",
            "DNS domain whose SRV records list the initial members, instead of --initial-cluster."),
    DISCOVERY_SRV_NAME(
            CLUSTERING,
            TEXT,
            "discovery-srv-name",
            "",
            "Suffix of the SRV service name, for a domain with several clusters."),
    STRICT_RECONFIG_CHECK(
            CLUSTERING,
            BOOL,
            "strict-reconfig-check",
            "true",
            "Reject membership changes that would cause quorum loss."),
    PRE_VOTE(
            CLUSTERING,
            BOOL,
            "pre-vote",
            "true",
            "Use Raft's pre-vote phase to avoid disruptive elections.",
            none("pre-vote is always on")),
    AUTO_COMPACTION_RETENTION(
            CLUSTERING,
            TEXT,
            "auto-compaction-retention",
            "0",
            "History to keep: hours or a duration (periodic mode), or a revision count; 0 disables auto-compaction."),
    AUTO_COMPACTION_MODE(
            CLUSTERING,
            TEXT,
            "auto-compaction-mode",
            "periodic",
            "'periodic', 'revision', or 'quota' to compact and free space only when the member is nearly full."),
    V2_DEPRECATION(
            CLUSTERING,
            TEXT,
            "v2-deprecation",
            "write-only",
            "Deprecation stage of the v2 store.",
            none("there is no v2 store")),

    CERT_FILE(SECURITY, TEXT, "cert-file", "", "Path to the TLS certificate for client URLs."),
    KEY_FILE(SECURITY, TEXT, "key-file", "", "Path to the TLS key for client URLs."),
    CLIENT_CERT_AUTH(SECURITY, BOOL, "client-cert-auth", "false", "Require and verify client certificates."),
    CLIENT_CERT_FILE(
            SECURITY,
            TEXT,
            "client-cert-file",
            "",
            "Client certificate for the member's requests to itself.",
            none("these requests are made in process")),
    CLIENT_KEY_FILE(
            SECURITY,
            TEXT,
            "client-key-file",
            "",
            "Client key for the member's requests to itself.",
            none("these requests are made in process")),
    CLIENT_CRL_FILE(SECURITY, TEXT, "client-crl-file", "", "Path to the client certificate revocation list."),
    CLIENT_CERT_ALLOWED_HOSTNAME(
            SECURITY,
            LIST,
            "client-cert-allowed-hostname",
            "",
            "Accept only client certificates valid for one of these host names."),
    TRUSTED_CA_FILE(SECURITY, TEXT, "trusted-ca-file", "", "Path to the CA bundle that verifies client certificates."),
    AUTO_TLS(SECURITY, BOOL, "auto-tls", "false", "Generate a self-signed certificate for client URLs."),
    PEER_CERT_FILE(SECURITY, TEXT, "peer-cert-file", "", "Path to the TLS certificate for peer URLs."),
    PEER_KEY_FILE(SECURITY, TEXT, "peer-key-file", "", "Path to the TLS key for peer URLs."),
    PEER_CLIENT_CERT_AUTH(SECURITY, BOOL, "peer-client-cert-auth", "false", "Require and verify peer certificates."),
    PEER_CLIENT_CERT_FILE(
            SECURITY, TEXT, "peer-client-cert-file", "", "Path to the certificate for outbound peer connections."),
    PEER_CLIENT_KEY_FILE(SECURITY, TEXT, "peer-client-key-file", "", "Path to the key for outbound peer connections."),
    PEER_TRUSTED_CA_FILE(SECURITY, TEXT, "peer-trusted-ca-file", "", "Path to the CA bundle that verifies peers."),
    PEER_CERT_ALLOWED_CN(
            SECURITY,
            LIST,
            "peer-cert-allowed-cn",
            "",
            "Accept only peer certificates with one of these common names."),
    PEER_CERT_ALLOWED_HOSTNAME(
            SECURITY,
            LIST,
            "peer-cert-allowed-hostname",
            "",
            "Accept only peer certificates valid for one of these host names."),
    PEER_AUTO_TLS(SECURITY, BOOL, "peer-auto-tls", "false", "Generate a self-signed certificate for peer URLs."),
    SELF_SIGNED_CERT_VALIDITY(
            SECURITY, UINT, "self-signed-cert-validity", "1", "Validity of self-signed certificates in years."),
    PEER_CRL_FILE(SECURITY, TEXT, "peer-crl-file", "", "Path to the peer certificate revocation list."),
    CIPHER_SUITES(SECURITY, LIST, "cipher-suites", "", "Comma-separated list of allowed TLS cipher suites."),
    CORS(
            SECURITY,
            LIST,
            "cors",
            "",
            "Comma-separated list of the foreign origins whose web pages may call this member; '*' allows all."),
    HOST_WHITELIST(
            SECURITY,
            LIST,
            "host-whitelist",
            "*",
            "Allowed Host headers for HTTP requests without TLS. With '*', browsers may use only addresses, localhost and advertised names."),
    TLS_MIN_VERSION(SECURITY, TEXT, "tls-min-version", "TLS1.2", "Minimum TLS version: TLS1.2 or TLS1.3."),
    TLS_MAX_VERSION(SECURITY, TEXT, "tls-max-version", "", "Maximum TLS version: TLS1.2 or TLS1.3 (default)."),

    AUTH_TOKEN(
            AUTH,
            TEXT,
            "auth-token",
            "simple",
            "'simple', or 'jwt' with its options: jwt,sign-method=RS256,pub-key=<file>,priv-key=<file>,ttl=<duration>."),
    BCRYPT_COST(AUTH, UINT, "bcrypt-cost", "10", "Cost of hashing passwords, 4 to 31; each step doubles the time."),
    AUTH_TOKEN_TTL(AUTH, UINT, "auth-token-ttl", "300", "Idle time in seconds after which a simple token expires."),

    ENABLE_PPROF(
            MONITORING,
            BOOL,
            "enable-pprof",
            "false",
            "Serve Go profiles under /debug/pprof/.",
            none("use jcmd to profile the JVM")),
    METRICS(
            MONITORING,
            TEXT,
            "metrics",
            "basic",
            "'basic', or 'extensive' to add gRPC latency histograms and RocksDB cache counters."),
    LISTEN_METRICS_URLS(MONITORING, URLS, "listen-metrics-urls", "", "Additional URLs for /metrics and /health."),

    LOGGER(LOGGING, TEXT, "logger", "zap", "Only 'zap' is accepted, as in etcd."),
    LOG_OUTPUTS(
            LOGGING,
            LIST,
            "log-outputs",
            "default",
            "Comma-separated list of 'stderr', 'stdout' or file paths; 'default' means stderr."),
    LOG_LEVEL(LOGGING, TEXT, "log-level", "info", "debug, info, warn, error, panic or fatal."),
    LOG_FORMAT(LOGGING, TEXT, "log-format", "json", "'json' or 'console'."),
    ENABLE_LOG_ROTATION(LOGGING, BOOL, "enable-log-rotation", "false", "Rotate the file in --log-outputs."),
    LOG_ROTATION_CONFIG_JSON(
            LOGGING,
            TEXT,
            "log-rotation-config-json",
            "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\": false, \"compress\": false}",
            "Log rotation: maxsize in MiB, maxage in days and maxbackups in files (0 keeps all)."),
    WARNING_UNARY_REQUEST_DURATION(
            LOGGING, DURATION, "warning-unary-request-duration", "300ms", "Log unary requests slower than this."),

    ENABLE_DISTRIBUTED_TRACING(
            TRACING, BOOL, "enable-distributed-tracing", "false", "Send traces to an OpenTelemetry collector."),
    DISTRIBUTED_TRACING_ADDRESS(
            TRACING,
            TEXT,
            "distributed-tracing-address",
            "localhost:4317",
            "The collector's OTLP/gRPC receiver, as host:port or unix:///path."),
    DISTRIBUTED_TRACING_SERVICE_NAME(
            TRACING, TEXT, "distributed-tracing-service-name", "etcd", "Name of the service in traces."),
    DISTRIBUTED_TRACING_INSTANCE_ID(
            TRACING, TEXT, "distributed-tracing-instance-id", "", "Name of this member in traces."),
    DISTRIBUTED_TRACING_SAMPLING_RATE(
            TRACING,
            INT,
            "distributed-tracing-sampling-rate",
            "0",
            "Calls per million to trace, among those that are not part of a caller's trace."),

    CORRUPT_CHECK_TIME(
            FEATURES, DURATION, "corrupt-check-time", "0s", "Interval of the corruption check; 0 disables it."),
    COMPACT_HASH_CHECK_TIME(
            FEATURES, DURATION, "compact-hash-check-time", "1m", "Interval of the CompactHashCheck feature."),
    COMPACTION_BATCH_LIMIT(
            FEATURES,
            INT,
            "compaction-batch-limit",
            "1000",
            "Maximum revisions deleted per compaction batch.",
            none("compaction erases 1,000 records at a time")),
    PEER_SKIP_CLIENT_SAN_VERIFICATION(
            FEATURES,
            BOOL,
            "peer-skip-client-san-verification",
            "false",
            "Do not verify a peer's address against its certificate's SANs."),
    WATCH_PROGRESS_NOTIFY_INTERVAL(
            FEATURES,
            DURATION,
            "watch-progress-notify-interval",
            "10m",
            "Interval of progress notifications on idle watches."),
    WARNING_APPLY_DURATION(
            FEATURES, DURATION, "warning-apply-duration", "100ms", "Log requests that take longer than this to apply."),
    BOOTSTRAP_DEFRAG_THRESHOLD_MEGABYTES(
            FEATURES,
            UINT,
            "bootstrap-defrag-threshold-megabytes",
            "0",
            "Minimum reclaimable space that triggers defragmentation at startup.",
            none("the member never defragments at startup")),
    MAX_LEARNERS(FEATURES, INT, "max-learners", "1", "Maximum number of learners in the cluster."),
    COMPACTION_SLEEP_INTERVAL(
            FEATURES,
            DURATION,
            "compaction-sleep-interval",
            "10ms",
            "Pause between compaction batches.",
            none("compaction paces itself")),
    DOWNGRADE_CHECK_TIME(
            FEATURES,
            DURATION,
            "downgrade-check-time",
            "5s",
            "Interval of the downgrade status check.",
            none("no member runs an older etcd version, so a downgrade never completes automatically")),
    SNAPSHOT_CATCHUP_ENTRIES(
            FEATURES,
            UINT,
            "snapshot-catchup-entries",
            "5000",
            "Log entries kept after a snapshot for lagging followers.",
            none("log retention follows --snapshot-count and the store's size")),

    FORCE_NEW_CLUSTER(
            UNSAFE,
            BOOL,
            "force-new-cluster",
            "false",
            "Force a new single-member cluster from the existing data directory."),
    UNSAFE_NO_FSYNC(
            UNSAFE,
            BOOL,
            "unsafe-no-fsync",
            "false",
            "Disable fsync of the Raft log. A power failure then loses acknowledged writes."),

    STORAGE_ENGINE(
            METASTORE,
            TEXT,
            "storage-engine",
            "rocksdb",
            "'rocksdb', or 'memory' to keep the state on the heap. The Raft log is on disk in both cases."),
    MEMORY_BUDGET(
            METASTORE,
            UINT,
            "memory-budget",
            "0",
            "Memory limit of this member in bytes; 0 uses the container limit or RAM, or the heap size if embedded."
                    + " The embedded MetaStore class defaults to 256 MiB."),
    STORAGE_CACHE_BYTES(
            METASTORE,
            UINT,
            "storage-cache-bytes",
            "0",
            "Native memory for RocksDB caches and write buffers; 0 derives it from the memory budget."),
    STORAGE_WRITE_BUFFER_BYTES(
            METASTORE,
            UINT,
            "storage-write-buffer-bytes",
            "0",
            "The part of RocksDB's memory for write buffers, at most three quarters and 256 MiB; 0 means up to half."),
    STORAGE_BACKGROUND_JOBS(
            METASTORE,
            UINT,
            "storage-background-jobs",
            "0",
            "Maximum concurrent RocksDB flushes and compactions: 2, plus up to one per 16 MiB of RocksDB's memory; 0 follows the cores."),
    STORAGE_COMPACTION_MEGABYTES(
            METASTORE,
            UINT,
            "storage-compaction-megabytes",
            "0",
            "Rate limit in MiB per second for the reads of RocksDB compactions; 0 is unlimited."),
    CLIENT_CERT_ALLOWED_CN(
            METASTORE,
            LIST,
            "client-cert-allowed-cn",
            "",
            "Accept only client certificates with one of these common names."),
    PROMOTE_WHEN_READY(
            METASTORE,
            BOOL,
            "promote-when-ready",
            "false",
            "Promote this learner automatically once it has caught up with the leader. Defaults to true with --initial-cluster-state=auto."),
    MEMBERSHIP_CHECKS(
            METASTORE,
            BOOL,
            "membership-checks",
            "true",
            "Found a cluster only once all initial members confirm that they and their backups have no data, wait at a peer URL that the cluster does not list,"
                    + " and refuse a repeated or unsafe --force-new-cluster."
                    + " Set to false for tools that manage the membership themselves."),
    SNAPSHOT_TRANSFER_MEGABYTES(
            METASTORE,
            UINT,
            "snapshot-transfer-megabytes",
            "512",
            "Rate limit in MiB per second for sending snapshots to peers; 0 is unlimited."),
    EVENT_LOOPS(
            METASTORE,
            UINT,
            "event-loops",
            "0",
            "Number of network threads; 0 means one per core, as far as the memory budget allows."),
    GRPC_REFLECTION(METASTORE, BOOL, "enable-grpc-reflection", "false", "Serve gRPC server reflection."),
    AUDIT_LOG(
            METASTORE, TEXT, "audit-log", "", "Path to the audit log (one JSON line per request); empty disables it."),
    AUDIT_LOG_MAX_MEGABYTES(
            METASTORE, UINT, "audit-log-max-megabytes", "100", "Size in MiB at which the audit log is rotated."),
    AUDIT_LOG_MAX_FILES(
            METASTORE, UINT, "audit-log-max-files", "10", "Number of rotated audit logs to keep; 0 keeps all."),
    BACKUP_DIR(
            METASTORE,
            TEXT,
            "backup-dir",
            "",
            "Directory or s3://bucket/prefix for this member's continuous backup; empty disables it."),
    BACKUP_INTERVAL(METASTORE, DURATION, "backup-interval", "5s", "Maximum time between backup increments."),
    BACKUP_SNAPSHOT_INTERVAL(
            METASTORE, DURATION, "backup-snapshot-interval", "6h", "Time between full snapshots in the backup."),
    BACKUP_RETENTION(METASTORE, DURATION, "backup-retention", "24h", "How far back the backup can be restored."),
    BACKUP_S3_ENDPOINT(METASTORE, TEXT, "backup-s3-endpoint", "", "URL of an S3-compatible store; default is AWS."),
    BACKUP_S3_REGION(
            METASTORE, TEXT, "backup-s3-region", "", "Region of the bucket; default is the AWS SDK's, or us-east-1."),
    BACKUP_S3_ADDRESSING(
            METASTORE,
            TEXT,
            "backup-s3-addressing",
            "auto",
            "'path', 'virtual', or 'auto' for path style with a custom endpoint."),
    BACKUP_S3_CA_FILE(METASTORE, TEXT, "backup-s3-ca-file", "", "CA bundle that verifies the S3 endpoint."),
    BACKUP_S3_SSE(
            METASTORE,
            TEXT,
            "backup-s3-sse",
            "",
            "Server-side encryption: AES256, aws:kms or aws:kms:dsse; default is the bucket's."),
    BACKUP_S3_SSE_KMS_KEY_ID(METASTORE, TEXT, "backup-s3-sse-kms-key-id", "", "KMS key for server-side encryption."),
    STANDBY_OF(
            METASTORE,
            LIST,
            "standby-of",
            "",
            "Client URLs of an etcd or MetaStore cluster to follow as a read-only standby."),
    STANDBY_CACERT(METASTORE, TEXT, "standby-cacert", "", "CA bundle that verifies the standby's source."),
    STANDBY_SERVER_URI(
            METASTORE,
            LIST,
            "standby-server-uri",
            "",
            "URIs, such as SPIFFE IDs, that identify the standby's source in place of its hosts."),
    STANDBY_CERT(METASTORE, TEXT, "standby-cert", "", "Client certificate for the standby's source."),
    STANDBY_KEY(METASTORE, TEXT, "standby-key", "", "Private key of --standby-cert."),
    STANDBY_USER(METASTORE, TEXT, "standby-user", "", "User with the root role on the standby's source."),
    STANDBY_PASSWORD_FILE(METASTORE, TEXT, "standby-password-file", "", "File with the password of --standby-user."),
    STANDBY_VERIFY_INTERVAL(
            METASTORE,
            DURATION,
            "standby-verify-interval",
            "5m",
            "Time between comparisons with the standby's source."),
    STANDBY_DISABLE_AUTH(
            METASTORE,
            BOOL,
            "standby-disable-auth",
            "false",
            "Without --standby-of, disable auth on a standby where no user has the root role."),
    MAX_CONNECTIONS_PER_ADDRESS(
            METASTORE,
            UINT,
            "max-connections-per-address",
            "1000",
            "Maximum open connections per client IP address, except 127.0.0.1 and ::1; 0 is unlimited."),
    MAX_CONNECTIONS(
            METASTORE,
            UINT,
            "max-connections",
            "0",
            "Maximum open client connections; further ones wait. 0 derives it from the memory budget."),
    MAX_CONCURRENT_REQUESTS(
            METASTORE,
            UINT,
            "max-concurrent-requests",
            "0",
            "Maximum unary requests in flight; further ones are refused. 0 leaves it to the memory budget."),
    MAX_LEASES(
            METASTORE,
            UINT,
            "max-leases",
            "1000000",
            "Maximum number of leases; 0 leaves only the limit that the smallest voter's memory sets."),
    MAX_WRONG_PASSWORDS(
            METASTORE,
            UINT,
            "max-wrong-passwords",
            "20",
            "Failed logins per address or user before attempts are limited to one per second; 0 is unlimited."),
    RECHECK_WATCH_PERMISSIONS(
            METASTORE,
            BOOL,
            "recheck-watch-permissions",
            "true",
            "Cancel a watch when its user loses the permission. With false, only new watches are checked, as in etcd."),
    ENABLE_CONSOLE(METASTORE, BOOL, "enable-console", "false", "Serve the web console at /console/ on client ports."),
    CONSOLE_READ_ONLY(METASTORE, BOOL, "console-read-only", "false", "Refuse all writes through the web console."),
    TRAFFIC_SAMPLING(
            METASTORE,
            UINT,
            "traffic-sampling",
            "0",
            "Sample one in this many KV requests for hot-key and client statistics; 0 disables sampling."),
    LEADER_PRIORITY(
            METASTORE,
            INT,
            "leader-priority",
            "0",
            "Preference for this member as the leader. A leader hands over to a healthy voter with a higher value."),
    CLIENT_CERT_ALLOWED_URI(
            METASTORE,
            LIST,
            "client-cert-allowed-uri",
            "",
            "Accept only client certificates with one of these URIs, or with a name that another flag allows."),
    PEER_CERT_ALLOWED_URI(
            METASTORE,
            LIST,
            "peer-cert-allowed-uri",
            "",
            "Accept only peer certificates with one of these URIs, or with a name that another flag allows."),
    PEER_SECRET_FILE(
            METASTORE,
            TEXT,
            "peer-secret-file",
            "",
            "Path to a secret that all members share. It gives mutual TLS between them, without certificates."),
    CLIENT_CERT_URI_AS_USER(
            METASTORE,
            BOOL,
            "client-cert-uri-as-user",
            "false",
            "With --client-cert-auth, take the user name from the certificate's URI instead of its common name.");

    private static final Map<String, Flag> BY_NAME =
            Arrays.stream(values()).collect(Collectors.toMap(Flag::flagName, Function.identity()));
    private static final Map<String, Flag> BY_VARIABLE =
            Arrays.stream(values()).collect(Collectors.toMap(Flag::environmentName, Function.identity()));

    private final FlagGroup group;
    private final FlagKind kind;
    private final String flagName;
    private final String defaultValue;
    private final String description;
    private final FlagEffect effect;

    Flag(FlagGroup group, FlagKind kind, String flagName, String defaultValue, String description) {
        this(group, kind, flagName, defaultValue, description, FlagEffect.SERVED);
    }

    Flag(FlagGroup group, FlagKind kind, String flagName, String defaultValue, String description, FlagEffect effect) {
        this.group = group;
        this.kind = kind;
        this.flagName = flagName;
        this.defaultValue = defaultValue;
        this.description = description;
        this.effect = effect;
    }

    public FlagGroup group() {
        return group;
    }

    /** Whether etcd lacks this flag. No etcd setup has it, so a start can be refused wherever it would be ignored. */
    boolean isOwn() {
        return group == METASTORE;
    }

    /** Whether etcd lacks this flag, or this value of it. */
    boolean isOwn(String value) {
        return isOwn()
                || (this == INITIAL_CLUSTER_STATE && value.equals("auto"))
                || (this == AUTO_COMPACTION_MODE && value.equals("quota"));
    }

    public FlagKind kind() {
        return kind;
    }

    public String flagName() {
        return flagName;
    }

    public String defaultValue() {
        return defaultValue;
    }

    public String description() {
        return description;
    }

    public FlagEffect effect() {
        return effect;
    }

    /** {@code ETCD_} and the upper-cased name, as etcd reads it. */
    public String environmentName() {
        return "ETCD_" + flagName.toUpperCase(Locale.ROOT).replace('-', '_');
    }

    public static Optional<Flag> named(String flagName) {
        return Optional.ofNullable(BY_NAME.get(flagName));
    }

    static Optional<Flag> ofVariable(String variable) {
        return Optional.ofNullable(BY_VARIABLE.get(variable));
    }
}
