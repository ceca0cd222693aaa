package io.metastore.embedded.recipes;

import io.metastore.embedded.client.Condition;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.Transaction;
import io.metastore.embedded.internal.queue.Claims;
import io.metastore.embedded.internal.queue.Claims.Claimed;
import io.metastore.embedded.internal.queue.JobState;
import io.metastore.embedded.internal.queue.QueueKeys;
import io.metastore.embedded.internal.queue.QueueView;
import io.metastore.embedded.internal.transactions.FunctionScope;
import io.metastore.embedded.internal.transactions.Transactions;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * The right to complete one job of a {@link WorkQueue}. Like a lock, it is lost if its process is paused or cut off for its time
 * to live, and another consumer then gets the job. Thread-safe.
 */
public final class Claim implements AutoCloseable {
    private final MetaStoreClient client;
    private final QueueKeys keys;
    private final Claims claims;
    private final Claimed claimed;
    private final QueueView.Job job;
    private final AtomicBoolean open = new AtomicBoolean(true);
    private volatile boolean completionTried;

    Claim(MetaStoreClient client, QueueKeys keys, Claims claims, Claimed claimed) {
        this.client = client;
        this.keys = keys;
        this.claims = claims;
        this.claimed = claimed;
        this.job = claimed.job();
    }

    /** Returns the job's ID. */
    public String id() {
        return job.id();
    }

    public String value() {
        return claimed.entry().value();
    }

    public byte[] valueBytes() {
        return claimed.entry().valueBytes();
    }

    /** Returns 1 for the job's first claim. The store counts claims, so those of a process that crashed count too. */
    public int attempt() {
        return job.attempts();
    }

    /** Reads why a job of {@link WorkQueue#deadLetters} has failed. Empty for other jobs. */
    public Optional<String> error() {
        return client.get(keys.error(id())).map(KeyValue::value);
    }

    /** Returns a condition that is true only while this claim is held. */
    public Condition guard() {
        return Condition.modifiedAt(keys.claim(id()), job.claimRevision());
    }

    private Condition jobIsUnchanged() {
        return Condition.modifiedAt(keys.job(id()), job.revision());
    }

    /** Returns a number that is greater for each later claim of this job, so that other systems can reject an earlier one. */
    public long fencingToken() {
        return job.claimRevision();
    }

    /** Returns false once the claim is completed or closed, or its lease may have expired. Sends no request. */
    public boolean isHeld() {
        return open.get() && claimed.lease().isAlive();
    }

    /** Like {@link #complete(Consumer)}, for writes that need no reads. */
    public boolean complete(Op... writes) {
        return complete(tx -> List.of(writes).forEach(tx::apply));
    }

    /**
     * Deletes the job and applies the function's writes in one {@linkplain MetaStoreClient#transact transaction}.
     *
     * @return false if nothing was written, because the claim is lost, another client has deleted or replaced the job, or the function has required a false condition.
     *     A dead letter also stays if the function puts nothing because {@code add} has met a known ID.
     */
    public boolean complete(Consumer<Transaction> function) {
        FunctionScope.requireOutside("Claim.complete", "job.complete(tx -> ...) around the other writes");
        if (!open.get()) {
            return false;
        }
        completionTried = true;
        try {
            client.transact(tx -> {
                tx.require(guard());
                tx.require(jobIsUnchanged());
                tx.delete(keys.job(id()));
                tx.delete(keys.claim(id()));
                tx.delete(keys.state(id()));
                if (keys.mayHoldDeadLetters()) {
                    tx.delete(keys.error(id()));
                }
                function.accept(tx);
                if (Transactions.onlyDropsJob(tx) && isDeadLetter()) {
                    throw new RejectedException(Reason.CONDITION_FAILED, "the letter's value would be lost");
                }
                Transactions.markCompletesJob(tx);
                return true;
            });
        } catch (RejectedException rejected) {
            if (rejected.reason() != Reason.CONDITION_FAILED) {
                throw rejected;
            }
            return false;
        }
        if (open.compareAndSet(true, false)) {
            claims.onEnded(claimed);
        }
        return true;
    }

    private boolean isDeadLetter() {
        return keys.holdsDeadLetters() || (keys.mayHoldDeadLetters() && error().isPresent());
    }

    /** Whether the application has called {@code complete}, with any result. */
    boolean wasCompletionTried() {
        return completionTried;
    }

    boolean isOpen() {
        return open.get();
    }

    /**
     * Unless the job is completed, counts its attempt as failed and returns it to the end of the queue. It is due again after a delay
     * that grows with each attempt, from 0.1 seconds to 10 minutes. Blocks only for the last claim of a closed queue, to revoke its lease.
     */
    @Override
    public void close() {
        fail(JobState.afterAttempt(attempt()));
    }

    void fail(JobState next) {
        if (open.compareAndSet(true, false)) {
            claims.onFailed(claimed, next);
        }
    }
}
