package io.metastore.embedded.internal.transactions;

import io.metastore.api.rpc.TxnRequest;
import io.metastore.embedded.client.Condition;
import io.metastore.embedded.client.MetaStoreException;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.OutcomeUnknownException;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.Transaction;
import io.metastore.embedded.client.Txn;
import io.metastore.embedded.internal.calls.Errors;
import io.metastore.embedded.internal.calls.Futures;
import io.metastore.embedded.internal.calls.Rpc;
import io.metastore.embedded.internal.keys.KvCalls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Runs a transaction's function until its writes are committed on the reads that it made. One call uses one instance. */
public final class Transactor {
    private static final Duration OUTAGE_PAUSE = Duration.ofMillis(100);
    /** Taking turns only saves work, so a transaction does not wait long for one whose function is slow. */
    private static final Duration MAX_TURN_WAIT = Duration.ofSeconds(1);

    private final Rpc rpc;
    private final KvCalls kv;
    private final CommitMarkers markers;
    private final List<Lock> turns = new ArrayList<>();
    private @Nullable Long firstFailureNanos;

    public Transactor(KvCalls kv, CommitMarkers markers) {
        this.rpc = kv.rpc();
        this.kv = kv;
        this.markers = markers;
    }

    public <T extends @Nullable Object> T run(Function<Transaction, T> function) {
        try {
            while (true) {
                Attempt attempt = new Attempt(kv);
                T result;
                try {
                    result = function.apply(attempt);
                } catch (RuntimeException thrown) {
                    if (finish(attempt)) {
                        throw thrown;
                    }
                    continue;
                }
                if (finish(attempt) && commit(attempt)) {
                    return result;
                }
            }
        } finally {
            turns.forEach(Lock::unlock);
        }
    }

    /** Returns false if the run does not count, because a read has failed. */
    private boolean finish(Attempt attempt) {
        try {
            attempt.finish();
            return true;
        } catch (RejectedException failedRead) {
            pauseAfter(failedRead);
            return false;
        }
    }

    /** Returns false if the function must run again. */
    private boolean commit(Attempt attempt) {
        try {
            if (attempt.writtenKeys().isEmpty() ? confirm(attempt) : write(attempt)) {
                return true;
            }
            // With outdated reads, the function may require something else next time.
            if (!holds(attempt.required()) && holds(attempt.unchanged())) {
                throw new RejectedException(
                        Reason.CONDITION_FAILED, "a required condition is false: " + attempt.required());
            }
        } catch (RejectedException rejected) {
            pauseAfter(rejected);
            return false;
        }
        requireTime("the transaction has had conflicts for " + rpc.timeout().toMillis() + " ms");
        awaitTurn(attempt);
        return false;
    }

    /** Reads at one revision are serializable as they are. */
    private boolean confirm(Attempt attempt) {
        return attempt.required().isEmpty() || holds(conditionsOf(attempt));
    }

    private boolean write(Attempt attempt) {
        TxnRequest.Builder request = TxnRequest.newBuilder().addAllSuccess(attempt.operations());
        conditionsOf(attempt).forEach(condition -> request.addCompare(kv.compare(condition)));
        String written = attempt.writtenKeys().iterator().next();
        return markers.commit(rpc, kv.namespace().encode(written), request);
    }

    private static List<Condition> conditionsOf(Attempt attempt) {
        List<Condition> conditions = attempt.unchanged();
        conditions.addAll(attempt.required());
        return conditions;
    }

    private boolean holds(List<Condition> conditions) {
        try {
            return conditions.isEmpty()
                    || Futures.await(kv.commit(new Txn(conditions, List.of(), List.of())))
                            .succeeded();
        } catch (OutcomeUnknownException unanswered) {
            throw Errors.withoutEffect(unanswered);
        }
    }

    private void pauseAfter(MetaStoreException failure) {
        if (!Errors.isTransient(failure)) {
            throw failure;
        }
        requireTime(String.valueOf(failure.getMessage()));
        try {
            Futures.sleep(OUTAGE_PAUSE);
        } catch (OutcomeUnknownException interrupted) {
            throw Errors.withoutEffect(interrupted);
        }
    }

    private void requireTime(String problem) {
        if (firstFailureNanos == null) {
            firstFailureNanos = System.nanoTime();
        } else if (Duration.ofNanos(System.nanoTime() - firstFailureNanos).compareTo(rpc.timeout()) > 0) {
            throw new RejectedException(Reason.UNAVAILABLE, problem);
        }
    }

    /** After a conflict, this client's transactions on the same keys take turns. Otherwise all but one would fail each time. */
    private void awaitTurn(Attempt attempt) {
        if (!turns.isEmpty()) {
            return;
        }
        long deadline = System.nanoTime() + MAX_TURN_WAIT.toNanos();
        try {
            for (Lock turn : rpc.runtime().contendedKeys().bulkGet(attempt.writtenKeys())) {
                if (turn.tryLock(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) {
                    turns.add(turn);
                }
            }
        } catch (InterruptedException interrupted) {
            throw Errors.withoutEffect(Futures.interrupted(interrupted));
        }
    }
}
