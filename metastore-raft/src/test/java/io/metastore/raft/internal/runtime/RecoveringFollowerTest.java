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
}
