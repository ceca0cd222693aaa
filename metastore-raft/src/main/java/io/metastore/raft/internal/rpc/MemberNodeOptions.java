package io.metastore.raft.internal.rpc;

import com.alipay.sofa.jraft.option.NodeOptions;
import com.google.protobuf.Message;
import io.metastore.raft.PeerTransport;
import io.metastore.raft.internal.runtime.PeerProgress;
import io.metastore.raft.internal.workaround.CommitIndexBroadcaster;
import io.metastore.raft.internal.workaround.InstallSnapshotBackoff;
import io.metastore.raft.internal.workaround.SnapshotRefresh;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** Node options that carry the member's transport, because jraft has one RPC factory per JVM. */
public final class MemberNodeOptions extends NodeOptions {

    /**
     * The collaborators of the member's {@link TransportRpcClient}.
     *
     * @param replicatorBusy whether a replicator is locked. Handling a response could then block, so responses are not
     *     handled on the transport's thread.
     * @param encoder serializes requests
     */
    public record Rpc(
            long self,
            PeerTransport transport,
            PeerProgress progress,
            PeerCallMeter meter,
            InstallSnapshotBackoff snapshots,
            SnapshotRefresh refresh,
            CommitIndexBroadcaster commits,
            BooleanSupplier replicatorBusy,
            VoteGuard votes,
            Function<Message, byte[]> encoder) {}

    private final Rpc rpc;

    public MemberNodeOptions(Rpc rpc) {
        this.rpc = rpc;
    }

    /**
     * How old a quorum's acknowledgements may be before the leader steps down. jraft dates an acknowledgement by its request
     * and sends one heartbeat at a time, so its default of 0.9 election timeouts tolerates round trips of only 0.4. etcd steps
     * down after up to two election timeouts without a response. Reads use ReadIndex and do not depend on this value.
     */
    @Override
    public int getLeaderLeaseTimeoutMs() {
        return 2 * getElectionTimeoutMs();
    }

    /** jraft discards responses after half an election timeout. This still lets the next heartbeat arrive in time. */
    long heartbeatTimeoutMillis() {
        return getElectionTimeoutMs() * 4L / 5;
    }

    Rpc rpc() {
        return rpc;
    }
}
