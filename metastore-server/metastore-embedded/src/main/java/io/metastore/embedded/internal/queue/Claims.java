package io.metastore.embedded.internal.queue;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Lists;
import io.metastore.embedded.client.Condition;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Lease;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.Txn;
import io.metastore.embedded.client.TxnResult;
import io.metastore.embedded.internal.Session;
import io.metastore.embedded.internal.calls.Errors;
import io.metastore.embedded.internal.calls.Futures;
import io.metastore.embedded.internal.keys.KvCalls.Choice;
import io.metastore.embedded.internal.queue.QueueView.Job;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes and gives up the claims of one consumer. Their lease lives until the consumer has stopped and the last claim has ended. Thread-safe. */
public final class Claims {
    private static final Logger LOG = LoggerFactory.getLogger(Claims.class);
    private static final Duration RETRY_PAUSE = Duration.ofMillis(200);

    /** How long a stop waits for claims and returns in flight, so that the states of their jobs are right. */
    private static final Duration RETURN_GRACE = Duration.ofSeconds(1);

    /** Each job takes three conditions and three operations, of 128 by default. */
    private static final int MAX_JOBS = 40;

    /** Protobuf limits the nesting of a message. */
    private static final int MAX_ALTERNATIVES = 32;

    /** A job, its value and the lease of its claim. */
    public record Claimed(Job job, KeyValue entry, Lease lease) {}

    /** Waits for a result, and throws {@link CancellationException} when the consumer is closed. */
    public interface Waiter {
        <T> T await(CompletableFuture<T> result);
    }

    private final QueueKeys keys;
    private final Session session;
    private final QueueView view;
    private final Duration ttl;
    private final Map<Job, Lease> running = new ConcurrentHashMap<>();
    private final Set<CompletableFuture<Void>> returning = ConcurrentHashMap.newKeySet();
    private volatile @Nullable Lease lease;
    private volatile boolean stopped;

    /** The most jobs that one claim names. */
    private volatile int maxJobs = MAX_JOBS;

    /** The most states that one request deletes. Large jobs, which lower {@link #maxJobs}, do not affect it. */
    private volatile int maxStates = MAX_JOBS;

    private volatile boolean deletingStates;

    /** Follows the number of consumers that claim at the same moment. Confined to the consumer's thread. */
    private int alternatives = 1;

    public Claims(Session session, QueueKeys keys, QueueView view, Duration ttl) {
        this.keys = keys;
        this.session = session;
        this.view = view;
        this.ttl = ttl;
    }

    /**
     * Claims up to {@code demand} jobs. Other consumers may be claiming the oldest ones, so the request names the following ones as
     * alternatives. Returns no claim if all are taken; the watch then reports that.
     */
    public List<Claimed> claim(int demand, Waiter waiter) {
        int groupSize = Math.max(1, Math.min(demand, maxJobs / alternatives));
        List<Job> jobs = view.oldestReady(Math.min(groupSize * alternatives, maxJobs));
        if (jobs.isEmpty()) {
            return List.of();
        }
        Lease current = liveLease(waiter);
        List<List<Job>> groups = Lists.partition(jobs, groupSize);
        CompletableFuture<Optional<Choice>> request = session.kv()
                .commitFirst(
                        groups.stream().map(group -> claimAll(group, current)).toList());
        Optional<Choice> choice;
        try {
            choice = waiter.await(request.copy());
        } catch (CancellationException byClose) {
            // Otherwise these claims would count as attempts.
            if (Futures.awaitQuietly(request, RETURN_GRACE) && !request.isCompletedExceptionally()) {
                open(request.join(), groups, current).forEach(this::onUnwanted);
            }
            throw byClose;
        } catch (RejectedException rejected) {
            if (rejected.reason() == Reason.INVALID_REQUEST && jobs.size() > 1) {
                maxJobs = jobs.size() / 2; // the values are large, or the cluster allows fewer operations
                return claim(demand, waiter);
            }
            if (rejected.reason() == Reason.LEASE_NOT_FOUND) {
                current.close();
            }
            throw rejected;
        }
        int taken = choice.map(Choice::index).orElse(groups.size());
        alternatives = Math.min(MAX_ALTERNATIVES, Math.max(2 * taken + 1, alternatives * 3 / 4));
        return open(choice, groups, current);
    }

    private List<Claimed> open(Optional<Choice> choice, List<List<Job>> groups, Lease current) {
        return choice.map(won -> groups.get(won.index()).stream()
                        .map(job -> open(job, current, won.result()))
                        .toList())
                .orElse(List.of());
    }

    /** The state already counts the attempt and delays the next one, because a process that crashes can write nothing. */
    private Txn claimAll(List<Job> jobs, Lease current) {
        List<Condition> free = new ArrayList<>();
        List<Op> operations = new ArrayList<>();
        for (Job job : jobs) {
            free.add(Condition.modifiedAt(keys.job(job.id()), job.revision()));
            free.add(Condition.modifiedAt(keys.claim(job.id()), job.claimRevision()));
            free.add(Condition.modifiedAt(keys.state(job.id()), job.stateRevision()));
            operations.add(Op.put(keys.claim(job.id()), "", current));
            operations.add(Op.put(
                    keys.state(job.id()),
                    JobState.afterAttempt(job.attempts() + 1).format()));
            operations.add(Op.get(keys.job(job.id())));
        }
        return new Txn(free, operations, List.of());
    }

    private Claimed open(Job job, Lease current, TxnResult result) {
        Job claimed = new Job(job.id(), job.revision(), result.revision(), result.revision(), job.attempts() + 1);
        Claimed claim = new Claimed(claimed, result.get(keys.job(job.id())).orElseThrow(), current);
        running.put(claimed, current);
        view.onReceived(job.id(), result.revision(), current.id());
        return claim;
    }

