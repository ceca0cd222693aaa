package io.metastore.server.internal.base.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.api.EtcdException;
import io.metastore.api.rpc.AlarmRequest.AlarmAction;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.PutRequest;
import io.metastore.server.internal.base.memory.HeapSpaceGuard;
import io.metastore.server.internal.base.memory.MemoryBudget;
import io.metastore.server.process.Requests;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.Outcome;
import io.metastore.storage.state.StateMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(20)
class SpaceAlarmTest {
    private static final long SELF = 7;
    private static final Command PUT = new Command.Put(PutRequest.getDefaultInstance());

    private final MemoryEngine engine = new MemoryEngine();
    private final StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT);
    private final List<CompletableFuture<Outcome>> submitted = new ArrayList<>();
    private final List<Command> commands = new ArrayList<>();
    private final AtomicBoolean diskFull = new AtomicBoolean();
    /** The quota is one byte, so every put exceeds it. */
    private final SpaceAlarm alarm = new SpaceAlarm(
            state,
            state.quota(1),
            this::submit,
            diskFull::get,
            new HeapSpaceGuard(engine, new MemoryBudget(1 << 20, 1 << 20, 1 << 20)),
            SELF);

    @AfterEach
    void close() {
        state.close();
        engine.close();
    }

    private CompletableFuture<Outcome> submit(Command command) {
        CompletableFuture<Outcome> outcome = new CompletableFuture<>();
        commands.add(command);
        submitted.add(outcome);
        return outcome;
    }

    private void applyCommitted(Command command) {
        long index = state.appliedIndex() + 1;
        Outcome outcome = state.apply(command, index, 1);
        state.commit(index, 1);
        if (!submitted.isEmpty()) {
            submitted.get(submitted.size() - 1).complete(outcome);
        }
    }

    private void refusePuts(int puts) {
        for (int i = 0; i < puts; i++) {
            assertThatThrownBy(() -> alarm.check(PUT)).isInstanceOf(EtcdException.class);
        }
    }

    /** Each repetition would write a Raft entry and a log line to a full disk. */
    @Test
    void isRaisedOnceHoweverManyPutsAreRefused() {
        refusePuts(10);
        assertThat(commands).as("while the proposal is in flight").hasSize(1);

        applyCommitted(commands.get(0));
        refusePuts(10);
        assertThat(commands).as("while the alarm is active").hasSize(1);
    }

    @Test
    void isRaisedAgainWhenItWasDisarmedTooEarly() {
        refusePuts(1);
        applyCommitted(commands.get(0));
        applyCommitted(new Command.Alarm(Requests.alarm(AlarmAction.DEACTIVATE, AlarmType.NOSPACE, SELF)));

        refusePuts(1);

        assertThat(commands).hasSize(2);
    }

    /** The disk may have filled up before the start, or while there was no leader. */
    @Test
    void isRaisedForAFullDiskWithoutLocalWrites() {
        alarm.follow();
        assertThat(commands).as("with free space").isEmpty();

        diskFull.set(true);
        alarm.follow();
        alarm.follow();
        assertThat(commands).as("while the proposal is in flight").hasSize(1);

        submitted.get(0).completeExceptionally(new IllegalStateException("no leader"));
        alarm.follow();
        assertThat(commands).as("after the proposal failed").hasSize(2);

        applyCommitted(commands.get(1));
        alarm.follow();
        assertThat(commands).as("while the alarm is active").hasSize(2);
    }

    @Test
    void isRetriedIfItWasNotCommitted() {
        refusePuts(1);
        submitted.get(0).completeExceptionally(new IllegalStateException("no leader"));

        refusePuts(1);

        assertThat(commands).hasSize(2);
    }
}
