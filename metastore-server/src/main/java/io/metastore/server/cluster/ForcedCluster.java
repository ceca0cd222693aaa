package io.metastore.server.cluster;

import io.metastore.raft.RaftConfig;
import io.metastore.raft.RaftStartException;
import io.metastore.raft.ReplicatedStateMachine;
import io.metastore.raft.SoleVoter;
import io.metastore.server.data.StartException;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.CommandCodec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@code --force-new-cluster}: keeps this member's data and removes all peers from the Raft configuration
 * and the member list (etcd: server/etcdserver/bootstrap.go, ForceNewCluster).
 */
public final class ForcedCluster {
    private static final Logger LOG = LoggerFactory.getLogger(ForcedCluster.class);

    private ForcedCluster() {}

    /**
     * Appends the change to the log, before Raft starts.
     *
     * @param identity the commands that give the new history its identity
     * @throws StartException if this member was removed from the cluster
     * @throws RaftStartException if its files are corrupt or empty
     */
    public static void force(
            RaftConfig raft, MemberStore members, ReplicatedStateMachine machine, List<Command> identity)
            throws StartException, RaftStartException {
        long self = raft.memberId();
        if (members.wasRemoved(self)) {
            throw new StartException("cannot force a new cluster: this member was removed from its previous cluster");
        }
        List<Command> commands = new ArrayList<>(List.of(new Command.KeepOnlyMember(self)));
        commands.addAll(identity);
        byte[] entry = CommandCodec.encode(self, 0, commands);
        SoleVoter.force(raft, machine, ByteBuffer.wrap(entry));
        LOG.warn(
                "forced a new single-member cluster; stop all other members of the previous cluster and remove"
                        + " their data member={}",
                Long.toHexString(self));
    }
}
