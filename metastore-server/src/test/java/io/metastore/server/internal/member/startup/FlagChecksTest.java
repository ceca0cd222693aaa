package io.metastore.server.internal.member.startup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.server.Main;
import io.metastore.server.config.Arguments;
import io.metastore.server.config.Options;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.StartException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class FlagChecksTest {
    private static void check(String line) throws Exception {
        FlagChecks.run(ServerConfig.from(Options.of(Arguments.parse(List.of(line.split(" "))), Map.of())), null);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --initial-cluster-state=auto                                      | HTTP/2 proxy between members, use --initial-cluster-state=new
            --initial-cluster-state=auto --peer-auto-tls                      | To keep --peer-auto-tls, use --initial-cluster-state=new
            --initial-cluster-state=auto --peer-cert-file=c --peer-key-file=k | Set --peer-trusted-ca-file
            --storage-cache-bytes=1KiB                                        | below the minimum
            --storage-cache-bytes=8MiB --storage-write-buffer-bytes=8MiB      | exceeds
            --auth-token=jtw                                                  | unknown token type
            --auth-token=jwt,sign-method=RS256                                | priv-key or pub-key
            --listen-metrics-urls=http://localhost:2379                       | its own port
            """)
    void refusalNamesItsRemedy(String line, String remedy) {
        assertThatThrownBy(() -> check(line)).isInstanceOf(StartException.class).hasMessageContaining(remedy);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--initial-cluster-state=auto --peer-secret-file=/elsewhere/secret",
                "--auth-token=jwt,sign-method=RS256,priv-key=/elsewhere/key",
                "--storage-engine=memory --storage-cache-bytes=1KiB",
                "--listen-peer-urls=http://127.0.0.1:0 --listen-metrics-urls=http://127.0.0.1:0"
            })
    void usableFlagsPassWithoutTheirFiles(String line) {
        assertThatCode(() -> check(line)).doesNotThrowAnyException();
    }

    @Test
    void printConfigRunsTheChecks() throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Main.class.getName(),
                        "--initial-cluster-state=auto",
                        "--print-config")
                .redirectErrorStream(true)
                .start();

        assertThat(new String(process.getInputStream().readAllBytes(), UTF_8)).contains("Add --peer-secret-file=");
        assertThat(process.waitFor()).isOne();
    }
}
