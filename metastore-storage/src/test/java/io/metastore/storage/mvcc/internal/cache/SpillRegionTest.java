package io.metastore.storage.mvcc.internal.cache;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SpillRegionTest {
    private static final int REGION_BYTES = 64 << 20;

    @Test
    void fileGrowsWithTheKeysAndNotWithTheirUpdates(@TempDir Path directory) throws IOException {
        Path path = Files.createFile(directory.resolve("spill"));
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            SpillRegion region = new SpillRegion(new SpillFile(channel, REGION_BYTES), 0, REGION_BYTES, Long.MAX_VALUE);
            for (int i = 0; i < 10_000; i++) {
                spill(region, i % 100);
            }
            assertThat(channel.size()).isLessThanOrEqualTo(SpillRegion.MIN_BYTES);
            assertThat(readable(region, 100)).isEqualTo(100);

            for (int i = 0; i < 10_000; i++) {
                spill(region, i % 5_000);
            }
            assertThat(readable(region, 5_000)).isEqualTo(5_000);
        }
    }

    private static void spill(SpillRegion region, int number) {
        byte[] key = key(number);
        KeyedBytes records = new KeyedBytes(16 << 10, KeyedBytes.EvictionListener.NONE);
        ByteBuffer chunk = records.chunk(records.add(key, KeyedBytes.hash(key), 600));
        region.evicted(KeyedBytes.hash(key), chunk, 0, KeyedBytes.sizeAt(chunk.array(), 0));
        region.settle();
    }

    private static long readable(SpillRegion region, int keys) {
        return IntStream.range(0, keys)
                .mapToObj(SpillRegionTest::key)
                .filter(key -> {
                    long found = region.find(KeyedBytes.hash(key));
                    return found != SpillRegion.NONE && region.read(found, key, KeyedBytes.hash(key)) != null;
                })
                .count();
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }
}
