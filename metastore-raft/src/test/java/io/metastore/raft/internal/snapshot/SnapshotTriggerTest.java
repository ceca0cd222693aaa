package io.metastore.raft.internal.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.Status;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class SnapshotTriggerTest {

    private int taken;
    private boolean sending;
    private boolean logNeeded;

    private final SnapshotTrigger trigger = new SnapshotTrigger(
            Runnable::run,
            done -> {
                taken++;
                done.run(Status.OK());
            },
            10,
            1000,
            () -> sending,
            () -> logNeeded,
            0,
            0);

    @Test
    void triggersOnEntryCountOrBytes() {
        trigger.applied(9, 999);
        assertThat(taken).isZero();
        trigger.applied(1, 0);
        assertThat(taken).isEqualTo(1);
        trigger.applied(1, 1000);
        assertThat(taken).isEqualTo(2);
    }

    @Test
    void postponesSnapshotsDuringATransferUpToTheOverrunLimit() {
        sending = true;
        trigger.applied(159, 15_999);
        assertThat(taken).isZero();
        trigger.applied(1, 0);
        assertThat(taken).isEqualTo(1);
    }

    @Test
    void takesAPostponedSnapshotAfterTheTransfer() {
        sending = true;
        trigger.applied(20, 0);
        sending = false;
        trigger.applied(1, 0);
        assertThat(taken).isEqualTo(1);
    }

    @Test
    void postponesSnapshotsForAsLongAsTheLogIsNeeded() {
        logNeeded = true;
        trigger.applied(1000, 100_000);
        assertThat(taken).isZero();
        logNeeded = false;
        trigger.applied(1, 0);
        assertThat(taken).isEqualTo(1);
    }

    @Test
    void countsEntriesAppliedBeforeARestart() {
        SnapshotTrigger restarted =
                new SnapshotTrigger(Runnable::run, done -> taken++, 10, 1000, () -> false, () -> false, 9, 0);
        restarted.applied(0, 0);
        assertThat(taken).isZero();
        restarted.applied(1, 0);
        assertThat(taken).isEqualTo(1);
    }
}
