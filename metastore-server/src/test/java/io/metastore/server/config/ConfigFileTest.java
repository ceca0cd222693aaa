package io.metastore.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(10)
class ConfigFileTest {

    @TempDir
    Path directory;

    private Options read(String text) throws Exception {
        Path file = Files.writeString(directory.resolve("etcd.yaml"), text);
        return Options.of(Arguments.parse(List.of("--config-file=" + file)), Map.of());
    }

    @Test
    void flagsAndVariablesThatTheFileOverridesAreNamedInWarnings() throws Exception {
        Path file = Files.writeString(directory.resolve("etcd.yaml"), "name: n1\n");
        Options options = Options.of(
                Arguments.parse(List.of("--config-file=" + file, "--force-new-cluster", "--name=n1")),
                Map.of("ETCD_INITIAL_CLUSTER_STATE", "existing"));

        assertThat(ServerConfig.from(options).membership().forceNewCluster()).isFalse();
        assertThat(options.warnings())
                .containsExactlyInAnyOrder(
                        "--force-new-cluster is ignored because a configuration file is used: set it in " + file,
                        "ETCD_INITIAL_CLUSTER_STATE is ignored because a configuration file is used: set it in "
                                + file);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --backup-dir=/b              | name: a
            --backup-dir=/b              | backup-dir: /c
            --standby-of=http://a:1      | name: a
            --membership-checks=true     | membership-checks: false
            --initial-cluster-state=auto | name: a
            --auto-compaction-mode=quota | name: a
            """)
    void ownFlagThatTheFileWouldOverrideStopsTheStart(String flag, String text) throws Exception {
        Path file = Files.writeString(directory.resolve("etcd.yaml"), text);

        assertThatThrownBy(() -> Options.of(Arguments.parse(List.of("--config-file=" + file, flag)), Map.of()))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining(flag.substring(0, flag.indexOf('=')) + " is ignored because");
    }

    @Test
    void ownVariableMayRepeatTheFileInOtherWords() throws Exception {
        Path file = Files.writeString(directory.resolve("etcd.yaml"), "memory-budget: 256MiB\nbackup-interval: 1m\n");
        Map<String, String> variables =
                Map.of("ETCD_MEMORY_BUDGET", "256M", "ETCD_BACKUP_INTERVAL", "60s", "ETCD_ENABLE_CONSOLE", "0");
        Arguments arguments = Arguments.parse(List.of("--config-file=" + file));

        assertThat(Options.of(arguments, variables).warnings()).isEmpty();
        assertThatThrownBy(() -> Options.of(arguments, Map.of("ETCD_MEMORY_BUDGET", "1G")))
                .hasMessageContaining("ETCD_MEMORY_BUDGET is ignored because");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            backup_dir: /b                                    | write it as backup-dir
            backupDir: /b                                     | write it as backup-dir
            ETCD_BACKUP_DIR: /b                               | write it as backup-dir
            backup: {dir: /b}                                 | write it as backup-dir
            peer-secret: s                                    | write it as peer-secret-file
            membership_checks: false                          | write it as membership-checks
            initial_cluster_state: auto                       | write it as initial-cluster-state
            client_transport_security: {auto-tls: true}       | write it as client-transport-security
            metastore: {backup-dir: /b}                       | backup-dir is not read here
            socket-options: {backup-dir: /b}                  | backup-dir is not read here
            peer-transport-security: {membership-checks: no}  | membership-checks is not read here
            name: a;---;backup-dir: /b                        | backup-dir is not read here
            backup-dir: /b;name: a;backup-dir: ""             | line 3 repeats backup-dir
            client-transport-security: {client-cert-auth: true};client-transport-security: {cert-file: c} | line 2 repeats client-transport-security
            peer-transport-security: {client-cert-auth: true};peer-transport-security:                    | line 2 repeats peer-transport-security
            peer-transport-security: {client-cert-auth: true, client-cert-auth: false}                    | line 1 repeats client-cert-auth
            backup-retention: 604800000                       | expected a duration with a unit
            backup-interval: "5"                              | expected a duration with a unit
            """)
    void settingThatWouldBeDroppedOrMisreadStopsTheStart(String lines, String error) {
        assertThatThrownBy(() -> read(lines.replace(';', '\n')))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining(error);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            x: &x {backup-dir: /b};<<: *x                     | --backup-dir=/b
            x: &x {cert-file: c};client-transport-security: *x | --cert-file=c
            agent: {cert-file: c};bcrypt-cost: 5;bcrypt-cost: 6 | --bcrypt-cost=6
            name: a;name: b                                   | --name=b
            data_dir: /d;client_cert_auth: false;backup_dir:  | ''
            backup-dir: "";backup-dir: /b;backup-dir: /b      | --backup-dir=/b
            client-transport-security: {auto-tls: false};client-transport-security: {cert-file: c} | --cert-file=c
            """)
    void repeatedAndUnknownKeysThatLoseNothingAreAccepted(String lines, String flags) throws Exception {
        assertThat(read(lines.replace(';', '\n'))).hasToString(flags);
    }

    @Test
    void printedDurationsAreReadBack() throws Exception {
        Options options = read("backup-retention: 7d\ncorrupt-check-time: 1m\n");

        assertThat(read(PrintedConfig.text(options, ServerConfig.from(options))))
                .hasToString("--corrupt-check-time=60000000000ns --backup-retention=7d");
    }

    @Test
    void keysAreTheNamesOfFlags() throws Exception {
        ServerConfig config = ServerConfig.from(read("""
                name: n1
                data-dir: /var/lib/etcd
                listen-client-urls: http://127.0.0.1:1,http://127.0.0.1:2
                heartbeat-interval: 50
                watch-progress-notify-interval: 600000000000
                quota-backend-bytes: -1
                log-outputs: [stdout, /tmp/x.log]
                unsafe-no-fsync: yes
                auto-compaction-retention: "5m"
                feature-gates: LeaseCheckpoint=true
                storage-engine: memory
                wal-dir:
                """));

        assertThat(config.name()).isEqualTo("n1");
        assertThat(config.dataDir()).isEqualTo(Path.of("/var/lib/etcd"));
        assertThat(config.clients().clientUrls()).hasSize(2);
        assertThat(config.advertiseClientUrls()).hasToString("[http://localhost:2379]");
        assertThat(config.initialCluster().peerUrlsByName()).containsOnlyKeys("n1");
        assertThat(config.heartbeatInterval()).isEqualTo(Duration.ofMillis(50));
        assertThat(config.watchProgressInterval()).isEqualTo(Duration.ofMinutes(10));
        assertThat(config.storage().quotaBytes()).isEqualTo(-1);
        assertThat(config.log().outputs()).containsExactly("stdout", "/tmp/x.log");
        assertThat(config.storage().fsync()).isFalse();
        assertThat(config.autoCompaction()).isEqualTo(new AutoCompaction.Periodic(Duration.ofMinutes(5)));
        assertThat(config.leaseCheckpoints()).isTrue();
    }

    @Test
    void acceptsExponentsEmptyValuesAndMixedCaseKeys() throws Exception {
        Options options = read("""
                quota-backend-bytes: 8.589934592e+09
                corrupt-check-time: 6e+10
                advertise-client-urls: ""
                listen-metrics-urls: ""
                cors: ""
                initial-cluster-state: ""
                Max-Txn-Ops: 5
                client-transport-security: {Auto-TLS: false}
                """);

        assertThat(options.values())
                .isEqualTo(Map.of(
                        Flag.QUOTA_BACKEND_BYTES, "8589934592",
                        Flag.CORRUPT_CHECK_TIME, "60000000000ns",
                        Flag.MAX_TXN_OPS, "5",
                        Flag.AUTO_TLS, "false"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            leader-priority: %s                               | 2               | --leader-priority=2
            leader-priority: %s                               | -2              | --leader-priority=-2
            snapshot-count: %s                                | 10_000          | --snapshot-count=10000
            snapshot-count: %s                                | 1e+06           | --snapshot-count=1000000
            experimental-max-learners: %s                     | 2               | --max-learners=2
            memory-budget: %s                                 | 268435456       | --memory-budget=268435456
            memory-budget: %s                                 | 2.68435456e+08  | --memory-budget=268435456
            corrupt-check-time: %s                            | 60000000000     | --corrupt-check-time=60000000000ns
            pre-vote: %s                                      | False           | --pre-vote=false
            peer-transport-security: {client-cert-auth: %s}   | true            | --peer-client-cert-auth=true
            self-signed-cert-validity: %s                     | 0               | ''
            name: %s                                          | 007             | --name=007
            """)
    void quotesDoNotChangeANumberOrBoolean(String line, String value, String flags) throws Exception {
        for (String quote : List.of("", "'", "\"")) {
            assertThat(read(line.formatted(quote + value + quote))).hasToString(flags);
        }
    }

