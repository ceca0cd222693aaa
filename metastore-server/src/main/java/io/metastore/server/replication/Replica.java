package io.metastore.server.replication;

import io.metastore.raft.RaftNode;
import io.metastore.server.peer.PeerNetwork;
import io.metastore.server.scheduler.WritePacer;
import io.metastore.storage.state.Quota;
import io.metastore.storage.state.StateMachine;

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
        WritePacer pacer) {}
