package io.metastore.server.bootstrap;

import io.metastore.server.memory.MemoryBudget;
import io.metastore.server.scheduler.FairLane;
import io.metastore.server.scheduler.Handshakes;
import io.metastore.server.scheduler.ReadLane;
import io.metastore.storage.mvcc.ReadLimit;

/** The scheduler's threads, sized by the cores and the memory budget. */
record SchedulerLanes(ReadLane shortReads, FairLane longReads, FairLane largeReads, Handshakes handshakes) {
    /** About a millisecond of work. */
    private static final ReadLimit SHORT = new ReadLimit(512 << 10, 512 << 10);

    /** The share of the heap for the responses of long reads. */
    private static final int LONG_READS_DIVISOR = 16;

    static SchedulerLanes of(MemoryBudget memory, MemberThreads threads) {
        int cores = memory.cores();
        int half = Math.max(1, cores / 2);
        // One client can use every core, and another still finds a free thread.
        FairLane brief = lane(threads, "read", cores + 1, cores);
        FairLane lengthy = lane(threads, "long-read", cores + 1, cores);
        FairLane large = lane(threads, "large-read", memory.readThreads(), memory.readThreads());
        ReadLimit medium = new ReadLimit(Long.MAX_VALUE, memory.heapBytes() / LONG_READS_DIVISOR / (cores + 1));
        return new SchedulerLanes(
                new ReadLane(brief, SHORT, new ReadLane(lengthy, medium, new ReadLane(large, ReadLimit.NONE, null))),
                lengthy,
                large,
                new Handshakes(
                        lane(threads, "handshake", half + 1, half),
                        threads.pool("tls", half, Integer.MAX_VALUE),
                        half));
    }

    private static FairLane lane(MemberThreads threads, String role, int size, int perClient) {
        return new FairLane(threads.pool(role, size, size), size, perClient, System::nanoTime);
    }
}
