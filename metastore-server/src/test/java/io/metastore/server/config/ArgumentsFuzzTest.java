package io.metastore.server.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.provider.MethodSource;

/** Every command line must be parsed or rejected with a message, never with a stack trace. */
class ArgumentsFuzzTest {

    static Stream<byte[]> seeds() {
        return Stream.of(
                        "--name m1 --listen-client-urls=http://127.0.0.1:2379,unix://a:0,https://[::1]:1",
                        "--grpc-keepalive-timeout=1h2m3.5s --quota-backend-bytes 0x10 -enable-pprof=T",
                        "--feature-gates=LeaseCheckpoint=true --snapshot-count=1_000 -- -h")
                .map(text -> text.getBytes(UTF_8));
    }

    @Test
    void replaysSavedFuzzCorpus() throws IOException {
        for (String line : Files.readAllLines(Path.of("src/test/corpus/arguments.base64"))) {
            assertThatCode(() -> line(Base64.getDecoder().decode(line)))
                    .as(line)
                    .doesNotThrowAnyException();
        }
    }

    @MethodSource("seeds")
    @FuzzTest
    void line(byte[] line) {
        try {
            Arguments.parse(List.of(new String(line, UTF_8).split(" ", -1)));
        } catch (Arguments.UsageException | ConfigException refused) {
            assertThat(refused.getMessage()).isNotBlank();
        }
    }
}
