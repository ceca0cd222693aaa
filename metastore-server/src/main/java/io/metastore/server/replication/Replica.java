package io.metastore.server.replication;

import io.metastore.raft.CommittedEntry;
import io.metastore.raft.RaftNode;
import io.metastore.server.peer.PeerNetwork;
import io.metastore.server.scheduler.WritePacer;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.CommandCodec;
import io.metastore.storage.state.Quota;
import io.metastore.storage.state.StateMachine;
import java.nio.ByteBuffer;
import java.util.List;

/** A member's state and the components that replicate it. */
public record Replica(
        long memberId,
        StateMachine state,
        Quota quota,
        Applier applier,
        PeerNetwork peers,
        RaftNode raft,
        Proposer proposer,
        LeaderCalls leader,
        WritePacer pacer) {
    /** The commands of an entry in the local log, which may be uncommitted; empty if there is none. Blocks. */
    public List<Command> loggedCommands(long index) {
        return raft.readEntry(index)
                .map(CommittedEntry::data)
                .filter(ByteBuffer::hasRemaining)
                .map(data -> CommandCodec.decode(data).commands())
                .orElse(List.of());
    }
}
