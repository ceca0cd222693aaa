package io.metastore.storage.state;

import io.metastore.storage.lease.Lessor;
import io.metastore.storage.mvcc.DbSize;
import io.metastore.storage.mvcc.RangeSize;

/**
 * Estimates whether a member at feature level 1 has the heap to apply the revocation of a lease. Thread-safe.
 *
 * @deprecated later releases apply any command in bounded memory
 */
@Deprecated
public final class LeaseBound {
    /**
     * Any member can delete this many keys, and counting them is cheap.
     */
    private static final long FEW_KEYS = 1000;

    /**
     * A lower bound on each key's contribution to the tracked database size.
     */
    private static final long MIN_KEY_BYTES = 32;

    private final Lessor leases;
    private final DbSize size;
    private final DeletionBound deletions;

    /**
     * @param heapBytes the maximum heap size
     */
    public LeaseBound(StateMachine state, long heapBytes) {
        this.leases = state.leases();
        this.size = state.store().dbSize();
        this.deletions = new DeletionBound(state.store(), heapBytes);
    }

    /**
     * Whether the lease has enough keys to need {@link #isTooLarge}. Skips the lookup if the whole
     * keyspace could be deleted at once, because its tens of microseconds would double the local
     * cost of a revoke.
     */
    public boolean hasManyKeys(long lease) {
        long bytes = size.inUse();
        boolean anyFits = deletions.share(new RangeSize(bytes / MIN_KEY_BYTES, bytes)) <= 1;
        return !anyFits && leases.sizeOf(lease, FEW_KEYS + 1).keys() > FEW_KEYS;
    }

    /**
     * Whether the lease is too large to propose its revocation. Counts all its keys, possibly
     * millions.
     */
    public boolean isTooLarge(long lease) {
        return deletions.share(leases.sizeOf(lease, Long.MAX_VALUE)) > 1;
    }
}
