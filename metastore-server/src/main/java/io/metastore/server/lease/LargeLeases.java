package io.metastore.server.lease;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.storage.auth.Caller;
import io.metastore.storage.lease.Lease;
import io.metastore.storage.lease.Lessor;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.RangeSize;
import io.metastore.storage.state.Command;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * On the leader, expires leases with so many keys that members may lack the memory to delete them
 * in one revision. It deletes the keys in chunks before the lease is revoked, one lease at a time.
 * Confined to the lease thread.
 */
public final class LargeLeases {
    private static final Logger LOG = LoggerFactory.getLogger(LargeLeases.class);

    /** Up to so many keys go with their lease. */
    private static final int MOST_KEYS = 100_000;

    /** If they are not longer together: with both, a member of the smallest heap has memory for them. */
    private static final long MOST_KEY_BYTES = 4 << 20;

    /** A part has so many times fewer. */
    private static final int PARTS = 20;

    /** A part is long enough with so many bytes of keys; it names each of them twice. */
    private static final long PART_BYTES = 256 << 10;

    /**
     * Proposes the chunk deletions.
     */
    public interface Log {

        /**
         * Proposes a command only if this member leads in the given term. Completes when it is
         * applied locally.
         */
        CompletableFuture<Void> submit(Command command, long term);
    }

    private final Lessor leases;
    private final Log log;
    private final int mostKeys;

    /** The one whose keys are being deleted; {@link Lease#NONE} if there is none. */
    private long lease = Lease.NONE;

    private long term;
    private @Nullable Key last;
    private CompletableFuture<Void> part = CompletableFuture.completedFuture(null);

    public LargeLeases(Lessor leases, Log log) {
        this(leases, log, MOST_KEYS);
    }

    /**
     * @param mostKeys the maximum number of keys deleted together with their lease
     */
    LargeLeases(Lessor leases, Log log, int mostKeys) {
        this.leases = leases;
        this.log = log;
        this.mostKeys = mostKeys;
    }

    /**
     * Returns the lease's key count, or a negative number if it still has too many to revoke at
     * once.
     */
    long keysToEndWith(long id) {
        RangeSize size = leases.sizeOf(id, mostKeys + 1L);
        return size.keys() > mostKeys || size.keyBytes() > MOST_KEY_BYTES ? -1 : size.keys();
    }

    /**
     * Starts deleting the keys of an expired lease, unless another lease is in progress.
     */
    void empty(long id, long inTerm) {
        if (lease == Lease.NONE || inTerm != term) {
            LOG.info("deleting the keys of a large expired lease in chunks id={}", Long.toHexString(id));
            lease = id;
            term = inTerm;
            last = null;
            part = CompletableFuture.completedFuture(null);
        }
    }

    /**
     * Proposes the next chunk if one is due.
     * @param done runs on any thread when the chunk is applied or has failed
     */
    void follow(long inTerm, Runnable done) {
        if (lease == Lease.NONE || !part.isDone()) {
            return;
        }
        // After another election the lease may have time again. What has failed is begun anew when the lease is taken
        // again. So is what was refused, as by an alarm: else part after part would fill the log.
        boolean refused = last != null && leases.isAttached(lease, last);
        boolean goesOn = inTerm == term && !part.isCompletedExceptionally() && !refused;
        List<Key> keys = goesOn ? leases.pageOf(lease, last, mostKeys / PARTS, PART_BYTES) : List.of();
        if (keys.isEmpty()) {
            lease = Lease.NONE;
            return;
        }
        last = keys.get(keys.size() - 1);
        part = log.submit(deletion(lease, keys), term).whenComplete((applied, failure) -> done.run());
    }

    /** Of those of these keys that are attached to the lease then. */
    private static Command deletion(long lease, List<Key> keys) {
        TxnRequest.Builder each = TxnRequest.newBuilder();
        for (Key key : keys) {
            ByteString name = ByteString.copyFrom(key.bytes());
            Compare attached = Compare.newBuilder()
                    .setResult(Compare.CompareResult.EQUAL)
                    .setTarget(Compare.CompareTarget.LEASE)
                    .setKey(name)
                    .setLease(lease)
                    .build();
            DeleteRangeRequest delete =
                    DeleteRangeRequest.newBuilder().setKey(name).build();
            TxnRequest one = TxnRequest.newBuilder()
                    .addCompare(attached)
                    .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete))
                    .build();
            each.addSuccess(RequestOp.newBuilder().setRequestTxn(one));
        }
        return new Command.Asked(Caller.MEMBER, new Command.Txn(each.build()));
    }
}
