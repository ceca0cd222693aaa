package io.metastore.storage.bolt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Reading a corrupt file must either return entries or throw a BoltException. */
class BoltDamageTest {
    private static final int PAGE = BoltFormat.PAGE_BYTES;
    private static final int OVERFLOW_AT = 12;
    private static final byte[] GOOD = good();
    /** The pages with headers and elements, where corruption affects parsing. */
    private static final int[] PAGES = pages();

    private static byte[] good() {
        SortedMap<byte[], byte[]> table = BoltFixture.table();
        for (int i = 0; i < 900; i++) {
            table.put(ByteBuffer.allocate(40).putInt(i).array(), new byte[i % 100 == 0 ? 70_000 : 30]);
        }
        SortedMap<String, SortedMap<byte[], byte[]>> buckets = new TreeMap<>();
        buckets.put("key", table);
        buckets.put("meta", BoltFixture.table());
        return BoltFixture.write(buckets);
    }

    private static int[] pages() {
        ByteBuffer file = ByteBuffer.wrap(GOOD).order(ByteOrder.LITTLE_ENDIAN);
        return IntStream.iterate(
                        0, page -> page < GOOD.length / PAGE, page -> page + 1 + file.getInt(page * PAGE + OVERFLOW_AT))
                .toArray();
    }

    @Property(tries = 400)
    void corruptFileIsReadOrRejected(@ForAll long seed) {
        Random random = new Random(seed);
        byte[] file = GOOD.clone();
        for (int i = 0; i <= random.nextInt(20); i++) {
            int page = PAGES[random.nextInt(PAGES.length)];
            file[page * PAGE + random.nextInt(random.nextBoolean() ? 64 : PAGE)] = (byte) random.nextInt();
        }
        readOrRefuse(file);
    }

    @Property(tries = 100)
    void randomBytesAreRejected(@ForAll byte[] noise) {
        byte[] file = Arrays.copyOf(noise, 3 * PAGE);
        assertThatThrownBy(() -> BoltFixture.read(file)).isInstanceOf(BoltException.class);
        byte[] withMetas = Arrays.copyOf(GOOD, GOOD.length);
        Arrays.fill(withMetas, 2 * PAGE, withMetas.length, (byte) 0);
        System.arraycopy(file, 0, withMetas, rootPage() * PAGE, PAGE);
        assertThatThrownBy(() -> BoltFixture.read(withMetas)).isInstanceOf(BoltException.class);
    }

    private static void readOrRefuse(byte[] file) {
        try {
            List<String> lines = BoltFixture.read(file);
            assertThat(lines.size()).isLessThan(file.length);
        } catch (BoltException refused) {
            assertThat(refused).hasMessageNotContaining("null");
        } catch (IOException other) {
            throw new AssertionError(other);
        }
    }

    @Test
    @Timeout(60)
    void corruptMetaPageFallsBackToTheOther() throws IOException {
        for (int meta = 0; meta < 2; meta++) {
            byte[] file = GOOD.clone();
            file[meta * PAGE + BoltFormat.HEADER_BYTES + 20] ^= 1;
            assertThat(BoltFixture.read(file)).isEqualTo(BoltFixture.read(GOOD));
        }
    }

    @Test
    @Timeout(60)
    void aFileWithoutAValidMetaIsRefused() {
        assertRefused(
                change(file -> {
                    file.put(BoltFormat.HEADER_BYTES, (byte) 0).put(PAGE + BoltFormat.HEADER_BYTES, (byte) 0);
                }),
                "invalid database");
        assertRefused(
                change(file -> {
                    file.put(BoltFormat.HEADER_BYTES + 4, (byte) 9).put(PAGE + BoltFormat.HEADER_BYTES + 4, (byte) 9);
                }),
                "version mismatch");
        assertRefused(
                change(file -> {
                    file.put(BoltFormat.HEADER_BYTES + 17, (byte) 9).put(PAGE + BoltFormat.HEADER_BYTES + 17, (byte) 9);
                }),
                "checksum error");
        assertRefused(new byte[0], "file size too small");
    }

    @Test
    @Timeout(60)
    void truncatedFileIsRejected() {
        assertRefused(Arrays.copyOf(GOOD, GOOD.length - 1), "file size too small");
    }

    @Test
    @Timeout(60)
    void pageCycleIsRejected() {
        int root = rootPage();
        // Point the first bucket at the file's root page.
        assertRefused(
                change(file -> {
                    int element = root * PAGE + BoltFormat.HEADER_BYTES;
                    int value = element + file.getInt(element + 4) + file.getInt(element + 8);
                    file.putLong(value, root);
                }),
                "multiple references");
    }

    @Test
    @Timeout(60)
    void keysOutOfOrderAreRefused() {
        assertRefused(
                change(file -> {
                    int leaf = 3 * PAGE;
                    int element = leaf + BoltFormat.HEADER_BYTES;
                    file.put(element + file.getInt(element + 4), (byte) 0x7f);
                }),
                "out of order");
    }

    @Test
    @Timeout(60)
    void wrongPageTypeIsRejected() {
        assertRefused(change(file -> file.putShort(3 * PAGE + 8, (short) BoltFormat.FREELIST)), "invalid type");
    }

    private interface Change {
        void apply(ByteBuffer file);
    }

    private static byte[] change(Change change) {
        byte[] file = GOOD.clone();
        change.apply(ByteBuffer.wrap(file).order(ByteOrder.LITTLE_ENDIAN));
        return file;
    }

    private static int rootPage() {
        return (int) ByteBuffer.wrap(GOOD).order(ByteOrder.LITTLE_ENDIAN).getLong(BoltFormat.HEADER_BYTES + 16);
    }

    private static void assertRefused(byte[] file, String reason) {
        assertThatThrownBy(() -> BoltFixture.read(file))
                .isInstanceOf(BoltException.class)
                .hasMessageContaining(reason);
    }
}
