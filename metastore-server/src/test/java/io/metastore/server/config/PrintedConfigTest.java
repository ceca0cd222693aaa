package io.metastore.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(10)
class PrintedConfigTest {

    @TempDir
    Path directory;

    private static Options options(Map<String, String> environment, String... line) throws Exception {
        return Options.of(Arguments.parse(List.of(line)), environment);
    }

    private static String printed(Options options) throws Exception {
        return PrintedConfig.text(options, ServerConfig.from(options));
    }

    @Test
    void printsTheSourceOfEachSettingAndEffectiveDefaults() throws Exception {
        Options options = options(
                Map.of("ETCD_MAX_TXN_OPS", "7", "ETCD_PRINT_CONFIG", "true"),
                "--print-config",
                "--name=m1",
                "--client-cert-auth",
                "--trusted-ca-file=ca",
                "--cert-file=c",
                "--key-file=k",
                "--listen-metrics-urls=https://127.0.0.1:1",
                "--backend-batch-limit=5");

        assertThat(printed(options).lines())
                .contains(
                        "# warning: --backend-batch-limit has no effect: the storage engine is not bbolt",
                        "# warning: cannot set special environment variable ETCD_PRINT_CONFIG",
                        "name: \"m1\"  # command line",
                        "backend-batch-limit: 5  # command line",
                        "max-txn-ops: 7  # environment",
                        "# data-dir: \"m1.etcd\"",
                        "# initial-cluster: \"m1=http://localhost:2380\"",
                        "# quota-backend-bytes: 2147483648",
                        "# grpc-keepalive-interval: 30000000000",
                        "client-transport-security:",
                        "  client-cert-auth: true  # command line",
                        "#   auto-tls: false",
                        "# peer-transport-security:")
                .noneMatch(line -> line.contains("print-config: ") || line.contains("backend-batch-interval"));
    }

    @Test
    void printedConfigIsEquivalentToTheFlags() throws Exception {
        for (Options options : List.of(
                options(Map.of()),
                options(
                        Map.of("ETCD_QUOTA_BACKEND_BYTES", "-1"),
                        "--name=m\\\"1",
                        "--listen-client-urls=http://127.0.0.1:1,https://127.0.0.1:2",
                        "--advertise-client-urls=http://127.0.0.1:1",
                        "--watch-progress-notify-interval=1m30s",
                        "--cors=http://a:1,http://b:2",
                        "--cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
                        "--log-outputs=stdout,/tmp/x.log",
                        "--feature-gates=LeaseCheckpoint=true",
                        "--socket-reuse-port",
                        "--cert-file=c",
                        "--key-file=k",
                        "--client-cert-allowed-hostname=a,b",
                        "--trusted-ca-file=ca",
                        "--peer-cert-file=pc",
                        "--peer-key-file=pk",
                        "--audit-log=a.log"))) {
            Path file = Files.writeString(directory.resolve("metastore.yaml"), printed(options));

            Options read = options(Map.of(), "--config-file=" + file);

            assertThat(read.warnings()).isEmpty();
            assertThat(ServerConfig.from(read)).isEqualTo(ServerConfig.from(options));
            assertThat(printed(read)).contains(options.isSet(Flag.NAME) ? "  # configuration file" : "# name: ");
        }
    }
}
