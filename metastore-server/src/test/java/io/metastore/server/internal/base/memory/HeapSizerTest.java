package io.metastore.server.internal.base.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HeapSizerTest {
    private static final long MIB = 1 << 20;
    private static final long MAX_YOUNG = 152 * MIB;
    private static final int LIGHT = 20;
    private static final int HEAVY = 400;

    private final FakeHeap heap = new FakeHeap();
    private final List<String> actions = new ArrayList<>();
    private boolean largeRequest;
    private long unusedNative;
    private HeapSizer sizer = sizer(2);

    /** Resizes its generations as the serial collector does with the launcher's options. */
    private final class FakeHeap implements HeapSizer.Heap {
        long live = 15 * MIB;
        long old = live;
        long oldCapacity = live;
        long young = 10 * MIB;
        long allocated;
        int freePercent;
        Duration pause = Duration.ofMillis(25);

        @Override
        public long committedBytes() {
            return young + Math.max(old, oldCapacity);
        }

        @Override
        public long oldBytes() {
            return old;
        }

        @Override
        public long takeAllocatedBytes() {
            return allocated;
        }

        @Override
        public boolean canGrowYoung() {
            return young < MAX_YOUNG;
        }

        @Override
        public void setFreePercent(int percent) {
            freePercent = percent;
        }

        @Override
        public Duration collect() {
            old = live;
            oldCapacity = live * 100 / (100 - freePercent);
            young = Math.clamp(oldCapacity / 2, 10 * MIB, MAX_YOUNG);
            actions.add("collect");
            return pause;
        }
    }

    private HeapSizer sizer(int cores) {
        return new HeapSizer(heap, cores, () -> largeRequest, () -> unusedNative, () -> {
            unusedNative = 0;
            actions.add("release");
        });
    }

    private void run(int seconds, int allocatedMibPerSecond, int promotedMibPerSecond) {
        long ticksPerSecond = Duration.ofSeconds(1).dividedBy(HeapSizer.INTERVAL);
        heap.allocated = allocatedMibPerSecond * MIB / ticksPerSecond;
        for (int i = 0; i < seconds * ticksPerSecond; i++) {
            heap.old += promotedMibPerSecond * MIB / ticksPerSecond;
            sizer.tick();
        }
    }

    @Test
    void lightLoadAndShortBurstsCauseNoFullGc() {
        run(1000, LIGHT, 0);
        run(1, HEAVY, 0);
        run(1000, 0, 0);
        assertThat(actions).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"1, 15", "2, 22", "4, 37", "64, 150"})
    void growsOnceUnderLoadByTheCores(int cores, long youngMib) {
        sizer = sizer(cores);
        run(100, HEAVY, 0);
        assertThat(actions).containsExactly("collect");
        assertThat(heap.young / MIB).isEqualTo(youngMib);
    }

    @Test
    void garbageEarlyInALoadGrowsTheYoungGenerationAtOnce() {
        run(1, HEAVY, 20);
        assertThat(actions).containsExactly("collect");
        assertThat(heap.young / MIB).isEqualTo(22);
    }

    @Test
    void shrinksOnceUnderALightLoad() {
        run(100, HEAVY, 0);
        run(10, 5, 0);
        assertThat(actions).containsExactly("collect");
        run(1000, 5, 0);
        assertThat(actions).containsExactly("collect", "release", "collect");
        assertThat(heap.committedBytes()).isLessThan(35 * MIB);
    }

    @Test
    void releasesAnEmptiedCacheWithoutALoad() {
        unusedNative = 100 * MIB;
        run(1000, 0, 0);
        assertThat(actions).containsExactly("release", "collect");
    }

    @Test
    void garbageStaysWithinAMultipleOfTheLiveData() {
        for (int second = 0; second < 100; second++) {
            run(1, HEAVY, 10);
            assertThat(heap.old).isLessThanOrEqualTo(32 * MIB);
        }
    }

    @Test
    void fullCollectionsTakeAtMostATwentiethOfTheTime() {
        heap.pause = Duration.ofMillis(500);
        run(100, HEAVY, 300);
        assertThat(actions).hasSize(10);
    }

    @Test
    void largeLiveDataIsNotCollectedAroundEveryBurst() {
        heap.live = heap.old = 1000 * MIB;
        heap.pause = Duration.ofSeconds(1);
        run(1, 0, 0);
        actions.clear();
        for (int burst = 0; burst < 8; burst++) {
            run(10, HEAVY, 10);
            run(50, 0, 0);
        }
        assertThat(actions).isEmpty();
        run(30, 0, 0);
        assertThat(actions).containsExactly("release", "collect");
    }

    @Test
    void collectsGarbageOnlyAfterLargeRequest() {
        largeRequest = true;
        run(100, LIGHT, 10);
        assertThat(actions).isEmpty();
        largeRequest = false;
        run(1, LIGHT, 0);
        assertThat(actions).containsExactly("release", "collect");
    }
}