    @Test
    void aFileExcludesFlagsAndEnvironment() throws Exception {
        Path file = Files.writeString(directory.resolve("a.yaml"), "max-txn-ops: 7\n");

        Options byFlag = Options.of(
                Arguments.parse(List.of("--name=flag", "--config-file", file.toString())),
                Map.of("ETCD_NAME", "variable", "ETCD_MAX_REQUEST_BYTES", "9"));
        Options byVariable =
                Options.of(Arguments.parse(List.of("--name=flag")), Map.of("ETCD_CONFIG_FILE", file.toString()));

        assertThat(byFlag.values()).isEqualTo(Map.of(Flag.MAX_TXN_OPS, "7"));
        assertThat(byFlag.file()).contains(file);
        assertThat(byVariable.values()).isEqualTo(Map.of(Flag.MAX_TXN_OPS, "7"));
    }

    @Test
    void readsNestedTransportSecuritySections() throws Exception {
        Options options = read("""
                client-transport-security:
                  cert-file: server.crt
                  key-file: server.key
                  client-cert-auth: true
                  trusted-ca-file: ca.crt
                  auto-tls: false
                  allowed-hostname: [a.example, b.example]
                  skip-client-san-verification: true
                peer-transport-security:
                  cert-file: peer.crt
                  allowed-cn: [m1, m2]
                  skip-client-san-verification: true
                socket-options:
                  reuse-port: true
                cipher-suites: [TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384]
                """);

        assertThat(options.values())
                .containsEntry(Flag.CERT_FILE, "server.crt")
                .containsEntry(Flag.KEY_FILE, "server.key")
                .containsEntry(Flag.CLIENT_CERT_AUTH, "true")
                .containsEntry(Flag.TRUSTED_CA_FILE, "ca.crt")
                .containsEntry(Flag.AUTO_TLS, "false")
                .containsEntry(Flag.CLIENT_CERT_ALLOWED_HOSTNAME, "a.example,b.example")
                .containsEntry(Flag.PEER_CERT_FILE, "peer.crt")
                .containsEntry(Flag.PEER_CERT_ALLOWED_CN, "m1,m2")
                .containsEntry(Flag.PEER_SKIP_CLIENT_SAN_VERIFICATION, "true")
                .containsEntry(Flag.SOCKET_REUSE_PORT, "true")
                .containsEntry(
                        Flag.CIPHER_SUITES,
                        "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384");
    }

