package io.metastore.raft.internal.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ChunkWindowTest {
    private final ChunkWindow window = new ChunkWindow(3);

    @Test
    void growsOnlyWithFastFullChunksAndShrinksWithSlowResponses() throws InterruptedException {
        assertThat(sizesAfter(Duration.ofMillis(10), false)).containsExactly(1, 1, 1);
        assertThat(sizesAfter(Duration.ofMillis(10), true)).containsExactly(2, 3, 3);
        assertThat(sizesAfter(Duration.ofSeconds(1), true)).containsExactly(2, 1, 1);
    }

    private List<Integer> sizesAfter(Duration latency, boolean fullChunk) throws InterruptedException {
        List<Integer> sizes = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            window.acquire();
            window.release(latency.toNanos(), fullChunk);
            sizes.add(window.available());
        }
        return sizes;
    }

    @Test
    void chunksFitTheBandwidth() {
        ChunkWindow sized = new ChunkWindow(1);
        for (int bytesPerSecond : new int[] {20_000, 250_000, 30_000}) {
            for (int i = 0; i < 10; i++) {
                sized.received(sized.chunkBytes(), 1_000_000_000L * sized.chunkBytes() / bytesPerSecond);
            }
            assertThat(sized.chunkBytes()).isBetween(bytesPerSecond, 2 * bytesPerSecond);
        }
    }
}
