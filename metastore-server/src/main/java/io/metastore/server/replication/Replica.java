package io.metastore.server.replication;

import io.metastore.raft.RaftNode;
import io.metastore.server.peer.PeerNetwork;
import io.metastore.storage.state.Quota;
import io.metastore.storage.state.StateMachine;

/** The state of a member, and how changes of it are agreed on. */
public record Replica(
        long memberId,
        StateMachine state,
        Quota quota,
        Applier applier,
        PeerNetwork peers,
        RaftNode raft,
        Proposer replicator) {}
