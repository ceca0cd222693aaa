package io.metastore.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.internal.json.JsonText;
import io.metastore.server.config.value.LogRotation;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Sizes, paths and URL lists mean the same in a flag, a variable, a file and the embedding API. */
class InputFormsTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({
        "MEMORY_BUDGET, 512Mi, 536870912",
        "MEMORY_BUDGET, 512MB, 512000000",
        "QUOTA_BACKEND_BYTES, 8 GiB, 8589934592",
        "QUOTA_BACKEND_BYTES, -1, -1",
        "MAX_REQUEST_BYTES, 1.5m, 1572864",
        "STORAGE_CACHE_BYTES, 1G, 1073741824",
        "STORAGE_WRITE_BUFFER_BYTES, 4096kB, 4096000",
        "AUDIT_LOG_MAX_MEGABYTES, 1GiB, 1024",
        "AUDIT_LOG_MAX_MEGABYTES, 7, 7",
        "SNAPSHOT_TRANSFER_MEGABYTES, 100KiB, 1",
        "STORAGE_COMPACTION_MEGABYTES, 0B, 0"
    })
    void sizesTakeUnits(Flag flag, String text, String expected) throws Exception {
        for (Callable<Options> source : sources(flag, text)) {
            assertThat(source.call().get(flag)).isEqualTo(expected);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"1,5G", "1.5", "-1G", "G", "8Gbit", "99999999999T"})
    void invalidSizeIsRefused(String text) {
        for (Callable<Options> source : sources(Flag.QUOTA_BACKEND_BYTES, text)) {
            assertThatThrownBy(() -> ServerConfig.from(source.call()))
                    .hasMessageFindingMatch("a size such as|out of range");
        }
    }

    @Test
    void countsTakeNoUnit() {
        for (Callable<Options> source : sources(Flag.MAX_TXN_OPS, "1k")) {
            assertThatThrownBy(() -> ServerConfig.from(source.call())).hasMessageContaining("1k");
        }
    }

    @Test
    void logRotationSizeTakesAUnit() {
        assertThat(LogRotation.parse("{\"maxsize\": \"1GiB\"}", new ArrayList<>())
                        .map(LogRotation::maxBytes))
                .contains(1L << 30);
    }

    @ParameterizedTest
    @ValueSource(strings = {"http://a:1,http://b:2,", "HTTP://a:1, Http://b:2", " http://a:1/ ,, http://b:2/, "})
    void urlListsAreNormalized(String text) throws Exception {
        for (Callable<Options> source : sources(Flag.ADVERTISE_CLIENT_URLS, text)) {
            assertThat(ServerConfig.from(source.call()).advertiseClientUrls())
                    .map(URI::toString)
                    .containsExactly("http://a:1", "http://b:2");
        }
        for (Callable<Options> source : sources(Flag.STANDBY_OF, text)) {
            assertThat(ServerConfig.from(source.call()).standby().orElseThrow().endpoints())
                    .containsExactly("http://a:1", "http://b:2");
        }
    }

    @Test
    void initialClusterIsNormalized() throws Exception {
        assertThat(InitialCluster.of("A=HTTP://a:1/, b = http://b:2, ", "")).hasToString("A=http://a:1,b=http://b:2");
    }

    @Test
    void fileTakesUrlsAsASequence() throws Exception {
        assertThat(ofFile("advertise-client-urls:\n- http://a:1\n- http://b:2").get(Flag.ADVERTISE_CLIENT_URLS))
                .isEqualTo("http://a:1,http://b:2");
        assertThat(ServerConfig.from(ofFile("initial-cluster:\n- a=http://a:1\n- b=http://b:2"))
                        .initialCluster())
                .hasToString("a=http://a:1,b=http://b:2");
    }

    @ParameterizedTest
    @EnumSource(names = {"DATA_DIR", "WAL_DIR", "BACKUP_DIR", "AUDIT_LOG", "PEER_SECRET_FILE", "STANDBY_KEY", "NAME"})
    void pathWithALineBreakIsRefused(Flag flag) {
        for (String path : List.of("data\r", "data\n", "da\nta")) {
            for (Callable<Options> source : sources(flag, path)) {
                assertThatThrownBy(() -> ServerConfig.from(source.call()))
                        .hasMessageContaining("--" + flag.flagName() + " has a line break");
            }
        }
        assertThatThrownBy(() -> ServerConfig.from(ofVariables(Map.of("ETCD_LOG_OUTPUTS", "etcd.log\r"))))
                .hasMessageContaining("--log-outputs has a line break");
        assertThatThrownBy(() -> ofVariables(Map.of("ETCD_CONFIG_FILE", "etcd.yaml\r")))
                .hasMessageContaining("--config-file has a line break");
    }

    @ParameterizedTest
    @CsvSource({
        "ETCD_PEER_SECRET, ETCD_PEER_SECRET_FILE",
        "ETCD_PEERSECRETFILE, ETCD_PEER_SECRET_FILE",
        "METASTORE_PEER_SECRET, ETCD_PEER_SECRET_FILE",
        "ETCD_BACKUP, ETCD_BACKUP_DIR",
        "ETCD_TRUSTED_CAFILE, ETCD_TRUSTED_CA_FILE"
    })
    void misspelledVariableIsRefusedUnlessItsSettingIsThere(String name, String right) throws Exception {
        String file = Files.writeString(directory.resolve("empty.yaml"), "").toString();
        for (Map<String, String> variables :
                List.of(Map.of(name, "hunter2"), Map.of(name, "hunter2", "ETCD_CONFIG_FILE", file))) {
            assertThatThrownBy(() -> ofVariables(variables))
                    .hasMessageContainingAll(name, right)
                    .hasMessageNotContaining("hunter2");
        }
        assertThat(ofVariables(Map.of(name, "hunter2", right, "path")).values()).containsValue("path");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ETCD_PORT", "ETCD_BACKUP_PORT", "ETCD_BACKUP_SERVICE_HOST", "ETCD_PEER_SERVICE_HOST",
                        "ETCD_PEER_PORT_2380_TCP",
                "ETCD_PEER_SECRET_PORT", "ETCD_CLIENT_DEBUG", "ETCD_ROOT_PASSWORD", "ETCD_DISASTER_RECOVERY",
                        "ETCD_SNAPSHOTS_DIR"
            })
    void variableOfAnotherToolOnlyWarns(String name) throws Exception {
        assertThat(ofVariables(Map.of(name, "tcp://10.0.0.1:2379")).warnings())
                .containsExactly("unrecognized environment variable " + name);
    }

    @Test
    void emptyVariableIsUnset() throws Exception {
        assertThat(ofVariables(Map.of("ETCD_BACKUP_DIR", "")).warnings())
                .containsExactly("ignoring empty environment variable ETCD_BACKUP_DIR");
    }

    private static Options ofVariables(Map<String, String> variables) throws Exception {
        return Options.of(Arguments.parse(List.of()), variables);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "http:/a:1",
                "http//a:1",
                "htp://a:1",
                "http:a:1",
                "http://a:1;http://b:2",
                "http://a:1 http://b:2",
                "http://a:1/v3",
                "http://a:70000",
                "http://",
                ",,"
            })
    void mistypedUrlIsRefusedByName(String text) {
        for (Flag flag : List.of(Flag.ADVERTISE_CLIENT_URLS, Flag.STANDBY_OF)) {
            for (Callable<Options> source : sources(flag, text)) {
                assertThatThrownBy(() -> ServerConfig.from(source.call())).hasMessageContaining(text);
            }
        }
    }

    @Test
    void syntaxErrorNamesANoBreakSpace() {
        assertThatThrownBy(() -> ofFile("# member\nname:\u00a0a\ndata-dir: a"))
                .hasMessageContaining("line 2 has a no-break space");
    }

    private List<Callable<Options>> sources(Flag flag, String text) {
        return List.of(
                () -> Options.of(Arguments.parse(List.of("--" + flag.flagName(), text)), Map.of()),
                () -> Options.of(Arguments.parse(List.of()), Map.of(flag.environmentName(), text)),
                () -> ofFile(flag.flagName() + ": " + JsonText.quote(text)),
                () -> Options.of(Map.of(flag, text)));
    }

    private Options ofFile(String yaml) throws Exception {
        Path file = Files.writeString(directory.resolve("config.yaml"), yaml);
        return Options.of(Arguments.parse(List.of("--config-file=" + file)), Map.of());
    }
}
