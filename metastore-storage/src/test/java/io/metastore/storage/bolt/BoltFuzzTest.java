package io.metastore.storage.bolt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.sun.management.ThreadMXBean;
import io.metastore.storage.internal.AllocationLimit;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.provider.MethodSource;

/** Page headers have no checksum. Whatever they claim, the reader must stay within its limit. */
class BoltFuzzTest {
    private static final int PAGE = BoltFormat.PAGE_BYTES;
    private static final int PAGES = 1 << 18;
    private static final int OVERFLOW_AT = 12;
    private static final int FIRST_VALUE_LENGTH_AT = 28;
    private static final byte[] SMALL = small();
    private static final int ROOT = (int) littleEndian(SMALL).getLong(BoltFormat.HEADER_BYTES + 16) * PAGE;
    private static final int FREELIST = 2 * PAGE;

    @TempDir
    static Path directory;

    private static byte[] small() {
        SortedMap<byte[], byte[]> table = BoltFixture.table();
        table.put(new byte[] {1}, new byte[100]);
        return BoltFixture.write(Map.of("key", table));
    }

    static Stream<byte[]> seeds() {
        return Stream.of(
                edits(),
                edits(ROOT + OVERFLOW_AT, PAGES / 2),
                edits(ROOT + OVERFLOW_AT, PAGES / 2, ROOT + FIRST_VALUE_LENGTH_AT, 400 << 20),
                edits(FREELIST + OVERFLOW_AT, PAGES / 2),
                edits(ROOT + 8, 0xffff0002, ROOT + OVERFLOW_AT, PAGES / 2));
    }

    @MethodSource("seeds")
    @FuzzTest
    void damagedFile(byte[] edits) throws IOException {
        Path file = largeFile(edits);
        long before = allocatedBytes();
        try (BoltFile opened = BoltFile.open(file)) {
            opened.walk(new BoltVisitor() {
                @Override
                public void bucket(byte[] name) {}

                @Override
                public void entry(byte[] key, byte[] value) {}
            });
        } catch (BoltException refused) {
            assertThat(refused.getMessage()).isNotBlank();
        }
        assertThat(allocatedBytes() - before).isLessThan(3L * AllocationLimit.BYTES);
    }

    @Test
    void pageIsReadOnlyAsFarAsItsElementsReach() throws IOException {
        List<String> expected = BoltFixture.read(SMALL);
        Path file = largeFile(edits(ROOT + OVERFLOW_AT, PAGES / 2));
        long before = allocatedBytes();

        assertThat(BoltFixture.read(file)).isEqualTo(expected);
        assertThat(allocatedBytes() - before).isLessThan(4 << 20);
    }

    @Test
    void elementPastTheLimitIsRefused() throws IOException {
        Path file =
                largeFile(edits(ROOT + OVERFLOW_AT, PAGES - 100, ROOT + FIRST_VALUE_LENGTH_AT, AllocationLimit.BYTES));

        assertThatThrownBy(() -> BoltFixture.read(file))
                .isInstanceOf(BoltException.class)
                .hasMessageContaining("the limit is " + AllocationLimit.BYTES);
    }

    @Test
    void overlappingElementsAreRefused() throws IOException {
        int first = ROOT + BoltFormat.HEADER_BYTES;
        Path file = largeFile(
                edits(ROOT + 8, 0x00020002, first + 12, 1000, first + 20, 16, first + 24, 3, first + 28, 1000));

        assertThatThrownBy(() -> BoltFixture.read(file)).hasMessageContaining("elements overlap");
    }

    @Test
    void freelistContinuesOnItsOverflowPages() throws IOException {
        Path file = largeFile(edits(BoltFormat.HEADER_BYTES + 32, 100, PAGE + BoltFormat.HEADER_BYTES + 32, 100));
        ByteBuffer list = littleEndian(new byte[2 * PAGE])
                .putLong(100)
                .putShort((short) BoltFormat.FREELIST)
                .putShort((short) 600)
                .putInt(1);
        for (int i = 0; i < 600; i++) {
            list.putLong(1000 + i);
        }
        try (RandomAccessFile out = new RandomAccessFile(file.toFile(), "rw")) {
            out.seek(100 * PAGE);
            out.write(list.array());
            assertThat(BoltFixture.read(file)).isEqualTo(BoltFixture.read(SMALL));

            out.seek(100 * PAGE);
            out.write(list.putLong(list.position() - Long.BYTES, ROOT / PAGE).array());
            assertThatThrownBy(() -> BoltFixture.read(file)).hasMessageContaining("reachable freed");
        }
    }

    /** Pairs of an offset and the number to write there. */
    private static byte[] edits(int... numbers) {
        ByteBuffer bytes = ByteBuffer.allocate(numbers.length * Integer.BYTES);
        bytes.asIntBuffer().put(numbers);
        return bytes.array();
    }

    /** A sparse file of 1 GiB, which stands for a large snapshot. */
    private static Path largeFile(byte[] edits) throws IOException {
        ByteBuffer bytes = littleEndian(SMALL.clone());
        List<Integer> metas = List.of(BoltFormat.HEADER_BYTES, PAGE + BoltFormat.HEADER_BYTES);
        metas.forEach(meta -> bytes.putLong(meta + 40, PAGES));
        for (ByteBuffer in = ByteBuffer.wrap(edits); in.remaining() >= 2 * Integer.BYTES; ) {
            bytes.putInt(Math.floorMod(in.getInt(), SMALL.length - Integer.BYTES), in.getInt());
        }
        for (int meta : metas) {
            bytes.putLong(
                    meta + BoltFormat.CHECKED_META_BYTES,
                    BoltFormat.fnv(bytes.array(), meta, BoltFormat.CHECKED_META_BYTES));
        }
        Path file = Files.write(directory.resolve("snapshot.db"), bytes.array());
        try (RandomAccessFile sparse = new RandomAccessFile(file.toFile(), "rw")) {
            sparse.setLength((long) PAGES * PAGE);
        }
        return file;
    }

    private static ByteBuffer littleEndian(byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    private static long allocatedBytes() {
        return ((ThreadMXBean) ManagementFactory.getThreadMXBean()).getCurrentThreadAllocatedBytes();
    }
}
