package io.metastore.raft.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class HighWaterMarkTest {

    @TempDir
    Path dir;

    private Path mark() {
        return dir.resolve("mark");
    }

    private SegmentedLog open(String name, boolean fsync) throws IOException {
        return SegmentedLog.open(
                dir.resolve(name), LogFixture.SMALL.withFsync(fsync).withHighWaterMark(mark()), false);
    }

    private void copy(SegmentedLog log) throws IOException {
        LogFixture.crash(log, dir.resolve("log"), dir.resolve("copy"));
    }

    private void awaitMark(long index) throws Exception {
        while (true) {
            try (StableMark mark = StableMark.open(mark())) {
                if (mark.position() != null && mark.position().lastIndex() == index) {
                    return;
                }
            }
            TimeUnit.MILLISECONDS.sleep(10);
        }
    }

    @Test
    void refusesAnOlderCopyWithoutACleanShutdown() throws Exception {
        try (SegmentedLog log = open("log", true)) {
            LogFixture.append(log, 5, 1, 8);
            copy(log);
            LogFixture.append(log, 6, 1, 8);
            awaitMark(6);

            for (boolean fsync : List.of(true, false, true)) {
                assertThatThrownBy(() -> open("copy", fsync))
                        .isInstanceOf(LogDamagedException.class)
                        .hasMessageContainingAll("older copy", "entry 5", "entry 6", mark().toString());
            }
        }
    }

    @Test
    void refusesAnOlderCopyThatHasMoreEntries() throws Exception {
        try (SegmentedLog log = open("log", true)) {
            LogFixture.append(log, 9, 1, 8);
            copy(log);
            log.truncateSuffix(3);
            LogFixture.append(log, 4, 2, 8);
        }
        assertThatThrownBy(() -> open("copy", true)).hasMessageContaining("older copy");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void acceptsALogThatShrankAfterTheMark(boolean reset) throws Exception {
        try (SegmentedLog log = open("log", true)) {
            LogFixture.append(log, 50, 1, 1000);
        }
        byte[] stale = Files.readAllBytes(mark());
        try (SegmentedLog log = open("log", true)) {
            if (reset) {
                log.reset(4);
            } else {
                log.truncateSuffix(3);
            }
            copy(log);
        }
        Files.write(mark(), stale);
        try (SegmentedLog log = open("copy", true)) {
            assertThat(log.lastIndex()).isEqualTo(3);
        }
    }

    @Test
    void acceptsTheLossOfEntriesWrittenWithoutFsync() throws Exception {
        open("log", true).close();
        try (SegmentedLog log = open("log", false)) {
            copy(log);
            LogFixture.append(log, 5, 1, 8);
        }
        try (SegmentedLog log = open("copy", true)) {
            assertThat(log.lastIndex()).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void recreatesAMissingOrTornMark(boolean torn) throws Exception {
        try (SegmentedLog log = LogFixture.open(dir.resolve("log"))) {
            LogFixture.append(log, 5, 1, 8);
        }
        if (torn) {
            Files.writeString(mark(), "x".repeat(530));
        }
        try (SegmentedLog log = open("log", true)) {
            LogFixture.assertHolds(log, 1, 5, 1, 8);
            awaitMark(5);
        }
    }
}
