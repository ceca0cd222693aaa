package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;

/**
 * Keeps a ReadIndex round from counting a rejected heartbeat as an acknowledgement.
 *
 * <p>All heartbeats of a round share one {@code NodeImpl.ReadIndexHeartbeatResponseClosure}. jraft stores each response in it
 * without a lock and then counts the stored one, so an acknowledgement can overwrite a rejection and count twice. An error is
 * passed as an argument instead, so rejections are delivered as errors.
 *
 * <p>Periodic heartbeats look the same, but their rejections must arrive unchanged: they make the leader step down or probe. The
 * heartbeats of a round are those sent by a thread that is handling a ReadIndex request.
 */
public final class ReadIndexHeartbeats {

    private static final ScopedValue<Boolean> IN_ROUND = ScopedValue.newInstance();

    private static final ErrorResponse REJECTED = ErrorResponse.newBuilder()
            .setErrorCode(RaftError.EPERM.getNumber())
            .setErrorMsg("heartbeat rejected")
            .build();

    private ReadIndexHeartbeats() {}

    /** Runs {@code round}, which sends its heartbeats on this thread. */
    static void send(Runnable round) {
        ScopedValue.where(IN_ROUND, true).run(round);
    }

    /** The callback to use for a heartbeat that this thread is sending. */
    public static InvokeCallback guard(InvokeCallback callback) {
        if (!IN_ROUND.isBound()) {
            return callback;
        }
        return (response, failure) -> {
            boolean rejected = response instanceof AppendEntriesResponse append && !append.getSuccess();
            callback.complete(rejected ? REJECTED : response, failure);
        };
    }
}
