package io.metastore.server.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.provider.MethodSource;

/** Every configuration file must be read or rejected with a message, with memory in proportion to its size. */
class ConfigFileFuzzTest {
    private static final String NESTED = "x: " + "[".repeat(5000) + "]".repeat(5000);
    private static final String ALIASES =
            "x: &x " + "s".repeat(60_000) + "\ncipher-suites: [" + "*x,".repeat(2000) + "]";
    private static final String MERGES =
            "a: &a [" + "1,".repeat(1000) + "]\nb: &b [" + "*a,".repeat(20) + "]\nc: [" + "*b,".repeat(20) + "]";
    private static final String DIGITS = "x: " + "1".repeat(200_000);

    @TempDir
    static Path directory;

    static Stream<byte[]> seeds() {
        return Stream.of(
                        "name: m1\nlog-outputs: [stderr]\nb: &b {cert-file: c}\nclient-transport-security: {<<: *b}\n",
                        "{\"quota-backend-bytes\": 8.5e+09, \"grpc-keepalive-timeout\": \"1h2m\"}",
                        NESTED,
                        ALIASES,
                        MERGES,
                        DIGITS,
                        "snapshot-count: " + "1".repeat(60_000),
                        "grpc-keepalive-timeout: " + "1".repeat(60_000) + "s",
                        "- ".repeat(5000))
                .map(text -> text.getBytes(UTF_8));
    }

    @MethodSource("seeds")
    @FuzzTest
    void file(byte[] content) throws IOException {
        Path file = Files.write(directory.resolve("fuzzed.yaml"), content);
        readOrRefuse(file); // loads the classes
        long before = allocatedBytes();
        readOrRefuse(file);
        assertThat(allocatedBytes() - before).isLessThan((16 << 20) + 200L * content.length);
    }

    private static void readOrRefuse(Path file) {
        try {
            ConfigFile.read(file);
        } catch (ConfigException refused) {
            assertThat(refused.getMessage()).contains(file.toString());
        }
    }

    @Test
    void refusalNamesTheLimit() {
        Map.of(
                        NESTED, "line 1: configuration file exceeds 32 levels of nesting",
                        ALIASES, "line 2: configuration file exceeds 1048576 characters, with aliases expanded",
                        MERGES, "line 3: configuration file exceeds 100000 keys and values",
                        DIGITS, "line 1: configuration file exceeds 65536 characters in one value")
                .forEach((text, reason) -> assertThatThrownBy(() -> read(text))
                        .isInstanceOf(ConfigException.class)
                        .hasMessageContaining(reason));
    }

    @Test
    void filesAtTheLimitsAreRead() throws Exception {
        String longest = "1".repeat(65_536);

        assertThat(read("x: " + "[".repeat(31) + "]".repeat(31) + "\nname: m1").valueOf(Flag.NAME))
                .isEqualTo("m1");
        assertThat(read("x: &x " + longest + "\nname: *x").valueOf(Flag.NAME)).isEqualTo(longest);
        assertThat(read("x: [" + "a,".repeat(99_995) + "]\nname: m1").valueOf(Flag.NAME))
                .isEqualTo("m1");
    }

    private static Settings read(String text) throws IOException, ConfigException {
        return ConfigFile.read(Files.writeString(directory.resolve("etcd.yaml"), text));
    }

    private static long allocatedBytes() {
        return ((ThreadMXBean) ManagementFactory.getThreadMXBean()).getCurrentThreadAllocatedBytes();
    }
}
