package io.metastore.storage.mvcc.internal.cache;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SpillCorruptionTest {
    private static final byte[] KEY = {1, 2, 3};
    private static final int HASH = KeyedBytes.hash(KEY);

    private Path path;
    private SpillFile file;
    private SpillRegion region;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        path = Files.createFile(directory.resolve("spill"));
        file = new SpillFile(
                FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE), SpillRegion.MIN_BYTES);
        region = new SpillRegion(file, 0, SpillRegion.MIN_BYTES, Long.MAX_VALUE);
    }

    @AfterEach
    void close() {
        file.close();
    }

    @Test
    void everyFlippedBitIsAReportedMiss() throws IOException {
        spill(1);
        byte[] content = Files.readAllBytes(path);
        for (int bit = 0; bit < 8 * content.length; bit++) {
            byte[] corrupt = content.clone();
            corrupt[bit / 8] ^= (byte) (1 << (bit % 8));
            overwrite(corrupt);
            assertThat(read()).as("bit %d", bit).isNull();
        }
        overwrite(content);
        assertThat(read()).isNotNull();
        assertThat(file.corruptReads()).isEqualTo(8L * content.length);
    }

    @Test
    void lostWriteDoesNotBringBackAnOlderValue() throws IOException {
        spill(1);
        byte[] older = Files.readAllBytes(path);
        region.clear();
        spill(2);
        overwrite(older);

        assertThat(read()).isNull();
        assertThat(file.corruptReads()).isOne();
    }

    @Test
    void corruptLengthIsDetectedWhenItsSegmentIsReused() throws IOException {
        spill(1);
        byte[] corrupt = Files.readAllBytes(path);
        Arrays.fill(corrupt, (byte) 0x7f);
        overwrite(corrupt);
        for (int written = 0; written <= SpillRegion.MIN_BYTES; written += corrupt.length) {
            spill(2);
        }

        assertThat(file.corruptReads()).isOne();
        assertThat(read()).isNotNull();
    }

    private void spill(int value) {
        KeyedBytes records = new KeyedBytes(16 << 10, KeyedBytes.EvictionListener.NONE);
        int position = records.add(KEY, HASH, 600);
        records.write(position, 0, new byte[] {(byte) value}, 0, 1);
        ByteBuffer chunk = records.chunk(position);
        region.evicted(HASH, chunk, 0, KeyedBytes.sizeAt(chunk.array(), 0));
        region.settle();
    }

    private void overwrite(byte[] content) throws IOException {
        Files.write(path, content, StandardOpenOption.WRITE);
    }

    private byte @Nullable [] read() {
        return region.read(region.find(HASH), KEY, HASH);
    }
}
