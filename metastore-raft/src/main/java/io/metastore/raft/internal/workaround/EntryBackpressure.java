package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;
import com.google.protobuf.Message;

/**
 * Keeps a leader from sending entries for which this member has no room, as when it catches up more slowly than they come.
 *
 * <p>jraft refuses entries while it holds too many that are not applied, but not the probe with which the leader begins again. So
 * the leader would read and send all that may be in flight, 32 MiB, after each heartbeat interval and in vain. Here the probes are
 * refused as well, until the apply thread has ended the run that it is in: only then does jraft let go of entries.
 */
public final class EntryBackpressure {

    public static final ErrorResponse BUSY = ErrorResponse.newBuilder()
            .setErrorCode(RaftError.EBUSY.getNumber())
            .setErrorMsg("has yet to apply the entries before")
            .build();

    private final Node node;

    private volatile boolean full;

    /** The entry that has to be applied before more are taken; 0 if none. */
    private long awaited;

    public EntryBackpressure(Node node) {
        this.node = node;
    }

    /** What jraft has answered to entries. Any thread, also that of the log, which must not wait for the node's lock. */
    public void answered(Message answer) {
        if (answer instanceof ErrorResponse error && error.getErrorCode() == BUSY.getErrorCode()) {
            full = true;
        }
    }

    /** Whether {@link #BUSY} is the answer. One call after the other. */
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
            return false; // jraft says so itself
        }
    }
}
