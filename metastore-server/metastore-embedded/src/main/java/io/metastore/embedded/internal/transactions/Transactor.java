package io.metastore.embedded.internal.transactions;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import com.google.common.collect.Comparators;
import com.google.protobuf.ByteString;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.TxnResponse;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.OutcomeUnknownException;
import io.metastore.embedded.client.QueueFullException;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.Transaction;
import io.metastore.embedded.client.Txn;
import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.internal.calls.Errors;
import io.metastore.embedded.internal.calls.Futures;
import io.metastore.embedded.internal.keys.KvCalls;
import io.metastore.embedded.internal.transactions.Transactions.Turn;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs a transaction's function until its writes are committed on the reads that it made. One call uses one instance. */
final class Transactor {
    private static final Duration OUTAGE_PAUSE = Duration.ofMillis(100);

    /** The longest pause after a conflict, and the shortest timeout of a run, as a fraction of the client's timeout. */
    private static final int TIMEOUT_SLICES = 8;

    /** How long a transaction that loses may keep its turns, as a fraction of the client's timeout. */
    private static final int TURN_SLICES = 32;

    /** The limit of a call's first pause after a conflict, and of those after its budget, in durations of a commit. */
    private static final int SHORT_BACKOFF_COMMITS = 8;

    /** A lower budget shortens the longest waits on a busy store, but makes a crowd on one key write more. */
    private static final int BACKOFF_BUDGET_COMMITS = 120;

    /** Each refusal of a remote client costs the store a fence, so callers that retry at once would use up the consumers' space. */
    private static final Duration NO_SPACE_MEMORY = Duration.ofSeconds(1);

    private final Transactions shared;
    private final KvCalls caller;
    private final long timeoutNanos;
    /** The turns that this transaction holds, each with its read or write lock. */
    private final Map<Turn, Lock> turns = new HashMap<>();

    /** This transaction's share of {@link Transactions#readPrefixes}. */
    private List<ByteString> readPrefixes = List.of();

    /** The start of the first request that failed or met a conflict. The timeout counts from there. */
    private @Nullable Long troubleNanos;

    /** When a run first failed although this transaction had its turns. */
    private @Nullable Long firstLossNanos;

    /** The sum of this call's pauses after conflicts, in durations of a commit. */
    private double pausedCommits;

    /** How many writes the store applied between the reads of the last run and its commit. */
    private long writesAhead;

    Transactor(Transactions shared, KvCalls caller) {
        this.shared = shared;
        this.caller = caller;
        this.timeoutNanos = TimeUnit.NANOSECONDS.convert(caller.rpc().timeout());
    }

    <T extends @Nullable Object> T run(Function<Transaction, T> function) {
        try {
            while (true) {
                KvCalls kv = troubleNanos == null
                        ? caller
                        : caller.via(caller.rpc()
                                .withTimeout(Duration.ofNanos(Math.max(nanosLeft(), timeoutNanos / TIMEOUT_SLICES))));
                long finishedBefore = shared.finished.get();
                Attempt attempt = new Attempt(kv, 0);
                T result;
                try {
                    result = FunctionScope.run(attempt, () -> function.apply(attempt));
                } catch (RuntimeException thrown) {
                    if (finish(attempt)) {
                        throw thrown;
                    }
                    continue;
                }
                if (finish(attempt) && commit(kv, attempt, finishedBefore)) {
                    if (!turns.isEmpty()) {
                        shared.progressNanos = now();
                    }
                    return result;
                }
            }
        } finally {
            releaseTurns();
        }
    }

    /** Returns false if the run does not count, because a read has failed. */
    private boolean finish(Attempt attempt) {
        Optional<RejectedException> failedRead = attempt.finish();
        failedRead.ifPresent(failure -> pauseAfter(failure, attempt.failedReadNanos()));
        return failedRead.isEmpty();
    }

    /** Returns false if the function must run again. */
    private boolean commit(KvCalls kv, Attempt attempt, long finishedBefore) {
        long start = now();
        try {
            if (attempt.writtenKeys().isEmpty() ? confirm(kv, attempt) : write(kv, attempt)) {
                return true;
            }
        } catch (RejectedException rejected) {
            pauseAfter(rejected, start);
            return false;
        }
        requireTime(start, conflicts());
        if (turns.isEmpty() && shared.started.get() - finishedBefore > 1) {
            awaitTurns(attempt);
        } else {
            backOff(now() - start);
        }
        return false;
    }

