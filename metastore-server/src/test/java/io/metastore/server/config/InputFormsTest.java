package io.metastore.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
import org.junit.jupiter.params.provider.ValueSource;

/** Sizes and URL lists mean the same in a flag, a variable, a file and the embedding API. */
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
                () -> ofFile(flag.flagName() + ": '" + text + "'"),
                () -> Options.of(Map.of(flag, text)));
    }

    private Options ofFile(String yaml) throws Exception {
        Path file = Files.writeString(directory.resolve("config.yaml"), yaml);
        return Options.of(Arguments.parse(List.of("--config-file=" + file)), Map.of());
    }
}
