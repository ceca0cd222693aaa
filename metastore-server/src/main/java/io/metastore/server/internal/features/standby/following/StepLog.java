package io.metastore.server.internal.features.standby.following;

import io.metastore.api.log.StandbyState;
import io.metastore.api.log.StandbyStep;
import io.metastore.server.internal.features.standby.source.Scope;
import io.metastore.server.internal.features.standby.source.StandbyException;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Numbers and pipelines the Raft commands (steps) with which a standby copies its source cluster. A step that does not
 * take effect fails the replication session. Thread-safe.
 *
 * <p>Members apply a copied step only if it directly follows the last one of the same session. If step 7 is lost, step 8
 * changes nothing although it commits, so the copy has no hole. The same holds for the late steps of a deposed leader, once
 * the next session has attached.
 */
public final class StepLog {
    /** The target size of a step. */
    static final int STEP_BYTES = 128 << 10;

    /** Few steps are in flight, so that events that arrive meanwhile share a Raft entry. */
    private static final int MAX_IN_FLIGHT = 4;

    private final StateMachine state;
    private final Function<Command, CompletableFuture<Void>> propose;
    private final Lag lag;
    private final Scope scope;
    private final long session = new SecureRandom().nextLong();

    // Guarded by this.
    private final Deque<CompletableFuture<Void>> inFlight = new ArrayDeque<>();
    private long sequence;
    private boolean lastWasLarge;

    /** @param propose completes when the command is applied on this member */
    public StepLog(StateMachine state, Function<Command, CompletableFuture<Void>> propose, Lag lag, Scope scope) {
        this.state = state;
        this.propose = propose;
        this.lag = lag;
        this.scope = scope;
    }

    /** Proposes a step, and blocks only while the pipeline is full. */
    void append(StandbyStep.Builder step) {
        var _ = submit(step);
    }

    /** Returns when the step and all earlier ones have taken effect. */
    public void commit(StandbyStep.Builder step) {
        scope.await(submit(step));
    }

    private synchronized CompletableFuture<Void> submit(StandbyStep.Builder builder) {
        long number = ++sequence;
        StandbyStep step = builder.setSession(session)
                .setSequence(number)
                .setSyncedMillis(lag.syncedMillis())
                .build();
        // Raft admits an entry above its memory limit only if no other is in flight.
        boolean large = step.getSerializedSize() > 3 * STEP_BYTES;
        while (inFlight.size() >= (large || lastWasLarge ? 1 : MAX_IN_FLIGHT)) {
            scope.await(inFlight.remove());
        }
        lastWasLarge = large;
        scope.check();
        CompletableFuture<Void> applied = propose.apply(new Command.Standby(step))
                .handle((done, failure) -> {
                    StandbyState now = state.standby();
                    if (failure != null) {
                        throw scope.fail(
                                new StandbyException("cannot commit to the standby's log: " + failure.getMessage()));
                    }
                    if (now.getSession() != session || now.getSequence() < number) {
                        throw scope.fail(
                                new StandbyException("the standby's state changed before step " + step.getKindCase()));
                    }
                    lag.advance();
                    return null;
                });
        inFlight.add(applied);
        return applied;
    }
}