    /** etcd has no flag for this setting. */
    @Test
    void clientsMayBeAllowedByTheirCommonName() throws Exception {
        ServerConfig config = ServerConfig.from(read("""
                listen-client-urls: https://127.0.0.1:1
                client-transport-security: {cert-file: c, key-file: k, trusted-ca-file: ca, allowed-cn: [alice, bob]}
                """));

        assertThat(config.clients().tls().allowed().commonNames()).containsExactly("alice", "bob");
    }

    @Test
    void clientsAndPeersMayBeAllowedByUri() throws Exception {
        ServerConfig config = ServerConfig.from(read("""
                listen-client-urls: https://127.0.0.1:1
                client-transport-security:
                  {cert-file: c, key-file: k, trusted-ca-file: ca, client-cert-auth: true, uri-as-user: true,
                   allowed-uri: ['spiffe://a/b', 'spiffe://a/c']}
                peer-transport-security: {cert-file: c, key-file: k, trusted-ca-file: ca, allowed-uri: ['spiffe://a/d']}
                """));

        assertThat(config.clients().tls().allowed().uris()).containsExactly("spiffe://a/b", "spiffe://a/c");
        assertThat(config.clients().tls().uriAsUser()).isTrue();
        assertThat(config.peers().tls().allowed().uris()).containsExactly("spiffe://a/d");
    }

