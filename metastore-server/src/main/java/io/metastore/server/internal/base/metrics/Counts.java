package io.metastore.server.internal.base.metrics;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * An array of counters, striped by thread. Each thread writes its own row, so an increment needs no atomic instruction
 * and a request's counters are adjacent. A get updates eleven counters; LongAdders would cost eleven atomic
 * instructions and cache lines.
 *
 * <p>The first thread that maps to a slot owns it, even after it exits. This suits event loops and the apply thread,
 * which live as long as the member. Colliding threads fall back to shared adders. Thread-safe and exact.
 */
final class Counts {
    /** A power of two. Threads of one pool have consecutive IDs and therefore distinct slots. */
    static final int PLACES = 128;

    /** Index of the owning thread's ID in a row. */
    private static final int OWNER = 0;

    private static final int FIRST = OWNER + 1;
    /** One cache line against false sharing: the garbage collector moves rows next to each other. */
    private static final int PADDING = 8;

    private static final VarHandle SUM = MethodHandles.arrayElementVarHandle(long[].class);

    private final AtomicReferenceArray<long @Nullable []> rows = new AtomicReferenceArray<>(PLACES);
    /** The rows that exist, so that a sum need not visit every slot. */
    private volatile long[][] owned = {};

    private final LongAdder[] shared;

    /** Creates counters with indexes from 0 to {@code size - 1}. */
    Counts(int size) {
        shared = new LongAdder[size];
        Arrays.setAll(shared, index -> new LongAdder());
    }

    void add(int index, long amount) {
        long thread = Thread.currentThread().threadId();
        long[] row = rows.get(slotOf(thread));
        if (row != null && row[OWNER] == thread) {
            SUM.setOpaque(row, FIRST + index, row[FIRST + index] + amount);
        } else {
            addWithoutRow(thread, index, amount);
        }
    }

    private void addWithoutRow(long thread, int index, long amount) {
        shared[index].add(amount);
        if (rows.get(slotOf(thread)) == null) {
            long[] row = new long[FIRST + shared.length + PADDING];
            row[OWNER] = thread;
            own(slotOf(thread), row);
        }
    }

    private synchronized void own(int slot, long[] row) {
        if (rows.compareAndSet(slot, null, row)) {
            long[][] more = Arrays.copyOf(owned, owned.length + 1);
            more[more.length - 1] = row;
            owned = more;
        }
    }

    private static int slotOf(long thread) {
        return (int) thread & (PLACES - 1);
    }

    /** Like {@link LongAdder#sum}, may miss concurrent updates. */
    long sum(int index) {
        long sum = shared[index].sum();
        for (long[] row : owned) {
            sum += (long) SUM.getOpaque(row, FIRST + index);
        }
        return sum;
    }
}
