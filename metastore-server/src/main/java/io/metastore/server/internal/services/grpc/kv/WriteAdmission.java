package io.metastore.server.internal.services.grpc.kv;

import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.server.internal.base.data.SpaceAlarm;
import io.metastore.server.internal.base.memory.ValueCopies;
import io.metastore.server.internal.base.scheduler.ReadLane;
import io.metastore.server.internal.replication.ClientWrites;
import io.metastore.server.internal.replication.LoopContext;
import io.metastore.server.internal.replication.OutcomeListener;
import io.metastore.server.internal.replication.Proposer;
import io.metastore.server.internal.replication.ReadGate;
import io.metastore.server.internal.services.grpc.auth.Access;
import io.metastore.server.internal.services.grpc.kv.UnaryCalls.Answer;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.cluster.AlarmStore;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.CommandAccess;
import io.metastore.storage.state.Outcome;
import io.metastore.storage.state.ResponseForecast;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Admits a KV write to the Raft log, or fails its call. In etcd's order, a write passes the space quota, the validation of
 * its request and the permission check. It then waits for memory for its response and its value copies, and for its
 * connection's turn. After that the write cannot be refused for the size of its response.
 */
public final class WriteAdmission {
    /** Builds and sends the response to a write that was applied. */
    interface Responder {
        void respond(Outcome.Applied applied, Answer answer);
    }

    private final SpaceAlarm space;
    private final Access access;
    private final AlarmStore alarms;
    private final ReadGate gate;
    private final ReadLane readers;
    private final MvccStore store;
    private final ValueCopies copies;
    private final ClientWrites turns;
    private final Proposer proposer;

    public WriteAdmission(
            SpaceAlarm space,
            Access access,
            AlarmStore alarms,
            ReadGate gate,
            ReadLane readers,
            MvccStore store,
            ValueCopies copies,
            ClientWrites turns,
            Proposer proposer) {
        this.space = space;
        this.access = access;
        this.alarms = alarms;
        this.gate = gate;
        this.readers = readers;
        this.store = store;
        this.copies = copies;
        this.turns = turns;
        this.proposer = proposer;
    }

    /**
     * Admits a put, a delete or a transaction.
     *
     * @param validate throws if the request is invalid; a full quota takes precedence
     */
    <C extends Command> void admit(C command, Consumer<C> validate, Answer answer, Responder responder) {
        CompletableFuture<Void> freeingSpace = space.delay(command);
        if (freeingSpace == null) {
            admitNow(command, validate, answer, responder);
        } else {
            runAfter(freeingSpace, answer, () -> admitNow(command, validate, answer, responder));
        }
    }

    /** Runs a step once this member has applied all acknowledged writes. */
    void whenCurrent(Answer answer, Runnable step) {
        gate.linearizable(() -> runOrFail(answer, step), answer::fail);
    }

    /** A compaction frees space, so it passes only the permission check. */
    void admitCompaction(Command command, Answer answer, Responder responder) {
        Command proposed = command;
        AuthState auth = access.state();
        if (auth.enabled()) {
            var _ = answer.caller(access, auth);
            access.requireAdmin(answer.credentials());
            proposed = access.asked(answer.credentials(), command);
        }
        answer.timer().proposed(System.nanoTime());
        proposer.submit(proposed, new Write(command, answer, responder));
    }

    private <C extends Command> void admitNow(C command, Consumer<C> validate, Answer answer, Responder responder) {
        if (space.refusesJob(command)) {
            throw EtcdError.NO_SPACE.exception();
        }
        if (!space.fits(command)) {
            // Responds after the alarm is committed, so that the client sees it when it lists alarms.
            space.raise().whenComplete((committed, failure) -> answer.fail(EtcdError.NO_SPACE.exception()));
            return;
        }
        validate.accept(command);
        new Write(command, answer, responder).authorize(access.state());
    }

    private static @Nullable EtcdError refusal(AuthState auth, Command.Asked asked) {
        // A lease's keys are checked only at apply time, because reading them could block the event loop on disk I/O.
        return new CommandAccess(auth, asked.caller(), lease -> List.of()).refusalOfAsked(asked.command());
    }

    private static void runAfter(CompletableFuture<Void> delay, Answer answer, Runnable step) {
        delay.thenRun(() -> runOrFail(answer, step));
    }

    private static void runOrFail(Answer answer, Runnable step) {
        try {
            step.run();
        } catch (RuntimeException failure) {
            answer.fail(failure);
        }
    }

    /** One attempt at a write. Its steps run one after another, in the order of the methods. */
    private final class Write implements OutcomeListener {
        private final Command command;
        private final Answer answer;
        private final Responder responder;

