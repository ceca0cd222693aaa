package io.metastore.storage.mvcc.internal.cache;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Ints;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeyedBytesTest {

    /** Adds, replaces and removes far more records than fit, of varied lengths, and checks each hit against a map. */
    @ParameterizedTest
    @ValueSource(ints = {0, 32 << 10, 64 << 10})
    void lookupReturnsTheStoredPayload(int directBytes) {
        KeyedBytes records = new KeyedBytes(64 << 10, KeyedBytes.EvictionListener.NONE, new Slabs(directBytes));
        Map<String, byte[]> model = new HashMap<>();
        Random random = new Random(11);
        int found = 0;
        for (int step = 0; step < 300_000; step++) {
            String text = "k".repeat(random.nextInt(3) * 9) + (int) Math.abs(random.nextGaussian() * 100);
            byte[] key = text.getBytes(StandardCharsets.UTF_8);
            int hash = KeyedBytes.hash(key);
            int position = records.find(key, hash);
            if (position != KeyedBytes.NONE) {
                found++;
                assertThat(records.payload(position)).as("step %d", step).isEqualTo(model.get(text));
                switch (random.nextInt(4)) {
                    case 0 -> records.touch(position);
                    case 1 -> records.remove(position);
                    case 2 -> {
                        records.removeHash(hash);
                        assertThat(records.find(key, hash)).isEqualTo(KeyedBytes.NONE);
                    }
                    default -> {}
                }
            } else {
                byte[] payload = new byte[random.nextInt(200)];
                random.nextBytes(payload);
                int added = records.add(key, hash, payload.length);
                records.write(added, 0, payload, 0, payload.length);
                model.put(text, payload);
            }
        }
        assertThat(found).as("hits").isGreaterThan(30_000);
        assertThat(records.size()).isBetween(50, (64 << 10) / 16);
    }

    @Test
    void isFullWhenNextRecordCausesEviction() {
        KeyedBytes records = new KeyedBytes(16 << 10, KeyedBytes.EvictionListener.NONE);
        int added = 0;
        while (!records.isFullFor(4, 100)) {
            byte[] key = {(byte) added, (byte) (added >> 8), 0, 0};
            records.add(key, KeyedBytes.hash(key), 100);
            added++;
            assertThat(records.size()).isEqualTo(added);
        }
        assertThat(added).isEqualTo(8 * (2048 / 120));
        byte[] one = {1, 1, 1, 1};
        records.add(one, KeyedBytes.hash(one), 100);
        assertThat(records.size()).isLessThan(added);
    }

    @Test
    void acceptsRecordsUpToHalfAChunk() {
        KeyedBytes records = new KeyedBytes(16 << 10, KeyedBytes.EvictionListener.NONE);
        assertThat(records.takes(10, 900)).isTrue();
        assertThat(records.takes(10, 1100)).isFalse();
        assertThat(records.takes(KeyedBytes.MAX_KEY_BYTES, 100)).isTrue();
        assertThat(records.takes(KeyedBytes.MAX_KEY_BYTES + 1, 100)).isFalse();
        assertThat(new KeyedBytes(0, KeyedBytes.EvictionListener.NONE).takes(1, 1))
                .isFalse();
        assertThat(new KeyedBytes((16 << 10) - 1, KeyedBytes.EvictionListener.NONE).takes(1, 1))
                .isFalse();
    }

    @Test
    void shardsScaleWithCapacityAndShareKeysEvenly() {
        assertThat(KeyedBytes.parts(0)).isEqualTo(1);
        assertThat(KeyedBytes.parts(16 << 10)).isEqualTo(1);
        assertThat(KeyedBytes.parts(64 << 20)).isEqualTo(64);
        int[] counts = new int[64];
        for (int i = 0; i < 64_000; i++) {
            byte[] key = ("key/" + i).getBytes(StandardCharsets.UTF_8);
            counts[KeyedBytes.part(KeyedBytes.hash(key), counts.length)]++;
        }
        assertThat(Arrays.stream(counts).max().orElseThrow()).isLessThan(1300);
    }

    /** The first keys stay, as a store's settings do, while the others come and go. */
    @Test
    void reusesTheSpaceOfRemovedRecordsWithoutEvicting() {
        Slabs slabs = new Slabs(1 << 20);
        KeyedBytes records = new KeyedBytes(1 << 20, KeyedBytes.EvictionListener.NONE, slabs);
        for (int i = 0; i < 100_000; i++) {
            records.add(Ints.toByteArray(i), KeyedBytes.hash(Ints.toByteArray(i)), 100);
            if (i >= 2000) {
                byte[] old = Ints.toByteArray(i - 500);
                records.remove(records.find(old, KeyedBytes.hash(old)));
            }
        }
        assertThat(records.size()).isEqualTo(2000);
        assertThat(slabs.allocate(512 << 10).isDirect()).as("half is unused").isTrue();
        assertThat(records.releasableBytes()).isZero();

        for (int i = 0; i < 1500; i++) {
            records.removeHash(KeyedBytes.hash(Ints.toByteArray(i)));
        }
        assertThat(records.releasableBytes()).isEqualTo(512 << 10);
    }

    @Test
    void releasedMapReturnsItsSlabs() {
        Slabs slabs = new Slabs(17 << 10);
        KeyedBytes records = new KeyedBytes(16 << 10, KeyedBytes.EvictionListener.NONE, slabs);
        for (int pass = 0; pass < 2; pass++) {
            assertThat(records.isFull()).isFalse();
            for (byte i = 0; i < 100; i++) {
                byte[] key = {i};
                assertThat(records.find(key, KeyedBytes.hash(key))).isEqualTo(KeyedBytes.NONE);
                records.add(key, KeyedBytes.hash(key), 500);
            }
            assertThat(records.isFull()).isTrue();
            records.release(hash -> {});
        }
        assertThat(slabs.allocate(17 << 10).isDirect()).isTrue();
        assertThat(slabs.allocate(1).isDirect()).as("beyond the limit").isFalse();
    }
}
