package io.metastore.server.metrics;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Some sums, by index, that each request adds to. A thread has a row of them that no other writes, so adding takes no atomic instruction, and
 * the sums of one request lie side by side. A get adds to eleven, which as adders would be as many atomic instructions and cache lines.
 *
 * <p>A row stays with the first thread that came to its place, also when that has ended: it is meant for event loops and the apply thread,
 * which live as long as their member. Others of that place share adders. Thread-safe, and exact.
 */
final class Counts {
    /** A power of two. Threads of one pool have ids that follow each other, and so places of their own. */
    static final int PLACES = 128;

    /** A row begins with the id of its thread. */
    private static final int OWNER = 0;

    private static final int FIRST = OWNER + 1;
    /** A cache line behind the sums: the collector moves rows next to each other. */
    private static final int PADDING = 8;

    private static final VarHandle SUM = MethodHandles.arrayElementVarHandle(long[].class);

    private final AtomicReferenceArray<long @Nullable []> rows = new AtomicReferenceArray<>(PLACES);
    private final LongAdder[] shared;

    /** With the indexes from 0 to below {@code size}. */
    Counts(int size) {
        shared = new LongAdder[size];
        Arrays.setAll(shared, index -> new LongAdder());
    }

    void add(int index, long amount) {
        long thread = Thread.currentThread().getId();
        long[] row = rows.get(placeOf(thread));
        if (row != null && row[OWNER] == thread) {
            SUM.setOpaque(row, FIRST + index, row[FIRST + index] + amount);
        } else {
            addWithoutRow(thread, index, amount);
        }
    }

    private void addWithoutRow(long thread, int index, long amount) {
        shared[index].add(amount);
        if (rows.get(placeOf(thread)) == null) {
            long[] row = new long[FIRST + shared.length + PADDING];
            row[OWNER] = thread;
            rows.compareAndSet(placeOf(thread), null, row);
        }
    }

    private static int placeOf(long thread) {
        return (int) thread & (PLACES - 1);
    }

    /** What is added meanwhile may be missing, as from an adder's sum. */
    long sum(int index) {
        long sum = shared[index].sum();
        for (int place = 0; place < PLACES; place++) {
            long[] row = rows.get(place);
            if (row != null) {
                sum += (long) SUM.getOpaque(row, FIRST + index);
            }
        }
        return sum;
    }
}