    /** A lost lease is left to expire, because workers may still complete its claims. */
    private Lease liveLease(Waiter waiter) {
        Lease current = lease;
        if (current == null || !current.isAlive()) {
            CompletableFuture<Lease> granted = Futures.deliver(
                    session.leases().grantReserved(session.kv().rpc().repeatable(), ttl),
                    session.runtime()::runCallback);
            current = waiter.await(granted).keepAlive();
            lease = current;
            view.setLease(current.id());
        }
        return current;
    }

    /** Tells a view that was listed again which claims have a worker. */
    public void markRunning() {
        running.forEach((job, owner) -> view.onReceived(job.id(), job.claimRevision(), owner.id()));
    }

    public int runningCount() {
        return running.size();
    }

    /**
     * Returns the claims that no worker has received, and deletes states whose job is gone. All consumers see those states, so each
     * deletes one batch at a time, and its watch meanwhile reports what the others have deleted.
     *
     * @param onProgress asks for the next call
     */
    public void cleanUp(Runnable onProgress) {
        view.takeUnreceived().forEach(job -> undo(job, requireNonNull(lease)));
        List<Job> orphans = deletingStates ? List.of() : view.takeOrphans(maxStates);
        if (orphans.isEmpty()) {
            return;
        }
        deletingStates = true;
        var _ = session.kv().commitFirst(List.of(deleteStates(orphans))).whenComplete((choice, failure) -> {
            if (failure == null && choice.isPresent()) {
                deletingStates = false;
                onProgress.run();
                return;
            }
            if (failure != null && Errors.is(failure, Reason.INVALID_REQUEST) && orphans.size() > 1) {
                maxStates = orphans.size() / 2;
            }
            orphans.forEach(orphan -> view.checkAgain(orphan.id()));
            session.runtime().schedule(RETRY_PAUSE, () -> deletingStates = false);
        });
    }

    private Txn deleteStates(List<Job> orphans) {
        List<Condition> stillOrphans = new ArrayList<>();
        List<Op> deletions = new ArrayList<>();
        for (Job orphan : orphans) {
            stillOrphans.add(Condition.modifiedAt(keys.state(orphan.id()), orphan.stateRevision()));
            stillOrphans.add(Condition.absent(keys.job(orphan.id())));
            deletions.add(Op.delete(keys.state(orphan.id())));
        }
        return new Txn(stillOrphans, deletions, List.of());
    }

    public void onEnded(Claimed claim) {
        running.remove(claim.job());
        releaseIfUnused();
    }

    /** Returns a job whose attempt has failed, to the end of the queue. */
    public void onFailed(Claimed claim, JobState next) {
        giveBack(claim.job(), claim.lease(), Op.put(keys.state(claim.job().id()), next.format()));
        onEnded(claim);
    }

    /** Returns a job that no worker has started. */
    public void onUnwanted(Claimed claim) {
        undo(claim.job(), claim.lease());
        onEnded(claim);
    }

    /** The claim does not count as an attempt, and a new job keeps its place. */
    private void undo(Job job, Lease owner) {
        String key = keys.state(job.id());
        giveBack(
                job,
                owner,
                job.attempts() <= 1 || job.revision() == 0
                        ? Op.delete(key)
                        : Op.put(key, new JobState(job.attempts() - 1, 0).format()));
    }

    @SuppressWarnings("CollectionUndefinedEquality") // futures are compared by identity
    private void giveBack(Job job, Lease owner, Op newState) {
        String key = keys.claim(job.id());
        // Naming the lease lets a full store accept the state.
        Txn withState = Txn.when(
                        Condition.modifiedAt(key, job.claimRevision()),
                        Condition.leaseIs(key, owner.id()),
                        Condition.modifiedAt(keys.job(job.id()), job.revision()))
                .then(newState, Op.delete(key));
        Txn claimOnly = Txn.when(Condition.modifiedAt(key, job.claimRevision())).then(Op.delete(key));
        CompletableFuture<Void> done = new CompletableFuture<>();
        returning.add(done);
        var _ = done.thenRun(() -> returning.remove(done));
        send(withState, owner, applied -> {
            if (applied) {
                done.complete(null);
            } else {
                send(claimOnly, owner, deleted -> done.complete(null)); // the job was replaced, or etcd is full
            }
        });
    }

    /** Repeats the request while the lease lives, because the claim would otherwise block its job for as long. */
    private void send(Txn txn, Lease owner, Consumer<Boolean> onResult) {
        var _ = session.kv().commitFirst(List.of(txn)).whenComplete((choice, failure) -> {
            boolean writesState = txn.onSuccess().size() > 1;
            if (failure == null || !owner.isAlive() || (writesState && !Errors.isTransient(failure))) {
                onResult.accept(failure == null && choice.isPresent());
            } else {
                LOG.debug("cannot return a job yet queue={}", keys.prefix(), failure);
                session.runtime().schedule(RETRY_PAUSE, () -> send(txn, owner, onResult));
            }
        });
    }

    /** Revokes the lease, or leaves that to the end of the last running job. */
    public void stop() {
        stopped = true;
        releaseIfUnused();
    }

    private void releaseIfUnused() {
        if (!stopped || !running.isEmpty()) {
            return;
        }
        Futures.awaitQuietly(CompletableFuture.allOf(returning.toArray(CompletableFuture<?>[]::new)), RETURN_GRACE);
        Lease current = lease;
        if (current != null) {
            current.close();
        }
    }
}
