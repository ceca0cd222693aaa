package io.metastore.server.internal.replication.lease;

import io.metastore.api.EtcdError;
import io.metastore.api.rpc.LeaseCheckpointRequest;
import io.metastore.storage.lease.ExpiryQueue;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the leader's lease checkpoints to the log in batches, and clears those of renewed leases.
 *
 * <p>Only one entry is in flight. A checkpoint that was taken before a renewal therefore precedes that renewal's clearing in
 * the log, and cannot shorten the renewed lease.
 */
final class CheckpointWriter {
    private static final Logger LOG = LoggerFactory.getLogger(CheckpointWriter.class);

    private static final int MAX_BATCH = 1000;

    /** Checkpoints that fall due within this time share an entry. */
    private static final long BATCH_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private record Clearing(long id, CompletableFuture<Void> done) {}

    private final ExpiryQueue queue;
    private final Leader leader;
    private final Function<Command, CompletableFuture<Outcome>> submit;
    private final Runnable wake;

    /** One for each renewal in flight that needs it. */
    private final Queue<Clearing> clearings = new ConcurrentLinkedQueue<>();

    private volatile boolean writing;

    // Owned by the lease thread.
    private long nextBatchNanos;

    /** @param wake makes the lease thread call {@link #write} or {@link #failWaiting} */
    CheckpointWriter(
            ExpiryQueue queue,
            Leader leader,
            Function<Command, CompletableFuture<Outcome>> submit,
            Runnable wake,
            long nowNanos) {
        this.queue = queue;
        this.leader = leader;
        this.submit = submit;
        this.wake = wake;
        this.nextBatchNanos = nowNanos;
    }

    /** Completes when the next leader would grant the lease its full TTL. Any thread. */
    CompletableFuture<Void> clear(long id) {
        Clearing clearing = new Clearing(id, new CompletableFuture<>());
        clearings.add(clearing);
        wake.run();
        return clearing.done();
    }

    /** Fails the renewals that wait, because this member no longer leads. */
    void failWaiting() {
        for (Clearing next = clearings.poll(); next != null; next = clearings.poll()) {
            next.done().completeExceptionally(EtcdError.LEADER_CHANGED.exception());
        }
    }

    /** Proposes the next entry, if one is due and none is in flight. Lease thread. */
    void write(long term, long nowNanos) {
        if (writing) {
            return;
        }
        LeaseCheckpointRequest.Builder request = LeaseCheckpointRequest.newBuilder();
        if (nowNanos - nextBatchNanos >= 0) {
            queue.takeCheckpoints(MAX_BATCH)
                    .forEach(due ->
                            request.addCheckpointsBuilder().setID(due.id()).setRemainingTTL(due.remainingSeconds()));
            if (request.getCheckpointsCount() < MAX_BATCH) {
                nextBatchNanos = nowNanos + BATCH_NANOS;
            }
        }
        List<Clearing> batch = new ArrayList<>();
        for (Clearing next; batch.size() < MAX_BATCH && (next = clearings.poll()) != null; ) {
            batch.add(next);
            request.addCheckpointsBuilder().setID(next.id());
        }
        if (request.getCheckpointsCount() > 0) {
            propose(new Command.LeaseCheckpoint(request.build()), batch, term);
        }
    }

    private void propose(Command command, List<Clearing> batch, long term) {
        writing = true;
        // Clients cannot renew without a quorum, so that time must not reach the log.
        var _ = leader.confirmLead()
                .thenCompose(confirmed -> leader.readyTerm().equals(OptionalLong.of(term))
                        ? submit.apply(command)
                        : CompletableFuture.<Outcome>failedFuture(EtcdError.LEADER_CHANGED.exception()))
                .thenApply(Outcome::orThrow)
                .whenComplete((applied, failure) -> {
                    if (failure == null) {
                        batch.forEach(clearing -> queue.cleared(clearing.id()));
                    }
                    writing = false;
                    wake.run();
                    if (failure == null) {
                        batch.forEach(clearing -> clearing.done().complete(null));
                    } else {
                        LOG.debug("failed to write lease checkpoints", failure);
                        Throwable cause =
                                leader.readyTerm().isPresent() ? failure : EtcdError.LEADER_CHANGED.exception();
                        batch.forEach(clearing -> clearing.done().completeExceptionally(cause));
                    }
                });
    }
}
