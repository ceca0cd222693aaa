package io.metastore.server.replication;

import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.raft.PeerTransport;
import io.metastore.raft.Proposal;
import io.metastore.raft.RaftNode;
import io.metastore.server.peer.PeerException;
import io.metastore.server.peer.PeerNetwork;
import io.metastore.storage.state.CommandCodec;
import io.metastore.storage.state.EntryCommands;
import io.metastore.storage.state.UnreadableEntryException;
import java.nio.ByteBuffer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles forwarded proposals on the leader. Parses each entry first, because a malformed one would stop every member.
 */
public final class ProposalService implements PeerNetwork.Handler {
    private static final Logger LOG = LoggerFactory.getLogger(ProposalService.class);

    static final String METHOD = "Propose";

    private final RaftNode raft;
    private final int maxEntryBytes;
    private final ProposalGate gate;

    /** A refused member retries several times per second. */
    private volatile long lastRefused;

    private ProposalService(RaftNode raft, int maxEntryBytes, ProposalGate gate) {
        this.gate = gate;
        this.raft = raft;
        this.maxEntryBytes = maxEntryBytes;
    }

    /**
     * Starts accepting proposals that peers forward.
     *
     * @param maxRequestBytes the size limit of client requests
     */
    public static void register(RaftNode raft, PeerNetwork peers, int maxRequestBytes, ProposalGate gate) {
        peers.handle(METHOD, new ProposalService(raft, Proposer.maxEntryBytes(maxRequestBytes), gate));
    }

    /**
     * Rejects proposals until the service starts. Followers still forward to a restarted leader; a rejection lets them
     * retry on the next leader instead of timing out.
     */
    public static void refuseMeanwhile(PeerNetwork peers) {
        peers.handle(METHOD, (from, body, reply) -> refuse(reply));
    }

    private static void refuse(PeerTransport.Reply reply) {
        reply.failed(new PeerException(PeerException.Kind.NOT_LEADER, "this member is not the leader"));
    }

    @Override
    public void handle(long from, byte[] body, PeerTransport.Reply reply) {
        if (!raft.leadership().self()) {
            refuse(reply);
            return;
        }
        if (body.length > maxEntryBytes) {
            reply.failed(new PeerException(PeerException.Kind.ETCD_ERROR, EtcdError.REQUEST_TOO_LARGE.name()));
            return;
        }
        EntryCommands entry;
        try {
            entry = CommandCodec.decode(ByteBuffer.wrap(body));
        } catch (UnreadableEntryException unreadable) {
            reject(from, String.valueOf(unreadable.getMessage()), reply);
            return;
        }
        if (entry.memberId() != from) {
            reject(from, "the entry belongs to another member", reply);
            return;
        }
        Status refusal = gate.refusal(entry);
        if (refusal != null) {
            if (lastRefused != from) {
                lastRefused = from;
                LOG.warn(
                        "rejected a forwarded proposal from={} reason={}",
                        Long.toHexString(from),
                        refusal.getDescription());
            }
            reply.failed(new PeerException(PeerException.Kind.ETCD_ERROR, EtcdError.NOT_CAPABLE.name()));
            return;
        }
        raft.propose(new ForwardedProposal(ByteBuffer.wrap(body), entry.commands(), Proposal.ANY_TERM, reply));
    }

    /** Fails the write without effect. Unlike BUSY, the follower does not retry this. */
    private static void reject(long from, String reason, PeerTransport.Reply reply) {
        LOG.warn("rejected a forwarded proposal from={} reason={}", Long.toHexString(from), reason);
        reply.failed(new PeerException(PeerException.Kind.ETCD_ERROR, EtcdError.TOO_MANY_REQUESTS.name()));
    }
}
