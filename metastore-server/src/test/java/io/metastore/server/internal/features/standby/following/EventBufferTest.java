package io.metastore.server.internal.features.standby.following;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class EventBufferTest {
    @Test
    void keepsTheOrderAcrossHeapAndFileAndIsBounded(@TempDir Path directory) throws IOException {
        Random random = new Random(1);
        Queue<byte[]> expected = new ArrayDeque<>();
        int refused = 0;
        try (EventBuffer buffer = new EventBuffer(directory.resolve("events"), 2 << 20)) {
            for (int i = 0; i < 300; i++) {
                if (random.nextInt(5) < 2) {
                    assertThat(Arrays.equals(buffer.poll(Duration.ZERO), expected.poll()))
                            .isTrue();
                } else {
                    byte[] response = new byte[random.nextInt(400_000)];
                    Arrays.fill(response, (byte) i);
                    if (buffer.offer(response)) {
                        expected.add(response);
                    } else {
                        refused++;
                    }
                }
                assertThat(buffer.isEmpty()).isEqualTo(expected.isEmpty());
            }
        }
        assertThat(refused).isBetween(1, 100);
        assertThat(directory).isEmptyDirectory();
    }
}
