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
import io.metastore.embedded.recipes.QueueMeters.Outcome;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * The right to complete one job of a {@link WorkQueue}. Like a lock, it is lost if its process is paused or cut off for its time
 * to live, and another consumer then gets the job. Thread-safe.
 */
public final class Claim implements AutoCloseable {
    private final WorkQueue queue;
    private final QueueKeys keys;
    private final Claims claims;
    private final Claimed claimed;
    private final QueueView.Job job;
    private final long startNanos = System.nanoTime();
    private final AtomicBoolean open = new AtomicBoolean(true);
    private volatile boolean completionTried;

    Claim(WorkQueue queue, Claims claims, Claimed claimed) {
        this.queue = queue;
        this.keys = queue.keys;
        this.claims = claims;
        this.claimed = claimed;
        this.job = claimed.job();
    }

    /** Returns the ID that the job was added with. A dead letter's ID can have a suffix, which a replay or an add removes. */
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
        return queue.client.get(keys.error(job.id())).map(KeyValue::value);
    }

    /** Returns a condition that is true only while this claim is held. */
    public Condition guard() {
        return Condition.modifiedAt(keys.claim(job.id()), job.claimRevision());
    }

    private Condition jobIsUnchanged() {
        return Condition.modifiedAt(keys.job(job.id()), job.revision());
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
     * Deletes the job and applies the function's writes in one {@linkplain MetaStoreClient#transact transaction}. It also works
     * on an interrupted thread, and leaves the flag set.
     *
     * @return false if nothing was written, because the claim is lost, another client has deleted or replaced the job, or the function has required a false condition.
     *     A dead letter also stays if the function puts nothing because {@code add} has met a known ID.
     */
    public boolean complete(Consumer<Transaction> function) {
        return complete(Outcome.COMPLETED, function);
    }

    boolean complete(Outcome outcome, Consumer<Transaction> function) {
        FunctionScope.requireOutside("Claim.complete", "job.complete(tx -> ...) around the other writes");
        if (!open.get()) {
            return false;
        }
        completionTried = true;
        boolean interrupted = Thread.interrupted();
        try {
            queue.client.transact(tx -> {
                tx.require(guard());
                tx.require(jobIsUnchanged());
                queue.delete(tx, job.id());
                tx.delete(keys.claim(job.id()));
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
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
        if (end(outcome)) {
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
        if (end(Outcome.FAILED)) {
            claims.onFailed(claimed, next);
        }
    }

    /** Returns false if the claim has ended before. */
    private boolean end(Outcome outcome) {
        boolean ends = open.compareAndSet(true, false);
        if (ends) {
            queue.meters.record(outcome, System.nanoTime() - startNanos);
        }
        return ends;
    }
}
