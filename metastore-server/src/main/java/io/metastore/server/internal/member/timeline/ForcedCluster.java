package io.metastore.server.internal.member.timeline;

import io.metastore.raft.RaftConfig;
import io.metastore.raft.RaftStartException;
import io.metastore.raft.ReplicatedStateMachine;
import io.metastore.raft.SoleVoter;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.base.data.PeerUrlFile;
import io.metastore.server.internal.base.data.StopMark;
import io.metastore.server.internal.member.Bootstrap;
import io.metastore.server.internal.member.Seat;
import io.metastore.server.internal.member.peers.ClusterKeyFile;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.CommandCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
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
     * @param timeline the commands that give the new timeline its ID
     * @throws RaftStartException if its files are corrupt or empty
     */
    public static void force(
            RaftConfig raft, DataDirectory data, Seat seat, ReplicatedStateMachine machine, List<Command> timeline)
            throws StartException, RaftStartException, IOException {
        long self = raft.memberId();
        boolean hasNewId = !Identity.read(data).equals(seat.identity());
        // First, so that no crash leaves the new cluster with the key that the dropped members have.
        new ClusterKeyFile(data.directory()).delete();
        // An older release must refuse the directory before its log has a command that it cannot read.
        Identity.read(data).write(data, Math.max(Identity.levelOf(data), FeatureLevel.REVISION_GAPS));
        byte[] entry = CommandCodec.encode(self, 0, commands(seat, hasNewId, timeline, Instant.now()));
        SoleVoter.force(raft, machine, ByteBuffer.wrap(entry));
        if (hasNewId) {
            seat.identity().write(data, Identity.levelOf(data));
        }
        PeerUrlFile.in(data.directory(), seat.identity()).update(List.of(), Set.of(), seat.former());
        StopMark.clear(data);
        if (seat.place() instanceof Seat.Forced forced && !hasNewId) {
            LOG.warn(
                    "the force has replaced this member's peer URLs; if it will run at other URLs, run etcdctl member update"
                            + " before you add a member member={} urls={}",
                    Long.toHexString(self),
                    forced.newUrls());
        }
        LOG.warn(
                "forced a new single-member cluster; unless this is a copy, keep the other members of the previous"
                        + " cluster stopped, and move their data aside member={}",
                Long.toHexString(self));
    }

    /** Every force skips revisions, because even the directory of a sole voter can be an older copy. */
    public static List<Command> commands(Seat seat, boolean hasNewId, List<Command> timeline, Instant now) {
        long self = seat.identity().memberId();
        List<Command> commands = new ArrayList<>();
        if (hasNewId) {
            // Without URLs at first. If m1 was removed and m2 has replaced it, m2 has those URLs until the next command
            // drops it.
            commands.add(new Command.AddMember(seat.members().getFirst().withPeerUrls(List.of()), 0));
        }
        commands.add(new Command.KeepOnlyMember(self));
        if (seat.place() instanceof Seat.Forced forced) {
            commands.add(new Command.UpdateMember(self, Bootstrap.texts(forced.newUrls())));
        }
        commands.addAll(timeline);
        commands.add(Command.SkipRevisions.at(now, 0));
        return commands;
    }
}
