package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;
import com.google.protobuf.Message;

/**
 * Keeps a leader from sending entries faster than this follower can apply them.
 *
 * <p>jraft refuses entries while it holds too many that are not applied, but not the probe with which the leader
 * resumes. So the leader would read and send all that may be in flight, 32 MiB, after each heartbeat interval, only to
 * have it rejected. Here the probes are refused as well, until the apply thread finishes its current batch: only then
 * does jraft release entries.
 */
public final class EntryBackpressure {

    public static final ErrorResponse BUSY = ErrorResponse.newBuilder()
            .setErrorCode(RaftError.EBUSY.getNumber())
            .setErrorMsg("earlier entries are not applied yet")
            .build();

    private final Node node;

    private volatile boolean full;

    /** The entry that has to be applied before more are accepted; 0 if none. */
    private long awaited;

    public EntryBackpressure(Node node) {
        this.node = node;
    }

    /** Observes an AppendEntries response. Can run on the log thread, so it must not take the node lock. */
    public void answered(Message response) {
        if (response instanceof ErrorResponse error && error.getErrorCode() == BUSY.getErrorCode()) {
            full = true;
        }
    }

    /** Whether to respond with {@link #BUSY}. Called serially. */
    public boolean refuses(AppendEntriesRequest request) {
        if (JraftInternals.isHeartbeat(request)) {
            return false;
        }
        try {
            if (full) {
                full = false;
                awaited = node.getLastCommittedIndex();
            }
            if (awaited != 0 && node.getLastAppliedLogIndex() >= awaited) {
                awaited = 0;
            }
            return awaited != 0;
        } catch (IllegalStateException stopped) {
            return false; // jraft itself rejects requests to a stopped node
        }
    }
}
