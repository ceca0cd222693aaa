package io.metastore.storage.mvcc;

import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A point-in-time view of the keyspace for a transaction's compares and reads.
 */
public interface ReadView {

    /**
     * The view's revision, for response headers.
     */
    long revision();

    /**
     * The live version of {@code key} in this view, or null.
     */
    @Nullable
    Head head(Key key);

    /**
     * Visits the live versions in key order until {@code more} returns false. Returns true if it
     * never did.
     */
    boolean forEachHead(KeyRange range, Predicate<Head> more);

    /** Like {@link #forEachHead}, and faster if {@code more} reads the values. */
    default boolean forEachValue(KeyRange range, Predicate<Head> more) {
        return forEachHead(range, more);
    }

    /**
     * Evaluates a query, by default at the view's revision.
     * @throws io.metastore.api.EtcdException COMPACTED or FUTURE_REVISION
     */
    RangeResult range(RangeQuery query);
}
