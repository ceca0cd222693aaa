package io.metastore.embedded.recipes;

import io.metastore.embedded.client.Condition;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Lease;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.Transaction;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * The right to complete one job of a {@link WorkQueue}. Like a lock, it is lost if its process is paused or cut off for its time
 * to live, and another consumer then gets the job. Thread-safe.
 */
public final class Claim implements AutoCloseable {
    private final MetaStoreClient client;
    private final QueueKeys keys;
    private final KeyValue job;
    private final Lease lease;
    private final long revision;
    private final Consumer<Claim> onReturned;
    private final AtomicBoolean open = new AtomicBoolean(true);

    Claim(
            MetaStoreClient client,
            QueueKeys keys,
            KeyValue job,
            Lease lease,
            long revision,
            Consumer<Claim> onReturned) {
        this.client = client;
        this.keys = keys;
        this.job = job;
        this.lease = lease;
        this.revision = revision;
        this.onReturned = onReturned;
    }

    /** Returns the job's ID. */
    public String id() {
        return job.key().substring(keys.job("").length());
    }

    public String value() {
        return job.value();
    }

    public byte[] valueBytes() {
        return job.valueBytes();
    }

    /** Returns a condition that is true only while this claim is held. */
    public Condition guard() {
        return Condition.createdAt(keys.claim(id()), revision);
    }

    /** Returns a number that is greater for each later claim of this job, so that other systems can reject an earlier one. */
    public long fencingToken() {
        return revision;
    }

    /** Returns false once the claim is completed or closed, or its lease may have expired. Sends no request. */
    public boolean isHeld() {
        return open.get() && lease.isAlive();
    }

    /** Like {@link #complete(Consumer)}, for writes that need no reads. */
    public boolean complete(Op... writes) {
        return complete(tx -> List.of(writes).forEach(tx::apply));
    }

    /**
     * Deletes the job and applies the function's writes in one {@linkplain MetaStoreClient#transact transaction}.
     *
     * @return false if nothing was written, because the claim is lost or the function has required a false condition
     */
    public boolean complete(Consumer<Transaction> function) {
        if (!open.get()) {
            return false;
        }
        try {
            client.transact(tx -> {
                tx.require(guard());
                tx.delete(keys.job(id()));
                tx.delete(keys.claim(id()));
                function.accept(tx);
                return true;
            });
        } catch (RejectedException rejected) {
            if (rejected.reason() != Reason.CONDITION_FAILED) {
                throw rejected;
            }
            return false;
        }
        open.set(false);
        return true;
    }

    /** Returns the job to its place in the queue, unless it is completed. Does not block. */
    @Override
    public void close() {
        if (open.compareAndSet(true, false)) {
            onReturned.accept(this);
        }
    }
}
