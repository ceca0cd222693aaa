package io.metastore.storage.mvcc;

import java.util.function.Function;
import java.util.function.LongConsumer;

/**
 * Aborts a read that turns out to be costly, so that the caller can run it again where it delays no cheap one.
 *
 * @param workBytes limits the values that the read loads, plus a fixed charge for each key that it visits
 * @param heapBytes limits the response and the candidates of a sort
 */
public record ReadLimit(long workBytes, long heapBytes) {
    public static final ReadLimit NONE = new ReadLimit(Long.MAX_VALUE, Long.MAX_VALUE);

    /** The work of one slice of a read, which takes about a millisecond. */
    public static final long SLICE_BYTES = 512 << 10;

    /** The read needs a higher limit. It had no effect. */
    public static final class Exceeded extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public Exceeded() {
            super(null, null, false, false);
        }
    }

    /** Like {@link MvccStore#range}, within this limit. */
    public RangeResult range(MvccStore store, RangeQuery query) {
        return range(store, query, heldBytes -> {});
    }

    /** Like {@link #range(MvccStore, RangeQuery)}, in {@linkplain #read(MvccStore, Function, LongConsumer) slices}. */
    public RangeResult range(MvccStore store, RangeQuery query, LongConsumer betweenSlices) {
        RangeResult result = read(store, view -> view.range(query), betweenSlices);
        store.operations().ranges.increment();
        return result;
    }

    /** Like {@link MvccStore#read}, within this limit. */
    public <T> T read(MvccStore store, Function<ReadView, T> reads) {
        return read(store, reads, heldBytes -> {});
    }

    /**
     * Like {@link #read(MvccStore, Function)}, in slices that all see one revision. A compaction erases nothing until the read
     * has completed.
     *
     * @param betweenSlices receives the heap that the read holds; it may block to pause the read, or throw to stop it
     */
    public <T> T read(MvccStore store, Function<ReadView, T> reads, LongConsumer betweenSlices) {
        return store.read(view -> reads.apply(((PublishedReads) view).within(this, betweenSlices)));
    }
}
