package io.metastore.raft.internal.workaround;

import static io.metastore.raft.internal.workaround.JraftInternals.field;
import static io.metastore.raft.internal.workaround.JraftInternals.get;
import static io.metastore.raft.internal.workaround.JraftInternals.invoke;
import static io.metastore.raft.internal.workaround.JraftInternals.method;
import static io.metastore.raft.internal.workaround.JraftInternals.set;

import com.alipay.sofa.jraft.core.Replicator;
import com.alipay.sofa.jraft.error.RaftError;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Collection;

/** Typed access to the private state of jraft's replicators. The caller holds the replicator's lock. */
final class ReplicatorInternals {
    private final Field inflights = field(Replicator.class, "inflights");
    private final Field blockTimer = field(Replicator.class, "blockTimer");
    private final Field waitId = field(Replicator.class, "waitId");
    private final Field state = field(Replicator.class, "state");
    private final Method block = method(Replicator.class, "block", long.class, int.class);

    /**
     * Whether the replicator waits for no response, timer or entry. Its state field alone does not show this, because a
     * failed heartbeat changes the field without sending anything.
     */
    boolean isStalled(Replicator replicator) {
        boolean awaitsResponse = !((Collection<?>) get(inflights, replicator)).isEmpty();
        boolean pauses = get(blockTimer, replicator) != null;
        boolean awaitsEntries =
                (long) get(waitId, replicator) >= 0 && get(state, replicator) != Replicator.State.Snapshot;
        return !awaitsResponse && !pauses && !awaitsEntries;
    }

    /** Pauses and then probes, as jraft does after a failed RPC. Releases the lock. */
    void restart(Replicator replicator) {
        set(state, replicator, Replicator.State.Probe);
        invoke(block, replicator, System.currentTimeMillis(), RaftError.EAGAIN.getNumber());
    }
}
