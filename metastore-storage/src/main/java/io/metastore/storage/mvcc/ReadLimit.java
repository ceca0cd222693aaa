package io.metastore.storage.mvcc;

import java.util.function.Function;

/**
 * Aborts a read that turns out to be costly, so that the caller can run it again where it delays no cheap one.
 *
 * @param workBytes limits the values that the read loads, plus a fixed charge for each key that it visits
 * @param heapBytes limits the response and the candidates of a sort
 */
public record ReadLimit(long workBytes, long heapBytes) {
    public static final ReadLimit NONE = new ReadLimit(Long.MAX_VALUE, Long.MAX_VALUE);

    /** The read needs a higher limit. It had no effect. */
    public static final class Exceeded extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public Exceeded() {
            super(null, null, false, false);
        }
    }

    /** Like {@link MvccStore#range}, within this limit. */
    public RangeResult range(MvccStore store, RangeQuery query) {
        RangeResult result = read(store, view -> view.range(query));
        store.operations().ranges.increment();
        return result;
    }

    /** Like {@link MvccStore#read}, within this limit. */
    public <T> T read(MvccStore store, Function<ReadView, T> reads) {
        return store.read(view -> reads.apply(((PublishedReads) view).within(this)));
    }
}
