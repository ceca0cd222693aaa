package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotResponse;
import com.google.protobuf.Message;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Backs off after failed InstallSnapshot requests. jraft retries as soon as it sees a failure, so repeated failures are
 * delivered with increasing delay. Thread-safe.
 */
public final class InstallSnapshotBackoff {

    /** The error with which a follower reports that a snapshot file does not match its manifest. */
    public static final RaftError CORRUPT = RaftError.EBADNODE;

    /** The error with which a follower reports that the snapshot does not fit its disk. */
    public static final RaftError NO_SPACE = RaftError.ECATCHUP;

    private static final long FIRST_PAUSE_MILLIS = 200;
    private static final int MAX_DOUBLINGS = 6;

    private final ScheduledExecutorService timer;
    private final Runnable onCorruption;

    /** Consecutive failures per follower. */
    private final Map<Long, Integer> refusals = new ConcurrentHashMap<>();

    /** @param onCorruption called, on any thread, when a follower reports a corrupt snapshot */
    public InstallSnapshotBackoff(ScheduledExecutorService timer, Runnable onCorruption) {
        this.timer = timer;
        this.onCorruption = onCorruption;
    }

    /**
     * Runs {@code deliver}, now or after a delay.
     *
     * @param reply null if the follower did not respond, which only shows that it is unreachable
     */
    public void answered(long member, @Nullable Message reply, Runnable deliver) {
        if (!(reply instanceof InstallSnapshotResponse response)) {
            deliver.run();
            return;
        }
        if (response.getSuccess()) {
            refusals.remove(member);
            deliver.run();
            return;
        }
        if (response.getErrorResponse().getErrorCode() == CORRUPT.getNumber()) {
            onCorruption.run();
        }
        long pause = pauseMillis(refusals.merge(member, 1, Integer::sum));
        if (pause == 0) {
            deliver.run();
            return;
        }
        try {
            var _ = timer.schedule(deliver, pause, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            // The member is closing; no caller waits.
        }
    }

    static long pauseMillis(int refusals) {
        return refusals <= 1 ? 0 : FIRST_PAUSE_MILLIS << Math.min(refusals - 2, MAX_DOUBLINGS);
    }
}