    /** Reads at one revision are serializable as they are. */
    private static boolean confirm(KvCalls kv, Attempt attempt) {
        if (attempt.required().isEmpty()) {
            return true;
        }
        try {
            if (test(kv, attempt.request().addAllSuccess(attempt.historyCheck()))
                    .getSucceeded()) {
                return true;
            }
        } catch (RejectedException rejected) {
            if (!Errors.is(rejected, EtcdError.TOO_MANY_OPS)) {
                throw rejected;
            }
        }
        TxnResponse conditions = testRequired(kv, attempt);
        return attempt.isCurrentAt(conditions.getHeader().getRevision()) && requireTrue(attempt, conditions);
    }

    private boolean write(KvCalls kv, Attempt attempt) {
        FunctionScope.requireOutside("a nested transaction", "the outer transaction's tx");
        if (turns.isEmpty() && isAnyTurnTaken(attempt)) {
            return false; // the holder depends on the key, and must not be overtaken
        }
        long refusedUntil = attempt.addsJob ? shared.queueFullUntilNanos : shared.storeFullUntilNanos;
        if (attempt.hasPut() && refusedUntil - System.nanoTime() > 0) {
            throw attempt.addsJob ? queueFull() : new RejectedException(Reason.NO_SPACE, EtcdError.NO_SPACE.text());
        }
        if (send(kv, attempt)) {
            return true;
        }
        if (!attempt.required().isEmpty()) {
            // With outdated reads, the function may require something else next time.
            TxnResponse conditions = testRequired(kv, attempt);
            if (!conditions.getSucceeded()
                    && attempt.isCurrentAt(conditions.getHeader().getRevision())) {
                return requireTrue(attempt, conditions);
            }
        }
        return false;
    }

    private boolean send(KvCalls kv, Attempt attempt) {
        Duration settleTimeout = Comparators.max(caller.rpc().timeout(), ClientRuntime.DEFAULT_TIMEOUT);
        Commit commit =
                new Commit(attempt.request().build(), attempt.historyCheck(), attempt.revision(), attempt.addsJob);
        try {
            CommitMarkers.Outcome outcome = shared.markers.commit(kv.rpc(), commit, settleTimeout);
            writesAhead = outcome.revision() - attempt.revision() - 1;
            return outcome.applied();
        } catch (RejectedException rejected) {
            if (rejected.reason() != Reason.NO_SPACE) {
                throw rejected;
            }
            long until = System.nanoTime() + (kv.rpc().invoker().router().isRemote() ? NO_SPACE_MEMORY.toNanos() : 0);
            if (attempt.addsJob) {
                shared.queueFullUntilNanos = until;
                throw queueFull();
            }
            shared.storeFullUntilNanos = until;
            throw rejected;
        }
    }

    private static TxnResponse testRequired(KvCalls kv, Attempt attempt) {
        return test(kv, kv.request(new Txn(attempt.required(), List.of(), List.of())));
    }

    private static TxnResponse test(KvCalls kv, TxnRequest.Builder request) {
        try {
            return Futures.await(kv.rpc().call(KVGrpc.getTxnMethod(), request.build()));
        } catch (OutcomeUnknownException unanswered) {
            throw Errors.withoutEffect(unanswered);
        }
    }

    private static boolean requireTrue(Attempt attempt, TxnResponse conditions) {
        if (!conditions.getSucceeded()) {
            throw new RejectedException(
                    Reason.CONDITION_FAILED, "a required condition is false: " + attempt.required());
        }
        return true;
    }

    private static QueueFullException queueFull() {
        return new QueueFullException(
                "cannot add a job, because the store is nearly full: complete jobs and compact its history, or raise its quota");
    }

    private String conflicts() {
        return "the transaction has had conflicts for " + caller.rpc().timeout().toMillis() + " ms";
    }

    private void pauseAfter(RejectedException failure, long requestNanos) {
        if (!Attempt.isRepeatable(failure)) {
            throw failure;
        }
        requireTime(requestNanos, String.valueOf(failure.getMessage()));
        sleep(OUTAGE_PAUSE);
    }

