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
 * Has a leader go on where jraft has ceased to bring a member up to date. A replicator always waits for something: an answer, the
 * end of a pause, or new entries. But if it hears that a probe was refused after it has begun to send a snapshot, it gives that
 * snapshot up, and sends no other as it believes one to be on its way (jraft 1.4.1, {@code Replicator.onAppendEntriesReturned}).
 * Its heartbeats go on, so nobody else notices.
 *
 * <p>This reaches into jraft, which shows none of it. The transport cannot keep the refusal back: it may be waiting for the
 * replicator's lock by then. Nor does it help to hand over the lead where that member is needed for a majority.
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
     * @throws IllegalStateException with a jraft that is built otherwise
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

    /** Once in an election timeout. The timer thread. */
    @Override
    public void run() {
        if (node.isLeader(false) && !replicators.isEmpty()) {
            executor.execute(() -> replicators.forEach(id -> resumeIfStalled((ThreadId) id)));
        }
    }

    private void resumeIfStalled(ThreadId id) {
        Object replicator = id.lock();
        if (replicator == null) {
            return; // has ended
        }
        boolean locked = true;
        try {
            if (isStalled(replicator)) {
                log.warn("replication has stalled and begins anew replicator={}", replicator);
                // As jraft does after a call that has failed: a pause, which gives up the lock, and then a probe.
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

    /** Not by its state alone: a heartbeat that fails changes that, and sends nothing. */
    private boolean isStalled(Object replicator) throws IllegalAccessException {
        boolean awaitsAnswer = !((Collection<?>) inflights.get(replicator)).isEmpty();
        boolean pauses = blockTimer.get(replicator) != null;
        boolean awaitsEntries = waitId.getLong(replicator) >= 0 && state.get(replicator) != Replicator.State.Snapshot;
        return !awaitsAnswer && !pauses && !awaitsEntries;
    }
}
