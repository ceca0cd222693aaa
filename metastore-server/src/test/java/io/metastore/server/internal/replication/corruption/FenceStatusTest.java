package io.metastore.server.internal.replication.corruption;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.metastore.api.log.FinishSeed;
import io.metastore.api.log.HashComparison;
import io.metastore.api.log.StandbyStep;
import io.metastore.api.rpc.AlarmRequest.AlarmAction;
import io.metastore.api.rpc.AlarmType;
import io.metastore.server.internal.replication.FenceStatus;
import io.metastore.server.process.Requests;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

@Timeout(60)
class FenceStatusTest {
    private static final long STANDBY = 0x8234_5678_9abc_def0L;
    private static final long ATTEMPT = STANDBY ^ 0x12_3456;

    private final MemoryEngine engine = new MemoryEngine();
    private final StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT);

    @BeforeEach
    void foundCluster() {
        apply(new Command.FoundCluster(LongStream.of(1, 2, 3)
                .mapToObj(id -> new Member(id, "m" + id, List.of("http://m" + id + ":2380"), List.of(), false))
                .toList()));
    }

    @AfterEach
    void close() {
        state.close();
        engine.close();
    }

    @Test
    void alarmsOfHashChecksHistoriesAndSpaceAreNoFence() {
        for (long id : List.of(0L, 2L, 3L)) {
            alarm(AlarmAction.ACTIVATE, AlarmType.CORRUPT, id);
        }
        alarm(AlarmAction.ACTIVATE, AlarmType.NOSPACE, ATTEMPT);
        apply(new Command.RemoveMember(3));

        assertThat(FenceStatus.of(state)).isEqualTo(FenceStatus.NONE);
    }

    @Test
    void mismatchOfAStandbyIsNoFence() {
        List<StandbyStep.Builder> steps = List.of(
                StandbyStep.newBuilder().setBegin(true),
                StandbyStep.newBuilder().setAttach(77),
                StandbyStep.newBuilder().setFinishSeed(FinishSeed.newBuilder().setCompactRevision(-1)),
                StandbyStep.newBuilder()
                        .setComparison(HashComparison.newBuilder().setRevision(1)));
        for (int i = 0; i < steps.size(); i++) {
            apply(new Command.Standby(
                    steps.get(i).setSession(1).setSequence(i + 1).build()));
        }

        assertThat(state.alarms().active(AlarmType.CORRUPT)).hasSize(1);
        assertThat(FenceStatus.of(state)).isEqualTo(FenceStatus.NONE);
    }

    @Test
    void onlyTheSealOfTheSameStandbyProvesAPromotion() {
        alarm(AlarmAction.ACTIVATE, AlarmType.CORRUPT, 2);
        alarm(AlarmAction.ACTIVATE, AlarmType.CORRUPT, ATTEMPT);
        alarm(AlarmAction.ACTIVATE, AlarmType.CORRUPT, STANDBY);
        alarm(AlarmAction.ACTIVATE, AlarmType.CORRUPT, 77);
        assertThat(FenceStatus.of(state)).isEqualTo(FenceStatus.RAISED);

        alarm(AlarmAction.ACTIVATE, AlarmType.CORRUPT, FenceStatus.twinOf(ATTEMPT));
        assertThat(FenceStatus.of(state)).isEqualTo(FenceStatus.CLOSED);

        alarm(AlarmAction.ACTIVATE, AlarmType.CORRUPT, ~STANDBY);
        assertThat(FenceStatus.of(state)).isEqualTo(FenceStatus.SEALED);
    }

    @Test
    void logReportsEachChangeAndRepeatsAFenceEveryMinute() {
        List<String> lines = new ArrayList<>();
        Thread test = Thread.currentThread();
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                if (Thread.currentThread().equals(test)) {
                    lines.add(event.getFormattedMessage());
                }
            }
        };
        appender.start();
        Logger logger = (Logger) LoggerFactory.getLogger(FenceLog.class);
        logger.addAppender(appender);
        try {
            FenceLog log = new FenceLog(state);
            tick(log, 100);
            assertThat(lines).isEmpty();

            alarm(AlarmAction.ACTIVATE, AlarmType.CORRUPT, ATTEMPT);
            tick(log, 61);
            assertThat(lines).hasSize(2).allMatch(line -> line.contains("fenced by a standby"));

            alarm(AlarmAction.DEACTIVATE, AlarmType.CORRUPT, ATTEMPT);
            tick(log, 100);
            assertThat(lines).hasSize(3).last().asString().startsWith("the fence was lifted");
        } finally {
            logger.detachAppender(appender);
        }
    }

    private static void tick(FenceLog log, int times) {
        for (int i = 0; i < times; i++) {
            log.tick();
        }
    }

    private void alarm(AlarmAction action, AlarmType type, long memberId) {
        apply(new Command.Alarm(Requests.alarm(action, type, memberId)));
    }

    private void apply(Command command) {
        var unused = state.apply(command, state.appliedIndex() + 1, 1);
        state.commit(state.appliedIndex() + 1, 1);
    }
}
