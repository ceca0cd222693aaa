package io.metastore.raft.internal.workaround;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotResponse;
import com.google.protobuf.Message;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(20)
class InstallSnapshotBackoffTest {
    private static final Message TAKEN = response(true, 0);
    private static final Message REFUSED = response(false, 0);

    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1);
    private int corruptionReports;
    private final InstallSnapshotBackoff backoff = new InstallSnapshotBackoff(timer, () -> corruptionReports++);
    private int delivered;

    @AfterEach
    void stop() {
        timer.shutdownNow();
    }

    private static Message response(boolean success, int code) {
        return InstallSnapshotResponse.newBuilder()
                .setTerm(1)
                .setSuccess(success)
                .setErrorResponse(ErrorResponse.newBuilder().setErrorCode(code))
                .build();
    }

    @Test
    void backsOffExponentiallyAfterRepeatedRejections() {
        assertThat(InstallSnapshotBackoff.pauseMillis(1)).isZero();
        assertThat(InstallSnapshotBackoff.pauseMillis(2)).isEqualTo(200);
        assertThat(InstallSnapshotBackoff.pauseMillis(5)).isEqualTo(1600);
        assertThat(InstallSnapshotBackoff.pauseMillis(1000)).isEqualTo(12_800);

        backoff.answered(2, REFUSED, () -> delivered++);
        assertThat(delivered).isEqualTo(1);
        backoff.answered(2, REFUSED, () -> {});
        assertThat(timer.getQueue()).as("one response is delayed").hasSize(1);
        backoff.answered(2, TAKEN, () -> delivered++);
        backoff.answered(2, REFUSED, () -> delivered++);
        assertThat(delivered).as("a success resets the backoff").isEqualTo(3);
    }

    @Test
    void missingResponseCausesNoBackoff() {
        for (int i = 0; i < 10; i++) {
            backoff.answered(2, null, () -> delivered++);
        }
        assertThat(delivered).isEqualTo(10);
        assertThat(corruptionReports).isZero();
    }

    @Test
    void reportsACorruptSnapshot() {
        backoff.answered(2, response(false, InstallSnapshotBackoff.CORRUPT.getNumber()), () -> {});
        assertThat(corruptionReports).isEqualTo(1);
    }
}