    /** Ignoring one of these would leave a port open that the operator meant to restrict. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            client-transport-security: {cert-file: c, key-file: k, allowed-uri: ['a:b']}   | requires --trusted-ca-file
            client-transport-security: {trusted-ca-file: ca, uri-as-user: true}            | requires --client-cert-auth
            client-transport-security: {trusted-ca-file: ca, allowed-uri: [example.org/a]} | expected a URI
            peer-transport-security: {cert-file: c, key-file: k, allowed-uri: ['a:b']}     | requires --peer-trusted-ca-file
            peer-transport-security: {auto-tls: true, trusted-ca-file: ca, allowed-uri: ['a:b']} | has no effect with --peer-auto-tls
            """)
    void rejectsUriSettingsThatCannotTakeEffect(String text, String problem) {
        assertThatThrownBy(() -> ServerConfig.from(read(text)))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining(problem);
    }

    @Test
    void acceptsAJsonConfigFile() throws Exception {
        assertThat(read("{\"name\": \"n\", \"max-txn-ops\": 5, \"log-outputs\": [\"stderr\"]}")
                        .values())
                .isEqualTo(Map.of(Flag.NAME, "n", Flag.MAX_TXN_OPS, "5", Flag.LOG_OUTPUTS, "stderr"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "# nothing\n", "---\n", "name:\n"})
    void emptyConfigurationSetsNothing(String text) throws Exception {
        assertThat(read(text).values()).isEmpty();
    }

    @Test
    void unknownKeyIsIgnoredWithAWarning() throws Exception {
        Options options = read("no-such-key: 1\nnames: [a]\nsocket-options: {no-such: 1}\nproxy: 'off'\n");

        assertThat(options.values()).isEmpty();
        assertThat(options.warnings())
                .containsExactly(
                        "unrecognized key in the configuration file: no-such-key",
                        "unrecognized key in the configuration file: names",
                        "unrecognized key in the configuration file: socket-options.no-such");
    }

    /** Uses the keys and values of the sample configuration file that ships with etcd 3.4 to 3.7. */
    @Test
    void filesOfEarlierReleasesAreRead() throws Exception {
        Options options = read("""
                name: 'default'
                data-dir:
                snapshot-count: 10000
                cors:
                discovery:
                discovery-fallback: 'proxy'
                discovery-proxy:
                discovery-srv:
                initial-cluster:
                strict-reconfig-check: false
                enable-pprof: true
                proxy: 'off'
                proxy-failure-wait: 5000
                proxy-read-timeout: 0
                client-transport-security:
                  cert-file:
                  client-cert-auth: false
                  auto-tls: false
                self-signed-cert-validity: 1
                logger: zap
                log-level: debug
                log-outputs: [stderr]
                force-new-cluster: false
                auto-compaction-mode: periodic
                auto-compaction-retention: "1"
                cipher-suites: [
                  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
                  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
                ]
                tls-min-version: 'TLS1.2'
                tls-max-version: 'TLS1.3'
                experimental-max-learners: 2
                experimental-initial-corrupt-check: true
                """);

        ServerConfig config = ServerConfig.from(options);
        assertThat(config.log().level()).isEqualTo("debug");
        assertThat(config.autoCompaction()).isEqualTo(new AutoCompaction.Periodic(Duration.ofHours(1)));
        assertThat(options.get(Flag.FEATURE_GATES)).isEqualTo("InitialCorruptCheck=true");
        assertThat(options.get(Flag.MAX_LEARNERS)).isEqualTo("2");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            name: 5                                   | name: expected a quoted string such as "1", found 5
            heartbeat-interval: "100ms"               | heartbeat-interval: expected an integer of milliseconds such as 100, found the string '100ms'
            heartbeat-interval: "1.5"                 | heartbeat-interval: expected an integer of milliseconds such as 100, found the string '1.5'
            leader-priority: ""                       | leader-priority: expected an integer such as 4, found the string ''
            max-txn-ops: "-1"                         | max-txn-ops: invalid value "-1": parse error; expected an integer such as 128
            heartbeat-interval: 1.5                   | heartbeat-interval: expected an integer of milliseconds such as 100, found 1.5
            max-txn-ops: -1                           | max-txn-ops: invalid value "-1": parse error; expected an integer such as 128
            pre-vote: "maybe"                         | pre-vote: expected true or false, found the string 'maybe'
            log-outputs: stderr                       | log-outputs: expected a list such as [a, b], found the string 'stderr'
            auto-compaction-retention: 1              | auto-compaction-retention: expected a quoted string such as "1", found 1
            feature-gates: Foo=true                   | feature-gates: invalid value "Foo=true": unrecognized feature gate: Foo
            client-transport-security: 5              | client-transport-security: expected a mapping, found 5
            client-transport-security: {cert-fil: x}  | client-transport-security.cert-fil: unknown key; valid keys are allowed-cn, allowed-hostname,
            client-transport-security: {client-cert-auth: 1} | client-transport-security.client-cert-auth: expected true or false, found 1
            client-cert-auth: true                    | client-cert-auth must be set in the client-transport-security block
            client-cert-allowed-cn: x                 | client-cert-allowed-cn must be set in the client-transport-security block
            peer-cert-file: x                         | peer-cert-file must be set in the peer-transport-security block
            peer-transport-security: {allowed-cn: [~]} | each item must be a non-empty string
            peer-transport-security: {allowed-cn: ['']} | each item must be a non-empty string
            peer-transport-security: {allowed-cn: ['a, b']} | each item must be a non-empty string
            a: &a [*a]                                | contains itself
            proxy: 'on'                               | the v2 proxy is not supported
            - a                                       | expected a mapping, found a list
            a: b: c                                   | is not valid YAML
            watch-progress-notify-interval: never     | watch-progress-notify-interval: invalid value "never": parse error; expected a duration such as 30s
            """)
    void rejectsValuesOfTheWrongType(String text, String problem) {
        assertThatThrownBy(() -> read(text)).isInstanceOf(ConfigException.class).hasMessageContaining(problem);
    }

    @Test
    void missingFileIsReportedWithEtcdsMessage() {
        assertThatThrownBy(() -> Options.of(Arguments.parse(List.of("--config-file=/no/such")), Map.of()))
                .isInstanceOf(ConfigException.class)
                .hasMessage("open /no/such: no such file or directory");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            wal-dir: ~                   | ''
            enable-pprof: FALSE          | --enable-pprof=false
            pre-vote: True               | --pre-vote=true
            pre-vote: "no"               | --pre-vote=false
            name: no                     | --name=no
            name: 007                    | --name=007
            enable-v2: [1]               | ''
            client-cert-auth: false      | ''
            self-signed-cert-validity: 0 | ''
            {cert-file: a, client-transport-security: {cert-file: a}}  | --cert-file=a
            client-transport-security: {ca-file: a, trusted-ca-file: ""} | --trusted-ca-file=a
            peer-transport-security: {trusted-ca-file: b, ca-file: a}  | --peer-trusted-ca-file=b
            peer-transport-security: {peer-client-cert-auth: true, client-cert-auth: false} | --peer-client-cert-auth=true
            peer-transport-security: {client-cert-auth: true, peer-client-cert-auth: false} | --peer-client-cert-auth=true
            """)
    void readsYaml11AndOldKeys(String text, String flags) throws Exception {
        assertThat(read(text)).hasToString(flags);
    }

    @Test
    void securityInALaterDocumentIsRejected() {
        assertThatThrownBy(() -> read("name: a\n---\nclient-transport-security: {client-cert-auth: true}"))
                .hasMessageContaining("only the first YAML document");
    }

    @Test
    void unsupportedCipherSuiteIsSkippedOnlyIfAnotherRemains() throws Exception {
        String old = "TLS_RSA_WITH_3DES_EDE_CBC_SHA";
        String good = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";
        Options options = read("cipher-suites: [%s, %s]".formatted(old, good));

        assertThat(ServerConfig.from(options).clients().tls().cipherSuites()).containsExactly(good);
        assertThat(options.warnings()).containsExactly("skipping unsupported TLS cipher suite " + old);
        assertThatThrownBy(() -> ServerConfig.from(read("cipher-suites: [" + old + "]")))
                .hasMessageContaining("only RC4 and 3DES");
    }
}
