package io.metastore.server.internal.member.startup;

import io.metastore.server.internal.member.running.MemberRemovalMonitor;
import io.metastore.server.internal.member.running.RunningDriver;
import io.metastore.server.internal.replication.Replica;
import io.metastore.storage.cluster.MemberStore;
import java.util.Set;

/** Connects a {@link MemberRemovalMonitor} to the member list, Raft and the peer network. */
final class RemovalHost implements MemberRemovalMonitor.Host {
    private final Replica replica;
    private final MemberStore members;
    private final RunningDriver exits;

    RemovalHost(Replica replica, RunningDriver exits) {
        this.replica = replica;
        this.members = replica.state().members();
        this.exits = exits;
    }

    @Override
    public Set<Long> removed() {
        return members.removed();
    }

    @Override
    public boolean isNeeded(long member) {
        return replica.raft().isNeeded(member);
    }

    @Override
    public boolean isLastVoter() {
        return replica.raft().isSoleVoter() && !members.members().isEmpty();
    }

    @Override
    public void keep(long member) {
        replica.peers().keep(member);
    }

    @Override
    public void disconnect(long member) {
        replica.peers().forget(member);
    }

    @Override
    public void stop() {
        exits.removed(isNeeded(replica.memberId()));
    }
}
