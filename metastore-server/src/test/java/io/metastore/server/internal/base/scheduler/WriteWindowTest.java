package io.metastore.server.internal.base.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.storage.state.Command;
import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Simulates the pipeline: a write commits one round trip after its proposal, and then waits for the apply thread. */
@Tag("long")
class WriteWindowTest implements WriteWindow.Pipeline {
    private static final long STEP = 50_000;
    private static final long MILLI = 1_000_000;
    private static final long SECOND = 1000 * MILLI;

    private final Queue<Simulated> log = new ArrayDeque<>();
    private final Queue<Runnable> timer = new ArrayDeque<>();
    private final WriteWindow window = new WriteWindow(this, this::afterSlice, WriteCost.COSTLY.expectedNanos);
    private long now;
    private long timerDue;
    private long applyNanos;
    private long roundTrip = MILLI;
    private long stalledUntil;
    private long idleWhileWaiting;
    private int waiting;
    private int dropped;
    private int inTime;
    private int late;
    private double share = 1;
    private long delayedNanos;

    private final class Simulated implements WriteWindow.Write {
        final long cost;
        final long deadline;
        final long delayLimit;
        long committed;
        long worked;

        Simulated(long cost, long timeout) {
            this.cost = cost;
            this.deadline = now + timeout;
            this.delayLimit = now + timeout / 4;
        }

        @Override
        public void propose() {
            waiting--;
            committed = now + roundTrip;
            log.add(this);
        }

        @Override
        public void waits(long since) {}

        @Override
        public boolean canWait(long at) {
            return at < delayLimit;
        }

        @Override
        public boolean isExpired(long at, long neededNanos) {
            return at + neededNanos >= deadline;
        }

        @Override
        public void drop() {
            waiting--;
            dropped++;
        }
    }

    @Override
    public long nanoTime() {
        return now;
    }

    @Override
    public long applyNanos(long at) {
        return applyNanos;
    }

    @Override
    public double share(long at) {
        return share;
    }

    @Override
    public void delayed(long nanos) {
        delayedNanos += nanos;
    }

    private void afterSlice(Runnable task) {
        timerDue = now + WriteWindow.SLICE_NANOS;
        timer.add(task);
    }

    private void submit(int count, long cost, long timeout) {
        for (int i = 0; i < count; i++) {
            waiting++;
            window.submit(new Simulated(cost, timeout));
        }
    }

    private void run(long nanos) {
        for (long end = now + nanos; now < end; ) {
            Simulated head = log.peek();
            boolean busy = head != null && now >= Math.max(head.committed, stalledUntil);
            now += STEP;
            if (busy) {
                apply(head);
            } else if (waiting > 0) {
                idleWhileWaiting += STEP;
            }
            if (!timer.isEmpty() && now >= timerDue) {
                timer.remove().run();
            }
        }
    }

    private void apply(Simulated write) {
        applyNanos += STEP;
        write.worked += STEP;
        if (write.worked >= write.cost) {
            log.remove();
            inTime += now <= write.deadline ? 1 : 0;
            late += now <= write.deadline ? 0 : 1;
            window.completed(write, write.cost);
        }
    }

    private long backlog() {
        return log.stream().mapToLong(write -> write.cost).sum();
    }

    @ParameterizedTest
    @CsvSource({"1, 50", "1, 5000", "1, 300000", "5, 50", "5, 300000"})
    void applyThreadNeverIdlesWhileAWriteWaits(long roundTripMillis, long costMicros) {
        roundTrip = roundTripMillis * MILLI;
        long cost = costMicros * 1000;
        submit((int) (5 * SECOND / cost), cost, 60 * SECOND);
        run(roundTrip);
        idleWhileWaiting = 0;
        run(SECOND / 10);
        assertThat(idleWhileWaiting).as("while the cost is unknown").isLessThanOrEqualTo(roundTrip);
        idleWhileWaiting = 0;

        run(3 * SECOND);

        assertThat(waiting).isPositive();
        assertThat(idleWhileWaiting).isZero();
        assertThat(backlog()).isLessThanOrEqualTo(WriteWindow.SLICE_NANOS + roundTrip + 2 * cost);
    }

    @Test
    void bulkWriterGetsItsShareAndRecoversAtOnce() {
        share = 0.1;
        submit(5000, 2 * MILLI, 600 * SECOND);
        run(10 * SECOND);
        assertThat(applyNanos).isBetween(SECOND * 9 / 10, SECOND * 11 / 10);
        assertThat(delayedNanos).isGreaterThan(8 * SECOND);

        share = 1;
        run(2 * WriteWindow.SLICE_NANOS);
        idleWhileWaiting = 0;
        run(SECOND);
        assertThat(idleWhileWaiting).isZero();
    }

