package io.metastore.raft.internal.workaround;

import static io.metastore.raft.internal.workaround.JraftInternals.field;
import static io.metastore.raft.internal.workaround.JraftInternals.method;
import static io.metastore.raft.internal.workaround.JraftInternals.unsupported;

import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.core.Replicator;
import com.alipay.sofa.jraft.core.ReplicatorGroupImpl;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.util.ThreadId;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restarts a stalled jraft replicator. A healthy one always waits for a response, a timer or new entries. If a probe
 * rejection arrives after a snapshot transfer has started, it abandons the snapshot but still considers it in flight
 * (jraft 1.4.1, {@code Replicator.onAppendEntriesReturned}). Heartbeats continue, which hides the stall.
 *
 * <p>This uses reflection, because jraft does not expose the state. The transport cannot withhold the rejection, which
 * may already be waiting for the replicator's lock. Transferring leadership does not help if the quorum needs that
 * follower.
 */
public final class StalledReplicatorWatchdog implements Runnable {

    private static final Logger log = LoggerFactory.getLogger(StalledReplicatorWatchdog.class);

    private final NodeImpl node;
    private final Executor executor;
    private final Collection<?> replicators;
    private final Field inflights;
    private final Field blockTimer;
    private final Field waitId;
    private final Field state;
    private final Method block;

    /**
     * @param node initialized
     * @param executor may wait for a replicator's lock
     * @throws IllegalStateException if the jraft version is incompatible
     */
    public StalledReplicatorWatchdog(NodeImpl node, Executor executor) {
        this.node = node;
        this.executor = executor;
        try {
            Object group = field(NodeImpl.class, "replicatorGroup").get(node);
            replicators = ((Map<?, ?>)
                            field(ReplicatorGroupImpl.class, "replicatorMap").get(group))
                    .values();
            inflights = field(Replicator.class, "inflights");
            blockTimer = field(Replicator.class, "blockTimer");
            waitId = field(Replicator.class, "waitId");
            state = field(Replicator.class, "state");
            block = method(Replicator.class, "block", long.class, int.class);
        } catch (ReflectiveOperationException e) {
            throw unsupported(e);
        }
    }

    /** Called once per election timeout on the timer thread. */
    @Override
    public void run() {
        if (node.isLeader(false) && !replicators.isEmpty()) {
            executor.execute(() -> replicators.forEach(id -> resumeIfStalled((ThreadId) id)));
        }
    }

    private void resumeIfStalled(ThreadId id) {
        Object replicator = id.lock();
        if (replicator == null) {
            return; // the replicator has stopped
        }
        boolean locked = true;
        try {
            if (isStalled(replicator)) {
                log.warn("replication has stalled and is restarted replicator={}", replicator);
                // Same as jraft after a failed RPC: pause, which releases the lock, then probe.
                state.set(replicator, Replicator.State.Probe);
                locked = false;
                block.invoke(replicator, System.currentTimeMillis(), RaftError.EAGAIN.getNumber());
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        } finally {
            if (locked) {
                id.unlock();
            }
        }
    }

    /** The state alone is not enough: a failed heartbeat changes it without sending anything. */
    private boolean isStalled(Object replicator) throws IllegalAccessException {
        boolean awaitsAnswer = !((Collection<?>) inflights.get(replicator)).isEmpty();
        boolean pauses = blockTimer.get(replicator) != null;
        boolean awaitsEntries = waitId.getLong(replicator) >= 0 && state.get(replicator) != Replicator.State.Snapshot;
        return !awaitsAnswer && !pauses && !awaitsEntries;
    }
}
