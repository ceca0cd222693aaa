package io.metastore.raft.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RecoveringFollowerTest {
    @Test
    void aReachableFollowerRecoversFromTheTransferUntilItReachesTheLatestSnapshot() {
        PeerProgress progress = new PeerProgress();
        progress.answered(2, 1, 5);
        assertThat(progress.isAnyRecovering(100, 1, member -> true)).isFalse();

        progress.snapshotSending(2);
        assertThat(progress.isAnyRecovering(100, 1, member -> true)).isTrue();

        progress.snapshotSent(2);
        progress.answered(2, 1, 199);
        assertThat(progress.isAnyRecovering(200, 1, member -> true)).isTrue();
        assertThat(progress.isAnyRecovering(200, 1, member -> false)).isFalse();
        assertThat(progress.isAnyRecovering(200, 2, member -> true)).isFalse();

        progress.answered(2, 1, 200);
        assertThat(progress.isAnyRecovering(200, 1, member -> true)).isFalse();
    }

    @Test
    void aFollowerThatHasCaughtUpIsNotRecoveringWhenItLagsLater() {
        PeerProgress progress = new PeerProgress();
        progress.snapshotSending(2);
        progress.taken(2, 5); // a late response
        progress.snapshotSent(2);
        progress.told(2, 150);
        progress.answered(2, 1, 150);
        progress.taken(2, 150);
        assertThat(progress.isAnyRecovering(900, 1, member -> true)).isTrue();

        progress.told(2, 299);
        progress.answered(2, 1, 300);
        progress.taken(2, 300);
        assertThat(progress.isAnyRecovering(900, 1, member -> true)).isFalse();
    }
}
