package io.metastore.storage.mvcc.internal.txn;

import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.mvcc.internal.cache.ClockCache;
import io.metastore.storage.mvcc.internal.cache.CurrentKeys;
import io.metastore.storage.mvcc.internal.cache.ValueLoader;
import io.metastore.storage.mvcc.internal.count.BlockCopy;
import io.metastore.storage.mvcc.internal.count.KeyCounts;
import io.metastore.storage.mvcc.internal.count.PageCounts;
import io.metastore.storage.mvcc.internal.index.KeyIndex;
import io.metastore.storage.mvcc.internal.index.VersionIndex;
import io.metastore.storage.mvcc.internal.record.History;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An optimistic read of the published state. Not thread-safe.
 *
 * <p>Reads need neither locks nor engine snapshots. A batch is written to the engine before its revision is published,
 * and a reader takes the published revision first. The records that it finds are therefore never stale, and a newer one
 * links to the record that it supersedes. Only compaction and restore remove records, and both announce it first, so a
 * result is correct if the transaction {@linkplain #isValid is valid} afterwards.
 *
 * <pre>{@code
 * reader                             other threads
 * takes the published revision, 5
 *                                    write a@6, then publish 6
 * finds a@6, follows it to a@4
 *                                    publish the compact revision 6, then erase a@4
 * misses a@4
 * is not valid (6 > 5): runs again
 * }</pre>
 */
public final class ReadTxn {
    /** A read without side effects, because it may run several times. */
    public interface Read<T, E extends Exception> {
        T run(ReadTxn txn) throws E;
    }

    private final StoreState state;
    private final int epoch;
    private final long revision;
    private final long compactedRevision;
    private final KeyCounts counts;
    private final ReadCaches caches;
    private long oldestNeeded;
    private boolean pinned;
    private LongConsumer work = bytes -> {};

    private ReadTxn(StoreState state, int epoch) {
        this.state = state;
        this.epoch = epoch;
        this.revision = state.currentRevision();
        this.compactedRevision = state.compactedRevision();
        this.counts = state.counts();
        this.caches = state.readCaches();
        this.oldestNeeded = revision;
    }

    /** Waits for a running restore. */
    public static ReadTxn begin(StoreState state) {
        return new ReadTxn(state, state.settledEpoch());
    }

    /** For event loops: returns null instead of waiting. */
    public static @Nullable ReadTxn tryBegin(StoreState state) {
        int epoch = state.epoch();
        return StoreState.isRestoring(epoch) ? null : new ReadTxn(state, epoch);
    }

    /** Repeats the read until it returns or throws in a transaction that is still valid. */
    public static <T, E extends Exception> T run(StoreState state, Read<T, E> read) throws E {
        while (true) {
            ReadTxn txn = begin(state);
            try {
                T result = read.run(txn);
                if (txn.isValid()) {
                    return result;
                }
            } catch (RuntimeException failure) {
                // A read that races with erasing can fail in any way.
                if (txn.isValid()) {
                    throw failure;
                }
            } finally {
                if (txn.pinned) {
                    state.pins().unpin(txn.compactedRevision);
                }
            }
        }
    }

    /** The published revision when the transaction began. */
    public long revision() {
        return revision;
    }

    /** The compact revision when the transaction began. */
    public long compactedRevision() {
        return compactedRevision;
    }

    /** Makes the transaction depend on history from {@code oldest} on. Returns false if that is already compacted. */
    public boolean dependOn(long oldest) {
        if (oldest < compactedRevision) {
            return false;
        }
        oldestNeeded = Math.min(oldestNeeded, oldest);
        return true;
    }

    /**
     * Like {@link #dependOn}, for a revision that a client requested.
     *
     * @throws EtcdException COMPACTED or FUTURE_REVISION
     */
    public void requireReadable(long requested) {
        if (requested > revision) {
            throw new EtcdException(EtcdError.FUTURE_REVISION);
        }
        if (!dependOn(requested) || state.gaps().contains(requested)) {
            throw new EtcdException(EtcdError.COMPACTED);
        }
    }

    /** Whether no compaction or restore has overtaken the reads so far. */
    public boolean isValid() {
        boolean isIntact = state.compactedRevision() <= oldestNeeded
                || (pinned && state.pins().oldestIntact() <= oldestNeeded);
        return isIntact && !isReplaced();
    }

    /** Keeps later compactions from erasing history until {@link #run}, which must have begun this transaction, returns. */
    public void pin() {
        if (!pinned) {
            pinned = true;
            state.pins().pin(compactedRevision);
        }
    }

    /** Whether a restore has begun since the transaction began. */
    public boolean isReplaced() {
        return state.epoch() != epoch;
    }

    /** Aborts a long read that a pending restore would have to wait for. */
    public void abortIfRestorePending() {
        state.abortIfRestorePending();
    }

    /** Sets a listener for the cost of the reads, in bytes. It may abort them by throwing. */
    public void onWork(LongConsumer listener) {
        work = listener;
    }

    void charge(long bytes) {
        work.accept(bytes);
    }

    /** Copies the counts of a range, at this transaction's revision or a later one. */
    public BlockCopy copyCounts(KeyRange range) {
        return counts.copy(range, state::currentRevision);
    }

    public MvccConfig config() {
        return state.config();
    }

    public CurrentKeys keys() {
        return state.keys();
    }

    public History history() {
        return state.history();
    }

    public KeyCounts counts() {
        return counts;
    }

    public KeyIndex index() {
        return caches.index();
    }

    public VersionIndex versions() {
        return caches.versions();
    }

    public ValueLoader values() {
        return caches.values();
    }

    ClockCache<KeyRange, ChangePlan> plans() {
        return caches.plans();
    }

    PageCounts pageCounts() {
        return caches.pageCounts();
    }
}
