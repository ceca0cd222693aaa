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
 * What other members say to the snapshots that this one sends them as leader. jraft sends the next when it hears that one was not
 * taken; so from the second time on it hears of it later and later. Any thread.
 */
public final class InstallSnapshotBackoff {

    /** The error with which a follower reports that a snapshot file does not match its manifest. */
    public static final RaftError CORRUPT = RaftError.EBADNODE;

    private static final long FIRST_PAUSE_MILLIS = 200;
    private static final int MOST_DOUBLINGS = 6;

    private final ScheduledExecutorService timer;
    private final Runnable onDamage;

    /** How often one after the other a member has not taken a snapshot. */
    private final Map<Long, Integer> refusals = new ConcurrentHashMap<>();

    /**
     * @param onDamage told, on any thread, when a member says that the snapshot is not as it was written
     */
    public InstallSnapshotBackoff(ScheduledExecutorService timer, Runnable onDamage) {
        this.timer = timer;
        this.onDamage = onDamage;
    }

    /**
     * Runs {@code tell}, now or later.
     *
     * @param answer null if there was none: then nothing is known of the member but that it is away
     */
    public void answered(long member, @Nullable Message answer, Runnable tell) {
        if (!(answer instanceof InstallSnapshotResponse response)) {
            tell.run();
            return;
        }
        if (response.getSuccess()) {
            refusals.remove(member);
            tell.run();
            return;
        }
        if (response.getErrorResponse().getErrorCode() == CORRUPT.getNumber()) {
            onDamage.run();
        }
        long pause = pauseMillis(refusals.merge(member, 1, Integer::sum));
        if (pause == 0) {
            tell.run();
            return;
        }
        try {
            var unused = timer.schedule(tell, pause, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            // The member is closing; nobody waits.
        }
    }

    static long pauseMillis(int refusals) {
        return refusals <= 1 ? 0 : FIRST_PAUSE_MILLIS << Math.min(refusals - 2, MOST_DOUBLINGS);
    }
}
