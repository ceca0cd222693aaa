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

    /** Like {@link #head}, but the value may be loaded on first use, which must happen before the read ends. */
    default @Nullable Head metadata(Key key) {
        return head(key);
    }

    /** Like {@link #forEachHead}, with versions as from {@link #metadata}. */
    default boolean forEachMetadata(KeyRange range, Predicate<Head> more) {
        return forEachHead(range, more);
    }

    /**
     * Evaluates a query, by default at the view's revision.
     * @throws io.metastore.api.EtcdException COMPACTED or FUTURE_REVISION
     */
    RangeResult range(RangeQuery query);
}