    /**
     * Another client has won. A client that keeps winning never pauses, so a long pause would only starve this one. It pays off only in a
     * crowd, whose failed commits are writes too. So the pause is as long as the writes that were ahead of this commit, other than the
     * winner's, suggest a crowd. Few of a crowd's clients are awake at once, hence the square.
     *
     * <p>Unrelated writes look like a crowd too, so a call has a budget for long pauses. Once it has spent that, it tries more often than
     * newer calls. Its first pause is short as well, because most conflicts do not recur.
     */
    private void backOff(long commitNanos) {
        double budget = pausedCommits == 0 ? 0 : BACKOFF_BUDGET_COMMITS - pausedCommits;
        double rivals = (double) Math.max(0, writesAhead - 1);
        double limit = Math.clamp(4 * rivals * rivals, 1, Math.max(SHORT_BACKOFF_COMMITS, budget));
        double share = ThreadLocalRandom.current().nextDouble(0.5, 1);
        pausedCommits += share * limit;
        long limitNanos = Math.min((long) (limit * commitNanos), timeoutNanos / TIMEOUT_SLICES);
        sleep(Duration.ofNanos(Math.min((long) (share * limitNanos), Math.max(0, nanosLeft()))));
    }

    /**
     * A transaction keeps its turns through its first loss, which a commit in flight of this client can cause, and for a short time
     * after it. From then on it must not hold up the others, and queues again for each run.
     */
    private void sleep(Duration pause) {
        if (firstLossNanos == null) {
            firstLossNanos = turns.isEmpty() ? null : now();
        } else if (now() - firstLossNanos + pause.toNanos() > timeoutNanos / TURN_SLICES) {
            releaseTurns();
        }
        try {
            caller.rpc().runtime().sleep(pause);
        } catch (OutcomeUnknownException interrupted) {
            throw Errors.withoutEffect(interrupted);
        }
    }

    private void requireTime(long requestNanos, String problem) {
        troubleNanos = requireNonNullElse(troubleNanos, requestNanos);
        if (nanosLeft() <= 0) {
            throw new RejectedException(Reason.UNAVAILABLE, problem);
        }
    }

    private long nanosLeft() {
        return timeoutNanos - (now() - requireNonNull(troubleNanos));
    }

    private long now() {
        return caller.rpc().runtime().nanoTime();
    }

    private boolean isAnyTurnTaken(Attempt attempt) {
        return writeTurns(attempt).map(shared.turns::getIfPresent).anyMatch(turn -> turn != null && turn.isTaken());
    }

    /** Returns the written keys, and the contended prefixes above them. */
    private Stream<ByteString> writeTurns(Attempt attempt) {
        List<ByteString> written = attempt.writtenKeys();
        return Stream.concat(
                written.stream(),
                shared.readPrefixes.elementSet().stream()
                        .filter(prefix -> written.stream().anyMatch(key -> key.startsWith(prefix))));
    }

    /**
     * Takes the turns in the order of their keys. In the first wait, the timeout starts again whenever a holder commits. In later ones it
     * runs on, or a transaction that keeps losing would never give up.
     */
    private void awaitTurns(Attempt attempt) {
        readPrefixes = attempt.readPrefixes();
        shared.readPrefixes.addAll(readPrefixes);
        Map<ByteString, Boolean> isWritten = new TreeMap<>(ByteString.unsignedLexicographicalComparator());
        Stream.concat(readPrefixes.stream(), attempt.readKeys().stream()).forEach(key -> isWritten.put(key, false));
        writeTurns(attempt).forEach(key -> isWritten.put(key, true));
        try {
            for (Map.Entry<ByteString, Boolean> key : isWritten.entrySet()) {
                Turn turn = shared.turns.getUnchecked(key.getKey());
                Lock lock = key.getValue() ? turn.lock.writeLock() : turn.lock.readLock();
                boolean taken;
                do {
                    taken = lock.tryLock(nanosLeft(), TimeUnit.NANOSECONDS);
                    if (taken) {
                        turns.put(turn, lock);
                    }
                    long progress = lastProgressFor(turn);
                    if (firstLossNanos == null && progress - requireNonNull(troubleNanos) > 0) {
                        troubleNanos = progress;
                    }
                    requireTime(progress, conflicts());
                } while (!taken);
            }
            turns.keySet().forEach(turn -> turn.inUseNanos = now());
        } catch (InterruptedException interrupted) {
            throw Errors.withoutEffect(Futures.interrupted(interrupted));
        }
    }

    /** A holder that has all its turns depends on no other. If its function blocks, their commits must not prolong the wait for it. */
    private long lastProgressFor(Turn turn) {
        long anyCommit = shared.progressNanos;
        Long inUse = turn.inUseNanos;
        return inUse != null && inUse - anyCommit < 0 ? inUse : anyCommit;
    }

    private void releaseTurns() {
        turns.forEach((turn, lock) -> {
            if (turn.lock.getReadLockCount() <= 1) {
                turn.inUseNanos = null;
            }
            lock.unlock();
        });
        turns.clear();
        readPrefixes.forEach(shared.readPrefixes::remove);
        readPrefixes = List.of();
    }
}
