package io.metastore.server.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.storage.state.Command;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class WriteWindowTest implements WriteWindow.Pipeline {
    private static final long MILLI = 1_000_000;
    private static final WriteCost PUT = WriteCost.of(new Command.Put(PutRequest.newBuilder()
            .setValue(ByteString.copyFrom(new byte[2000]))
            .build()));
    private static final WriteCost DELETE = WriteCost.of(new Command.DeleteRange(DeleteRangeRequest.newBuilder()
            .setRangeEnd(ByteString.copyFromUtf8("z"))
            .build()));

    private long now;
    private long epoch = 1;
    private long applyNanos;
    private long commands;
    private long deadline = Long.MAX_VALUE;
    private int dropped;
    private long fsyncNanos;
    private final List<WriteWindow.Write> inFlight = new ArrayList<>();
    private final Queue<Runnable> timer = new ArrayDeque<>();
    private final WriteWindow window = new WriteWindow(this, timer::add);

    @Override
    public long nanoTime() {
        return now;
    }

    @Override
    public long epoch() {
        return epoch;
    }

    @Override
    public long applyNanos(long at) {
        return applyNanos;
    }

    @Override
    public long commands() {
        return commands;
    }

    @Override
    public long fsyncNanos() {
        return fsyncNanos;
    }

    private void submit(WriteCost cost, int count) {
        for (int i = 0; i < count; i++) {
            window.submit(new WriteWindow.Write(cost) {
                @Override
                protected void propose() {
                    inFlight.add(this);
                }

                @Override
                protected boolean isExpiredAt(long nanos) {
                    return nanos >= deadline;
                }

                @Override
                protected void drop() {
                    dropped++;
                }
            });
        }
    }

    private void applyAll(long waitNanos, long nanosEach) {
        List<WriteWindow.Write> batch = List.copyOf(inFlight);
        inFlight.clear();
        now += waitNanos + nanosEach * batch.size();
        applyNanos += nanosEach * batch.size();
        for (WriteWindow.Write write : batch) {
            commands++;
            window.completed(write, nanosEach);
        }
    }

    @Test
    void floodKeepsThePipelineShortAndCompletes() {
        submit(PUT, 5000);
        while (!inFlight.isEmpty()) {
            assertThat(inFlight).hasSizeLessThan(250);
            applyAll(MILLI, 30_000);
        }
        assertThat(commands).isEqualTo(5000);
    }

    @Test
    void windowGrowsOnASlowLink() {
        submit(PUT, 10_000);
        for (int i = 0; i < 3; i++) {
            applyAll(400 * MILLI, 30_000);
        }

        assertThat(inFlight).hasSizeGreaterThan(1000);
    }

    @Test
    void smallWriteOvertakesCostlyOnes() {
        submit(DELETE, 100);
        assertThat(inFlight).hasSize(4);

        submit(PUT, 1);
        assertThat(inFlight).hasSize(5);
    }

    @Test
    void costlyClientYieldsTheApplyThreadOnlyToOtherWriters() {
        submit(DELETE, 100);
        applyAll(0, 300 * MILLI);
        assertThat(inFlight).hasSize(1);

        commands++;
        applyAll(0, 300 * MILLI);
        now += 299 * MILLI;
        timer.remove().run();
        assertThat(inFlight).isEmpty();

        now += MILLI;
        timer.remove().run();
        assertThat(inFlight).hasSize(1);
    }

    @Test
    void rangesThatProveCheapAreBatched() {
        submit(DELETE, 2000);
        for (int i = 0; i < 3; i++) {
            applyAll(0, 20_000);
        }

        assertThat(inFlight).hasSizeGreaterThan(100);
    }

    @Test
    void expiredWritesAreDroppedWithoutBeingProposed() {
        deadline = MILLI;
        submit(DELETE, 10);
        now = deadline;
        timer.remove().run();
        assertThat(dropped).isEqualTo(6);

        applyAll(0, 1);
        assertThat(inFlight).isEmpty();
        assertThat(timer).isEmpty();
    }

    @Test
    void writesLostWithALeaderReleaseTheWindowOnce() {
        submit(DELETE, 100);
        List<WriteWindow.Write> lost = List.copyOf(inFlight);
        inFlight.clear();
        epoch++;
        timer.remove().run();
        assertThat(inFlight).hasSize(4);

        lost.forEach(write -> window.completed(write, -1));
        assertThat(inFlight).hasSize(4);
    }

    @Test
    void firstBurstSharesOneSlowFsync() {
        fsyncNanos = 400 * MILLI;
        submit(PUT, 5000);

        assertThat(inFlight).hasSize(5000);
    }
}
