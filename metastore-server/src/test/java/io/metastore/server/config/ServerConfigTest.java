package io.metastore.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.server.config.value.CertificateFiles;
import io.metastore.server.config.value.DiscoverySrv;
import io.metastore.server.config.value.LogRotation;
import io.metastore.server.config.value.TlsConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(10)
class ServerConfigTest {

    private static ServerConfig config(String... arguments) throws Exception {
        return config(Map.of(), arguments);
    }

    private static ServerConfig config(Map<String, String> environment, String... arguments) throws Exception {
        return ServerConfig.from(Options.of(Arguments.parse(List.of(arguments)), environment));
    }

    @Test
    void defaultsAreEtcds() throws Exception {
        ServerConfig config = config();

        assertThat(config.name()).isEqualTo("default");
        assertThat(config.dataDir()).isEqualTo(Path.of("default.etcd"));
        assertThat(config.clients().clientUrls()).hasToString("[http://localhost:2379]");
        assertThat(config.advertisePeerUrls()).hasToString("[http://localhost:2380]");
        assertThat(config.initialCluster().token()).isEqualTo("etcd-cluster");
        assertThat(config.initialCluster().peerUrlsByName()).containsOnlyKeys("default");
        assertThat(config.heartbeatInterval()).isEqualTo(Duration.ofMillis(100));
        assertThat(config.electionTimeout()).isEqualTo(Duration.ofSeconds(1));
        assertThat(config.storage().quotaBytes()).isEqualTo(2147483648L);
        assertThat(config.maxRequestBytes()).isEqualTo(1572864);
        assertThat(config.maxTxnOps()).isEqualTo(128);
        assertThat(config.maxConcurrentStreams()).isEqualTo(4294967295L);
        assertThat(config.watchProgressInterval()).isEqualTo(Duration.ofMinutes(10));
        assertThat(config.autoCompaction()).isEqualTo(new AutoCompaction.Off());
        assertThat(config.storage().fsync()).isTrue();
        assertThat(config.leaseCheckpoints()).isFalse();
        assertThat(config.log())
                .isEqualTo(new LogConfig("info", LogConfig.Format.JSON, List.of("stderr"), Optional.empty()));
        assertThat(config.keepAlive().minTime()).isEqualTo(Duration.ofSeconds(5));
        assertThat(config.keepAlive().timeout()).isEqualTo(Duration.ofSeconds(20));
    }

    @Test
    void auditLogIsEnabledByItsPath() throws Exception {
        assertThat(config().audit()).isEmpty();
        assertThat(config("--audit-log=a.log").audit())
                .contains(new AuditConfig(Path.of("a.log"), new LogRotation(100 << 20, 0, 10, false, false)));
        assertThat(config("--audit-log=a.log", "--audit-log-max-megabytes=1", "--audit-log-max-files=0")
                        .audit())
                .contains(new AuditConfig(Path.of("a.log"), new LogRotation(1 << 20, 0, 0, false, false)));
    }

    @Test
    void samplingRateIsValidatedOnlyIfTracingIsEnabled() throws Exception {
        assertThat(config("--distributed-tracing-sampling-rate=-1").monitoring().tracing())
                .isEmpty();
        assertThat(config("--experimental-enable-distributed-tracing", "--distributed-tracing-sampling-rate=1000000")
                        .monitoring()
                        .tracing())
                .contains(new Monitoring.Tracing("localhost:4317", "etcd", "", 1_000_000));
        for (String rate : List.of("-1", "1000001")) {
            assertThatThrownBy(
                            () -> config("--enable-distributed-tracing", "--distributed-tracing-sampling-rate=" + rate))
                    .hasMessageContaining("--distributed-tracing-sampling-rate: " + rate + " is not between");
        }
    }

    @Test
    void monitoringReflectsMetricsFlagAndFeatureGates() throws Exception {
        assertThat(config().monitoring().extensiveMetrics()).isFalse();
        assertThat(config("--metrics=other").monitoring().extensiveMetrics()).isFalse();
        Monitoring switched = config("--metrics=extensive", "--feature-gates=AllBeta=false,LeaseCheckpoint=true")
                .monitoring();

        assertThat(switched.extensiveMetrics()).isTrue();
        assertThat(switched.features())
                .hasSize(FeatureGates.Gate.values().length + 2)
                .contains(
                        new FeatureGates.State("AllAlpha", "ALPHA", false),
                        new FeatureGates.State("AllBeta", "BETA", false),
                        new FeatureGates.State("FastLeaseKeepAlive", "BETA", false),
                        new FeatureGates.State("InitialCorruptCheck", "ALPHA", false),
                        new FeatureGates.State("LeaseCheckpoint", "ALPHA", true));
        assertThat(config().monitoring().features())
                .contains(new FeatureGates.State("FastLeaseKeepAlive", "BETA", true));
    }