        /** The users and roles that identified the caller; null if the attempt is never repeated. */
        private @Nullable AuthState identifiedBy;

        private long copiedBytes;

        Write(Command command, Answer answer, Responder responder) {
            this.command = command;
            this.answer = answer;
            this.responder = responder;
        }

        /**
         * Every member checks permissions at apply time. Checking here as well keeps commands that are certain to be denied
         * out of the log. A stale JWT fails here.
         */
        void authorize(AuthState auth) {
            identifiedBy = auth.enabled() ? auth : null;
            Command proposed = auth.enabled() ? new Command.Asked(answer.caller(access, auth), command) : command;
            if (proposer.isTooLarge(proposed)) {
                throw EtcdError.REQUEST_TOO_LARGE.exception();
            }
            if (!(proposed instanceof Command.Asked asked) || refusal(auth, asked) == null) {
                reserveResponse(proposed);
            } else {
                // This member may not have applied the grant yet.
                whenCurrent(answer, this::authorizeWhenCurrent);
            }
        }

        private void authorizeWhenCurrent() {
            AuthState auth = access.state();
            Command proposed = access.asked(answer.credentials(), command);
            EtcdError refusal = proposed instanceof Command.Asked asked ? refusal(auth, asked) : null;
            if (refusal == null) {
                reserveResponse(proposed);
            } else if (alarms.anyActive()) {
                reserveCopies(proposed); // alarm errors take precedence over permission errors
            } else {
                answer.fail(refusal.exception());
            }
        }

        private void reserveResponse(Command proposed) {
            if (!ResponseForecast.isNeeded(command)) {
                reserveCopies(proposed);
                return;
            }
            LoopContext loop = LoopContext.current();
            Executor caller = loop == null ? Runnable::run : loop;
            ResponseReservation reservation = new ResponseReservation(command, store, answer);
            gate.linearizable(
                    () -> readers.submit(answer.client(), reservation), reservation.ready()::completeExceptionally);
            var _ = reservation
                    .ready()
                    .whenComplete((ready, failure) -> caller.execute(() -> {
                        if (failure == null) {
                            runOrFail(answer, () -> reserveCopies(proposed));
                        } else {
                            answer.fail(failure);
                        }
                    }));
        }

        private void reserveCopies(Command proposed) {
            copiedBytes = copies.charge(proposed);
            if (copiedBytes == 0) {
                propose(proposed);
                return;
            }
            copies.reserve(proposed).whenComplete((reserved, failure) -> {
                if (failure == null) {
                    propose(proposed);
                } else {
                    answer.fail(failure);
                }
            });
        }

        private void propose(Command proposed) {
            answer.timer().scheduled();
            turns.schedule(answer.call(), answer.deadline(), proposed, this, listener -> {
                answer.timer().proposed(System.nanoTime());
                proposer.submit(proposed, listener);
            });
        }

        @Override
        public boolean isWaiting() {
            return answer.isWaiting();
        }

        @Override
        public @Nullable Consumer<Outcome> lateListener() {
            return answer.onBehalfOf().lateListener();
        }

        @Override
        public void committed(long index, boolean asLeader) {
            answer.timer().committed(index, asLeader);
        }

        @Override
        public void applied(Outcome outcome) {
            copies.release(copiedBytes);
            Consumer<Outcome> observer = lateListener();
            if (observer != null) {
                observer.accept(outcome);
            }
            AuthState outdated = identifiedBy;
            switch (outcome) {
                case Outcome.Applied applied -> responder.respond(applied, answer);
                case Outcome.Rejected(EtcdError error)
                when error == EtcdError.AUTH_OLD_REVISION && outdated != null && isWaiting() ->
                    runAfter(access.afterPendingChanges(), answer, () -> repeatAfterAuthChange(outdated));
                case Outcome.Rejected(EtcdError error) -> answer.fail(new EtcdException(error));
                case Outcome.Unanswered _ -> answer.loseResponse();
            }
        }

        /** Members reject a command if any user or role has changed since its caller was identified. It then had no effect. */
        private void repeatAfterAuthChange(AuthState outdated) {
            AuthState auth = access.state();
            if (auth.revision() == outdated.revision() || !auth.enabled()) {
                throw EtcdError.AUTH_OLD_REVISION.exception();
            }
            new Write(command, answer, responder).authorize(auth);
        }

        @Override
        public void failed(Throwable cause) {
            if (isWaiting()) {
                copies.abort(copiedBytes);
            } else {
                copies.release(copiedBytes); // its caller's departure is no reason to fail the others
            }
            answer.fail(cause);
        }
    }
}
