package io.metastore.storage.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.provider.MethodSource;

/** Arbitrary bytes are either rejected as a log entry or decode to commands that round-trip. */
class LogEntryFuzzTest {

    static Stream<byte[]> seeds() {
        return CommandCodecTest.commands().stream().map(command -> CommandCodec.encode(1, 2, List.of(command)));
    }

    @Test
    void replaysSavedFuzzCorpus() throws IOException {
        for (String line : Files.readAllLines(Path.of("src/test/corpus/log-entry.base64"))) {
            assertThatCode(() -> entry(Base64.getDecoder().decode(line)))
                    .as(line)
                    .doesNotThrowAnyException();
        }
    }

    @MethodSource("seeds")
    @FuzzTest
    void entry(byte[] bytes) {
        EntryCommands read;
        try {
            read = CommandCodec.decode(ByteBuffer.wrap(bytes));
        } catch (UnreadableEntryException refused) {
            return;
        }
        byte[] written = CommandCodec.encode(read.memberId(), read.sequence(), read.commands());
        assertThat(CommandCodec.decode(ByteBuffer.wrap(written))).isEqualTo(read);
    }
}
