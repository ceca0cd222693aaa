package io.metastore.raft.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecordChecksumTest {

    @TempDir
    Path dir;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void detectsCorruptionOfAnyByteWhileOpen(boolean recovered) throws IOException {
        for (int at = 0; at < LogRecord.HEADER_BYTES + 8; at++) {
            assertDetected(recovered, 8, at);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void detectsCorruptionBeyondTheReadAhead(boolean recovered) throws IOException {
        assertDetected(recovered, 200_000, 199_000);
    }

    private void assertDetected(boolean recovered, int bytes, int at) throws IOException {
        Path own = dir.resolve("byte" + at);
        SegmentedLog opened = LogFixture.open(own);
        LogFixture.append(opened, 2, 1, bytes);
        Path file = opened.active().file;
        int offset = opened.active().offsetOf(2);
        LogFixture.append(opened, 3, 2, bytes);
        if (recovered) {
            opened.close();
            opened = LogFixture.open(own);
        }
        try (SegmentedLog log = opened) {
            LogFixture.flip(file, offset + at);

            assertThatThrownBy(() -> log.read(2))
                    .isInstanceOf(LogDamagedException.class)
                    .hasMessageContainingAll(file + " at offset " + offset, "entry 2");
            assertThat(log.termAt(2)).isEqualTo(1);
            assertThat(log.read(3)).isEqualTo(LogFixture.record(3, 2, bytes));
        }
    }

    @Test
    void termsFollowTruncation() throws IOException {
        try (SegmentedLog log = LogFixture.open(dir)) {
            LogFixture.append(log, 1, 1, 8);
            LogFixture.append(log, 4, 2, 8);
            LogFixture.append(log, 6, 4, 8);
            log.truncateSuffix(3);
            LogFixture.append(log, 5, 3, 8);
            log.truncatePrefix(3);
            assertThat(LongStream.rangeClosed(2, 6).map(log::termAt)).containsExactly(0L, 2L, 3L, 3L, 0L);
        }
    }
}