    @Test
    void zeroSelectsTheDefault() throws Exception {
        ServerConfig config = config(
                "--auth-token-ttl=0",
                "--snapshot-count=0",
                "--max-concurrent-streams=0",
                "--self-signed-cert-validity=0",
                "--watch-progress-notify-interval=0",
                "--warning-unary-request-duration=0",
                "--auto-compaction-retention=",
                "--log-level=",
                "--log-format=");
        ServerConfig defaults = config();

        assertThat(config.auth()).isEqualTo(defaults.auth());
        assertThat(config.snapshotEntries()).isEqualTo(defaults.snapshotEntries());
        assertThat(config.maxConcurrentStreams()).isEqualTo(defaults.maxConcurrentStreams());
        assertThat(config.clients()).isEqualTo(defaults.clients());
        assertThat(config.watchProgressInterval()).isEqualTo(defaults.watchProgressInterval());
        assertThat(config.slow()).isEqualTo(defaults.slow());
        assertThat(config.autoCompaction()).isEqualTo(defaults.autoCompaction());
        assertThat(config.log()).isEqualTo(defaults.log());
        assertThat(config("--max-learners=0").membership().maxLearners()).isZero();
    }

    @Test
    void outOfRangeValuesAreAdjustedAsInEtcd() throws Exception {
        assertThat(config("--watch-progress-notify-interval=5ms").watchProgressInterval())
                .isEqualTo(Duration.ofMillis(100));
    }

