package io.metastore.server.internal.base.memory;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryUsage;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Resizes the heap through HotSpot's free ratios. The launcher ties the young generation's size to the old one's. */
final class HotSpotHeap implements HeapSizer.Heap {
    private static final String MIN_FREE = "MinHeapFreeRatio";
    private static final String MAX_FREE = "MaxHeapFreeRatio";
    private static final int TOLERANCE_PERCENT = 2;

    private final GarbageCollectorMXBean youngCollector;
    private final MemoryPoolMXBean eden;
    private final MemoryPoolMXBean old;
    private long youngCollections;
    private int freePercent = -1;

    private HotSpotHeap(GarbageCollectorMXBean youngCollector, MemoryPoolMXBean eden, MemoryPoolMXBean old) {
        this.youngCollector = youngCollector;
        this.eden = eden;
        this.old = old;
        this.youngCollections = youngCollector.getCollectionCount();
    }

    /** Empty unless the JVM uses the serial collector. */
    static Optional<HotSpotHeap> ifSerial() {
        Map<String, MemoryPoolMXBean> pools = ManagementFactory.getMemoryPoolMXBeans().stream()
                .collect(Collectors.toMap(MemoryPoolMXBean::getName, pool -> pool));
        MemoryPoolMXBean eden = pools.get("Eden Space");
        MemoryPoolMXBean old = pools.get("Tenured Gen");
        if (eden == null || old == null) {
            return Optional.empty();
        }
        return ManagementFactory.getGarbageCollectorMXBeans().stream()
                .filter(collector -> collector.getName().equals("Copy"))
                .findFirst()
                .map(collector -> new HotSpotHeap(collector, eden, old));
    }

    @Override
    public long committedBytes() {
        return Runtime.getRuntime().totalMemory();
    }

    @Override
    public long oldBytes() {
        return old.getUsage().getUsed();
    }

    @Override
    public long takeAllocatedBytes() {
        long recent = youngCollector.getCollectionCount() - youngCollections;
        youngCollections += recent;
        return recent * eden.getUsage().getCommitted();
    }

    @Override
    public boolean canGrowYoung() {
        MemoryUsage usage = eden.getUsage();
        return usage.getCommitted() < usage.getMax();
    }

    @Override
    public void setFreePercent(int percent) {
        if (percent == freePercent) {
            return;
        }
        freePercent = percent;
        HotSpotDiagnosticMXBean vm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        // The minimum must not exceed the maximum at any step.
        vm.setVMOption(MAX_FREE, "100");
        vm.setVMOption(MIN_FREE, Integer.toString(percent));
        vm.setVMOption(MAX_FREE, Integer.toString(percent + TOLERANCE_PERCENT));
    }

    @Override
    public Duration collect() {
        long start = System.nanoTime();
        System.gc();
        // The old generation grows only after the GC, so survivors that do not fit stay in eden. JDK 25 then considers
        // the heap almost full: it allocates every object under a lock, until it has filled the grown old generation
        // (JDK-8346920). A GC that empties eden ends that state.
        if (eden.getCollectionUsage().getUsed() > 0) {
            System.gc();
        }
        return Duration.ofNanos(System.nanoTime() - start);
    }
}
