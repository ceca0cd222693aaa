package io.metastore.storage.mvcc.internal.cache;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ClockCacheTest {
    private static final int CAPACITY = 100;
    private static final int VALUE_BYTES = 100_000;
    private static final long MAX_BYTES = CAPACITY * VALUE_BYTES + VALUE_BYTES / 2;

    private final ClockCache<Integer, Integer> cache = new ClockCache<>(MAX_BYTES);

    @Test
    void repeatedScanLargerThanTheCacheKeepsHitting() {
        hits(1, 3 * CAPACITY);
        for (int pass = 0; pass < 5; pass++) {
            assertThat(hits(1, 3 * CAPACITY)).isEqualTo(CAPACITY);
        }
    }

    @Test
    void removedEntriesLeaveRoomAtOnce() {
        hits(1, CAPACITY);
        for (int key = 0; key <= CAPACITY; key++) {
            cache.remove(key);
        }
        assertThat(cache.bytes()).isZero();
        hits(1000, CAPACITY);
        assertThat(hits(1000, CAPACITY)).isEqualTo(CAPACITY);
    }

    @Test
    void newWorkingSetIsCachedOnItsSecondPass() {
        hits(1, CAPACITY);
        assertThat(hits(1000, CAPACITY)).isZero();
        assertThat(hits(1000, CAPACITY)).isZero();
        assertThat(hits(1000, CAPACITY)).isEqualTo(CAPACITY);
    }

    @Test
    void putEvictsUnusedEntriesFirst() {
        hits(1, CAPACITY);
        hits(1, 1);
        cache.put(1000, 1000, VALUE_BYTES);
        assertThat(cache.get(1)).isOne();
        assertThat(cache.get(2)).isNull();
    }

    private int hits(int first, int count) {
        int hits = 0;
        for (int key = first; key < first + count; key++) {
            if (cache.get(key) == null) {
                cache.offer(key, key, VALUE_BYTES);
            } else {
                hits++;
            }
            assertThat(cache.bytes()).isLessThanOrEqualTo(MAX_BYTES);
        }
        return hits;
    }

    @Test
    void concurrentScansReplaceEntriesAtALimitedRate() {
        AtomicLong nanos = new AtomicLong();
        ClockCache<Integer, String> values = new ClockCache<>(32 << 20, nanos::get);
        assertThat(admittedByTwoScans(values, 1)).isEqualTo(31 + 16);
        assertThat(admittedByTwoScans(values, 1001)).isZero();
        nanos.addAndGet(1_000_000_000);
        assertThat(admittedByTwoScans(values, 2001)).isEqualTo(4);
    }

    private static int admittedByTwoScans(ClockCache<Integer, String> values, int firstKey) {
        int admitted = 0;
        for (int key = firstKey; key < firstKey + 500; key++) {
            for (int scan = 0; scan < 2 && values.get(key) == null; scan++) {
                values.offer(key, "value", 1 << 20);
            }
            admitted += values.get(key) == null ? 0 : 1;
        }
        return admitted;
    }
}
