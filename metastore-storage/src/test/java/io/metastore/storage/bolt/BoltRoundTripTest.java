package io.metastore.storage.bolt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Entries of any size survive a round trip through a bbolt file. */
class BoltRoundTripTest {
    private static final int ENTRY_BYTES = 16;

    @Property(tries = 150)
    void readsWhatWasWritten(
            @ForAll long seed,
            @ForAll @IntRange(max = 600) int entries,
            @ForAll @IntRange(min = 1, max = 300) int keyBytes,
            @ForAll @IntRange(max = 9000) int valueBytes)
            throws IOException {
        Random random = new Random(seed);
        SortedMap<String, SortedMap<byte[], byte[]>> buckets = new TreeMap<>();
        for (String name : new String[] {"key", "a", "zz", "empty"}) {
            SortedMap<byte[], byte[]> table = BoltFixture.table();
            for (int i = 0; i < (name.equals("empty") ? 0 : entries); i++) {
                byte[] key = new byte[1 + random.nextInt(keyBytes)];
                byte[] value = new byte[random.nextInt(10) == 0 ? random.nextInt(valueBytes + 1) : random.nextInt(60)];
                random.nextBytes(key);
                random.nextBytes(value);
                table.put(key, value);
            }
            buckets.put(name, table);
        }

        assertThat(BoltFixture.read(BoltFixture.write(buckets))).isEqualTo(BoltFixture.lines(buckets));
    }

    /** Large enough for trees of several leaves, each of which may waste the end of a page. */
    @Property(tries = 60)
    void entriesOfAnySizeFitTheAllocatedPages(
            @ForAll long seed,
            @ForAll @IntRange(min = 4, max = 600) int keyBytes,
            @ForAll @IntRange(max = 1_000_000) int valueBytes,
            @ForAll @IntRange(max = 6_000_000) int totalBytes)
            throws IOException {
        Random random = new Random(seed);
        SortedMap<byte[], byte[]> table = BoltFixture.table();
        long bytes = 0;
        for (int i = 0; bytes < totalBytes; i++) {
            byte[] value = new byte[random.nextInt(valueBytes + 1)];
            table.put(ByteBuffer.allocate(keyBytes).putInt(i).array(), value);
            bytes += ENTRY_BYTES + keyBytes + value.length;
        }
        SortedMap<String, SortedMap<byte[], byte[]>> buckets = new TreeMap<>();
        buckets.put("key", table);
        buckets.put("z", BoltFixture.table());

        byte[] file = BoltFixture.write(buckets);

        assertThat(BoltFixture.read(file)).isEqualTo(BoltFixture.lines(buckets));
        assertThat((long) file.length).isLessThan(bytes + bytes / 100 + 12 * BoltFormat.PAGE_BYTES);

        // As in a store above 25 GB, the leaves fill several branches.
        List<BoltBucket> sources = List.of(
                BoltBucket.measured("key", () -> new BoltFixture.Table(table)),
                BoltBucket.measured("z", () -> new BoltFixture.Table(BoltFixture.table())));
        assertThat(BoltFixture.read(BoltFixture.write(sources, 2 + random.nextInt(3))))
                .isEqualTo(BoltFixture.lines(buckets));
    }

    @Test
    @Timeout(60)
    void bucketMayBeSmallerThanDeclared() throws IOException {
        SortedMap<String, SortedMap<byte[], byte[]>> buckets = new TreeMap<>();
        buckets.put("key", thousandEntries());
        for (long more : new long[] {1, 5000, 1_000_000, 30_000_000}) {
            byte[] file = BoltFixture.write(List.of(bucketWithSizeOffBy(more)));

            assertThat(BoltFixture.read(file)).isEqualTo(BoltFixture.lines(buckets));
        }
    }

    /** Reads only the first leaves of the file. */
    @Test
    @Timeout(60)
    void tinyRecordsInATerabyteStoreFitTheirLeaves() {
        SortedMap<byte[], byte[]> table = BoltFixture.table();
        for (int i = 0; i < 200_000; i++) {
            table.put(ByteBuffer.allocate(Integer.BYTES).putInt(i).array(), new byte[0]);
        }
        BoltBucket bucket = new BoltBucket("key", new BoltSize(1L << 40, 4), () -> new BoltFixture.Table(table));

        try (BoltStream stream = BoltStream.open(List.of(bucket))) {
            assertThat(stream.read(new byte[2 << 20])).isEqualTo(2 << 20);
        }
    }

    @Test
    @Timeout(60)
    void bucketLargerThanDeclaredFails() {
        for (long less : new long[] {-20_000, -500_000, -1_000_000}) {
            assertThatThrownBy(() -> BoltFixture.write(List.of(bucketWithSizeOffBy(less))))
                    .isInstanceOf(BoltSizeException.class);
        }
    }

    /** A bucket of a thousand 1 kB entries whose declared size is off by {@code more} bytes. */
    private static BoltBucket bucketWithSizeOffBy(long more) {
        SortedMap<byte[], byte[]> table = thousandEntries();
        BoltSize size = BoltSize.of(() -> new BoltFixture.Table(table));
        return new BoltBucket(
                "key", new BoltSize(size.bytes() + more, size.longestKey()), () -> new BoltFixture.Table(table));
    }

    private static SortedMap<byte[], byte[]> thousandEntries() {
        SortedMap<byte[], byte[]> table = BoltFixture.table();
        for (int i = 0; i < 1000; i++) {
            table.put(ByteBuffer.allocate(Integer.BYTES).putInt(i).array(), new byte[1000]);
        }
        return table;
    }

    @Test
    @Timeout(60)
    void readsValuesAndKeysLargerThanPages() throws IOException {
        SortedMap<byte[], byte[]> table = BoltFixture.table();
        Random random = new Random(7);
        for (int i = 0; i < 40; i++) {
            byte[] value = new byte[4096 * (i % 5) + i];
            random.nextBytes(value);
            table.put(ByteBuffer.allocate(5000).putInt(i).array(), value);
        }
        table.put("large".getBytes(StandardCharsets.UTF_8), new byte[3 << 20]);
        SortedMap<String, SortedMap<byte[], byte[]>> buckets = new TreeMap<>();
        buckets.put("key", table);

        assertThat(BoltFixture.read(BoltFixture.write(buckets))).isEqualTo(BoltFixture.lines(buckets));
    }

    @Test
    @Timeout(60)
    void writesAFileWithoutEntries() throws IOException {
        assertThat(BoltFixture.read(BoltFixture.write(new TreeMap<>()))).isEmpty();
    }
}