    @Test
    void lightWriterIsNeverDelayedByItsShare() {
        share = WritePacer.MIN_SHARE;
        for (int i = 0; i < 2000; i++) {
            submit(1, STEP, SECOND);
            assertThat(waiting).isZero();
            run(2 * MILLI);
        }
    }

    @Test
    void delayOfASequentialWriterIsRecorded() {
        share = WritePacer.MIN_SHARE;
        while (now < SECOND) {
            if (waiting == 0 && log.isEmpty()) {
                submit(1, 4 * STEP, SECOND);
            }
            run(STEP);
        }
        assertThat(delayedNanos).isGreaterThan(SECOND / 2);
    }

    @Test
    void writeWithAShortDeadlineSuspendsTheShareForThoseBeforeIt() {
        share = WritePacer.MIN_SHARE;
        submit(50, 2 * MILLI, 600 * SECOND);
        submit(1, 2 * MILLI, SECOND / 2);

        run(SECOND / 2);

        assertThat(inTime).isEqualTo(51);
    }

    @Test
    void shareNeverFailsAWrite() {
        share = WritePacer.MIN_SHARE;
        submit(1000, 2 * MILLI, 4 * SECOND);

        run(4 * SECOND);

        assertThat(inTime).isEqualTo(1000);
    }

    @Test
    void windowCoversASlowLink() {
        roundTrip = 200 * MILLI;
        submit(100_000, 100_000, 60 * SECOND);
        run(2 * SECOND);
        idleWhileWaiting = 0;

        run(4 * SECOND);

        assertThat(waiting).isPositive();
        assertThat(idleWhileWaiting).isLessThan(4 * SECOND / 10);
    }

    @Test
    void writeAfterALongApplyIsProposedAtOnce() {
        submit(1, 2 * SECOND, 60 * SECOND);
        run(3 * SECOND);

        submit(1, STEP, SECOND);

        assertThat(log).hasSize(1);
    }

    @Test
    void oneLongApplyDoesNotThrottleTheNextWrites() {
        roundTrip = 100 * MILLI;
        submit(1, 2 * SECOND, 60 * SECOND);
        run(3 * SECOND);

        submit(20, STEP, SECOND);
        run(3 * roundTrip);

        assertThat(inTime).isEqualTo(21);
    }

    @ParameterizedTest
    @CsvSource({"400, 1000", "4000, 5000"})
    void stallDropsNoWrite(long stallMillis, long timeoutMillis) {
        stalledUntil = stallMillis * MILLI;
        submit(2000, STEP, timeoutMillis * MILLI);

        run(timeoutMillis * MILLI);

        assertThat(inTime).isEqualTo(2000);
    }

    @Test
    void backlogShrinksAgainAfterAStall() {
        stalledUntil = 200 * MILLI;
        submit(20_000, MILLI, 60 * SECOND);

        run(5 * SECOND);

        assertThat(backlog()).isLessThan(2 * WriteWindow.SLICE_NANOS);
    }

    @Test
    void lostWritesDoNotHoldTheWindow() {
        submit(100, STEP, 60 * SECOND);
        int lost = log.size();
        log.clear();

        run(SECOND);

        assertThat(inTime).isEqualTo(100 - lost);
    }

    @Test
    void expiredWritesAreDroppedWithoutBeingProposed() {
        submit(10, SECOND, 100 * MILLI);
        run(90 * MILLI);
        assertThat(dropped).isZero();

        run(10 * SECOND);

        assertThat(dropped).isPositive().isEqualTo(10 - late);
        assertThat(dropped).isGreaterThan(3);
        assertThat(timer).isEmpty();
    }

    @Test
    void lastingOverloadWastesNoWorkOnWritesThatWouldExpire() {
        for (int millis = 0; millis < 6000; millis++) {
            if (millis == 3000) {
                inTime = 0;
                late = 0;
            }
            submit(2, MILLI, SECOND / 2);
            run(MILLI);
        }

        assertThat(late).isZero();
        assertThat(inTime).isEqualTo(3000);
    }

    @Test
    void largeAndRangeWritesQueueApartFromSmallOnes() {
        DeleteRangeRequest range = DeleteRangeRequest.newBuilder()
                .setRangeEnd(ByteString.copyFromUtf8("z"))
                .build();

        assertThat(WriteCost.of(put(2000))).isEqualTo(WriteCost.SMALL);
        assertThat(WriteCost.of(put(100_000))).isEqualTo(WriteCost.COSTLY);
        assertThat(WriteCost.of(new Command.DeleteRange(range))).isEqualTo(WriteCost.COSTLY);
    }

    private static Command put(int bytes) {
        return new Command.Put(PutRequest.newBuilder()
                .setValue(ByteString.copyFrom(new byte[bytes]))
                .build());
    }
}