    @ParameterizedTest
    @CsvSource({"8_000_000_000, 8000000000", "0x1F, 31", "-0b11, -3", "0o17, 15", "010, 8", "+7, 7", "0, 2147483648"})
    void acceptsGoNumberSyntax(String number, long expected) throws Exception {
        assertThat(config("--quota-backend-bytes=" + number).storage().quotaBytes())
                .isEqualTo(expected);
        assertThat(config(Map.of("ETCD_QUOTA_BACKEND_BYTES", number)).storage().quotaBytes())
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "08", "1__0", "_1", "1_", "0x", "1e3", "--1"})
    void rejectsNumbersThatGoRejects(String text) {
        assertThatThrownBy(() -> config("--quota-backend-bytes=" + text))
                .isInstanceOf(Arguments.UsageException.class)
                .hasMessageContaining("parse error");
    }

    @Test
    void logLevelsAreCaseInsensitive() throws Exception {
        assertThat(config("--log-level=WARN").log().level()).isEqualTo("warn");
    }

    @Test
    void acceptsContainerHostNamesWithUnderscoresOrLeadingDigits() throws Exception {
        ServerConfig config = config(
                "--listen-client-urls=http://127.0.0.1:1",
                "--advertise-client-urls=http://my_host:1,http://a.1b:2",
                "--initial-advertise-peer-urls=http://my_host:3");

        assertThat(config.advertiseClientUrls()).hasToString("[http://a.1b:2, http://my_host:1]");
        assertThat(config.advertisePeerUrls()).hasToString("[http://my_host:3]");
    }

    @Test
    void advertisedUrlsAreSortedAndDeduplicated() throws Exception {
        assertThat(config("--advertise-client-urls=http://b:1, http://a:1,http://b:1")
                        .advertiseClientUrls())
                .hasToString("[http://a:1, http://b:1]");
        assertThat(config("--initial-cluster=x=http://b:1,y=http://c:1,x=http://a:1")
                        .initialCluster()
                        .peerUrlsByName()
                        .get("x"))
                .hasToString("[http://a:1, http://b:1]");
    }

    @Test
    void wildcardListenerAdvertisesTheHostsAddress() throws Exception {
        String own = DefaultHost.address().map(host -> "http://" + host + ":7").orElse("http://localhost:2380");

        assertThat(config("--listen-peer-urls=http://0.0.0.0:7").advertisePeerUrls())
                .hasToString("[" + own + "]");
        assertThat(config("--listen-peer-urls=http://0.0.0.0:7", "--initial-advertise-peer-urls=http://a:7")
                        .advertisePeerUrls())
                .hasToString("[http://a:7]");
        assertThat(config("--listen-peer-urls=http://127.0.0.1:7").advertisePeerUrls())
                .hasToString("[http://localhost:2380]");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--name=a b", "--name|a b", "-name|a b", "-name=a b", "--name|x|--name|a b"})
    void acceptsGoFlagSyntax(String line) throws Exception {
        ServerConfig config = config((line + "|--initial-cluster=a b=http://localhost:2380").split("\\|"));

        assertThat(config.name()).isEqualTo("a b");
    }

    @Test
    void booleanFlagWithoutAValueIsTrue() throws Exception {
        assertThat(config("--unsafe-no-fsync").storage().fsync()).isFalse();
        assertThat(config("--unsafe-no-fsync=false").storage().fsync()).isTrue();
        assertThat(config("--unsafe-no-fsync", "--name=default").storage().fsync())
                .isFalse();
    }

    @Test
    void environmentAppliesToUnsetFlags() throws Exception {
        assertThat(config(Map.of("ETCD_MAX_TXN_OPS", "7")).maxTxnOps()).isEqualTo(7);
    }

    @Test
    void aFlagAndItsVariableTogetherAreRefused() {
        assertThatThrownBy(() -> config(Map.of("ETCD_NAME", "x"), "--name=y"))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("ETCD_NAME")
                .hasMessageContaining("--name");
    }

    @Test
    void anUnknownVariableIsOnlyAWarning() throws Exception {
        Options options = Options.of(
                Arguments.parse(List.of()),
                Map.of("ETCD_NO_SUCH", "1", "ETCD_UNSUPPORTED_ARCH", "amd64", "ETCD_VERSION", "3"));

        assertThat(options.warnings())
                .containsExactly(
                        "unrecognized environment variable ETCD_NO_SUCH",
                        "cannot set special environment variable ETCD_VERSION");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --election-timeout=400                               | at least as 5 times
            --election-timeout=50001                             | too long
            --listen-client-urls=http://localhost:1              | --advertise-client-urls is required
            --listen-client-urls=http://example.com:1            | expected IP
            --listen-peer-urls=                                  | scheme
            --initial-cluster=nonsense                           | expected name=url
            --max-txn-ops=0                                      | is not between
            --max-txn-ops=99999999999                            | is not between
            --auto-compaction-mode=never                         | unknown auto-compaction-mode
            --auto-compaction-retention=1x                       | retention
            --auto-compaction-mode=revision --auto-compaction-retention=5m | not a number of revisions
            --log-level=loud                                     | unrecognized level: "loud"
            --log-format=xml                                     | unknown log format: xml, supported values json, console
            --logger=capnslog                                    | --logger=capnslog is removed in v3.5
            --logger=paper                                       | unknown logger option "paper"
            --log-outputs=default,/tmp/x                         | multi logoutput for "default" is not supported yet
            --enable-log-rotation                                | requires a single file path
            --enable-log-rotation --log-outputs=/a,/b            | requires a single file path
            --enable-log-rotation --log-outputs=/a --log-rotation-config-json={  | improperly formatted log rotation config
            --enable-log-rotation --log-outputs=/a --log-rotation-config-json={"maxsize":"x"} | invalid log rotation config
            --discovery-fallback=proxy                           | v2 proxy is deprecated
            --discovery-srv=a.org --initial-cluster=a=http://a:1 | multiple discovery or bootstrap flags are set
            --compact-hash-check-time=0s                         | --compact-hash-check-time must be >0 (set to 0s)
            --corrupt-check-time=-1s                             | --corrupt-check-time: expected a non-negative duration such as 30s, found -1s
            --feature-gates=LeaseCheckpointPersist=true          | requires enabling feature gate LeaseCheckpoint
            --grpc-keepalive-timeout=-1s                         | expected a non-negative duration
            --storage-engine=paper                               | rocksdb or memory
            """)
    void rejectsInvalidSettings(String arguments, String reason) {
        assertThatThrownBy(() -> config(arguments.split(" ")))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining(reason);
    }

    @Test
    void discoveryUsesTheConfiguredDomainAndName() throws Exception {
        ServerConfig config = config("--discovery-srv=a.org", "--discovery-srv-name=blue");

        assertThat(config.discovery()).isEqualTo(new DiscoverySrv("a.org", "blue"));
    }

    @Test
    void reportsAllErrorsAtOnce() {
        assertThatThrownBy(() -> config("--max-txn-ops=0", "--log-level=loud"))
                .hasMessageContaining("max-txn-ops")
                .hasMessageContaining("unrecognized level");
    }

    @Test
    void keepAliveSettingsFollowTheFlags() throws Exception {
        KeepAlive set = config(
                        "--grpc-keepalive-min-time=1s", "--grpc-keepalive-interval=0", "--grpc-keepalive-timeout=3s")
                .keepAlive();

        assertThat(set).isEqualTo(new KeepAlive(Duration.ofSeconds(1), Duration.ZERO, Duration.ofSeconds(3)));
        assertThat(config().keepAlive().interval()).isEqualTo(Duration.ofSeconds(30));
        assertThat(config("--grpc-keepalive-interval=2h").keepAlive().interval())
                .isEqualTo(Duration.ofHours(2));
        assertThat(config("--grpc-keepalive-interval=1ms").keepAlive().interval())
                .isEqualTo(Duration.ofSeconds(1));
    }

    @Test
    void logOutputsFollowTheFlags() throws Exception {
        LogConfig log = config(
                        "--log-level=warn",
                        "--log-format=console",
                        "--log-outputs=stdout,/var/log/etcd.log",
                        "--enable-log-rotation",
                        "--log-rotation-config-json={\"maxsize\": 7, \"maxbackups\": 2, \"compress\": true}")
                .log();

        assertThat(log)
                .isEqualTo(new LogConfig(
                        "warn",
                        LogConfig.Format.CONSOLE,
                        List.of("stdout", "/var/log/etcd.log"),
                        Optional.of(new LogRotation(7 << 20, 0, 2, false, true))));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --listen-peer-urls=https://localhost:2380 | cannot listen on TLS for https://localhost:2380
            --peer-cert-file=x | --peer-cert-file and --peer-key-file must both be present
            --peer-auto-tls --peer-cert-file=x | --peer-cert-file and --peer-key-file must both be present
            --peer-cert-file=x --peer-key-file=y --peer-client-key-file=z | --peer-client-cert-file and --peer-client-key-file must both be present
            --peer-cert-file=x --peer-key-file=y --peer-cert-allowed-cn=a --peer-cert-allowed-hostname=b | AllowedCNs and AllowedHostnames are mutually exclusive
            --client-cert-allowed-cn=a --client-cert-allowed-hostname=b | AllowedCNs and AllowedHostnames are mutually exclusive
            """)
    void tlsSettingsMustBeConsistent(String arguments, String problem) {
        assertThatThrownBy(() -> config(arguments.split(" "))).hasMessageContaining(problem);
    }

    @Test
    void peerTlsFollowsTheFlags() throws Exception {
        TlsConfig tls = config(
                        "--peer-cert-file=c",
                        "--peer-key-file=k",
                        "--peer-trusted-ca-file=ca",
                        "--peer-client-cert-file=cc",
                        "--peer-client-key-file=ck",
                        "--peer-crl-file=r",
                        "--peer-client-cert-auth",
                        "--peer-cert-allowed-hostname=a,b",
                        "--peer-skip-client-san-verification")
                .peers()
                .tls();

        assertThat(tls.server()).isEqualTo(new CertificateFiles(Path.of("c"), Path.of("k")));
        assertThat(tls.client()).isEqualTo(new CertificateFiles(Path.of("cc"), Path.of("ck")));
        assertThat(tls.trustedCa()).isEqualTo(Path.of("ca"));
        assertThat(tls.crl()).isEqualTo(Path.of("r"));
        assertThat(tls.clientCertAuth()).isTrue();
        assertThat(tls.allowed().hosts()).containsExactly("a", "b");
        assertThat(tls.verifiesAddresses()).isFalse();
        assertThat(config("--peer-cert-file=c", "--peer-key-file=k")
                        .peers()
                        .tls()
                        .verifiesAddresses())
                .isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "periodic, 1, PT1H",
        "periodic, 5m, PT5M",
        "periodic, 1h30m, PT1H30M",
        "periodic, 0.5s, PT0.5S",
        "periodic, 100ms, PT0.1S"
    })
    void periodicRetentionIsHoursOrADuration(String mode, String retention, String expected) {
        assertThat(AutoCompaction.parse(mode, retention, new java.util.ArrayList<>()))
                .isEqualTo(new AutoCompaction.Periodic(Duration.parse(expected)));
    }

    /** Settings that some other flags need in order to have an effect. */
    private static final String[] PREREQUISITE_FLAGS = {
        "--advertise-client-urls=http://127.0.0.1:1",
        "--cert-file=c",
        "--key-file=k",
        "--auto-tls",
        "--listen-metrics-urls=https://127.0.0.1:2",
        "--peer-cert-file=c",
        "--peer-key-file=k",
        "--peer-client-cert-file=c",
        "--peer-client-key-file=k",
        "--auto-compaction-retention=5",
        "--feature-gates=CompactHashCheck=true",
        "--log-outputs=/l",
        "--enable-log-rotation",
        "--backup-dir=s3://bucket",
        "--backup-s3-sse=aws:kms",
        "--standby-of=https://127.0.0.1:1",
        "--standby-cert=c",
        "--standby-key=k",
        "--standby-user=u",
        "--standby-password-file=p",
        "--enable-distributed-tracing",
        "--client-cert-auth",
        "--trusted-ca-file=ca",
        "--peer-trusted-ca-file=ca",
        "--audit-log=a"
    };

    /**
     * Flags that cannot change the configuration here. The first two accept only one value, the third is ignored if
     * a certificate is set, and the last excludes one.
     */
    private static final Set<Flag> SETTLED =
            Set.of(Flag.DISCOVERY_FALLBACK, Flag.LOGGER, Flag.PEER_AUTO_TLS, Flag.PEER_SECRET_FILE);

    @Test
    void everySupportedFlagChangesTheConfiguration() throws Exception {
        ServerConfig without = config(PREREQUISITE_FLAGS);
        for (Flag flag : Flag.values()) {
            if (flag.effect().kind() == FlagEffect.Kind.SERVED
                    && flag.group() != FlagGroup.START
                    && !SETTLED.contains(flag)) {
                String[] with = Arrays.copyOf(PREREQUISITE_FLAGS, PREREQUISITE_FLAGS.length + 1);
                with[PREREQUISITE_FLAGS.length] = "--%s=%s".formatted(flag.flagName(), another(flag));
                assertThat(config(with)).as(flag.flagName()).isNotEqualTo(without);
            }
        }
        assertThat(config("--peer-auto-tls")).isNotEqualTo(config());
        assertThat(config("--peer-secret-file=s")).isNotEqualTo(config());
        assertThatThrownBy(() -> config("--peer-secret-file=s", "--peer-auto-tls"))
                .hasMessageContaining("a peer secret brings its own TLS");
    }

    private static String another(Flag flag) {
        return switch (flag) {
            case ELECTION_TIMEOUT -> "1007";
            case INITIAL_CLUSTER -> "default=http://localhost:2380,x=http://x:1";
            case INITIAL_CLUSTER_STATE -> "existing";
            case AUTO_COMPACTION_MODE -> "revision";
            case CLIENT_CERT_ALLOWED_URI, PEER_CERT_ALLOWED_URI, STANDBY_SERVER_URI -> "spiffe://example.org/a";
            case AUTO_TLS, CLIENT_CERT_AUTH, ENABLE_LOG_ROTATION, ENABLE_DISTRIBUTED_TRACING -> "false";
            case CIPHER_SUITES -> "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";
            case TLS_MIN_VERSION -> "TLS1.3";
            case TLS_MAX_VERSION -> "TLS1.2";
            case METRICS -> "extensive";
            case LOG_LEVEL -> "warn";
            case LOG_FORMAT -> "console";
            case LOG_ROTATION_CONFIG_JSON -> "{\"maxsize\": 7}";
            case STORAGE_ENGINE -> "memory";
            case MEMORY_BUDGET -> "268435456";
            case BACKUP_S3_ENDPOINT -> "http://127.0.0.1:7";
            case STANDBY_OF, LISTEN_METRICS_URLS -> "https://127.0.0.1:7";
            case BACKUP_S3_ADDRESSING -> "virtual";
            case BACKUP_S3_SSE -> "aws:kms:dsse";
            default ->
                switch (flag.kind()) {
                    case BOOL -> flag.defaultValue().equals("true") ? "false" : "true";
                    case DURATION -> "77s";
                    case URLS -> "http://127.0.0.1:7";
                    case GATES -> "LeaseCheckpoint=true";
                    default -> "7";
                };
        };
    }

    @Test
    void everyFlagHasItsOwnName() {
        assertThat(Arrays.stream(Flag.values()).map(Flag::flagName)).doesNotHaveDuplicates();
        assertThat(HelpText.full()).contains("--name", "--storage-engine");
        assertThat(HelpText.brief()).contains("metastore snapshot", "metastore stats", "metastore train");
    }
}
