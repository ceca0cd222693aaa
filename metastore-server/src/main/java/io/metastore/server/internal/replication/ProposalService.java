package io.metastore.server.internal.replication;

import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.raft.Leadership;
import io.metastore.raft.PeerTransport;
import io.metastore.raft.RaftNode;
import io.metastore.server.internal.net.peer.PeerException;
import io.metastore.server.internal.net.peer.PeerNetwork;
import io.metastore.storage.internal.Refusal;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.CommandCodec;
import io.metastore.storage.state.EntryCommands;
import io.metastore.storage.state.UnreadableEntryException;
import java.nio.ByteBuffer;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles forwarded proposals on the leader. Parses each entry first, because a malformed one would stop every member.
 */
public final class ProposalService {
    private static final Logger LOG = LoggerFactory.getLogger(ProposalService.class);

    /** The request is the entry, followed by the only term in which it may be appended, as eight big-endian bytes. */
    static final String IN_TERM = "ProposeInTerm";

    private final RaftNode raft;
    private final int maxEntryBytes;
    private final ProposalGate gate;
    private final MembershipOrder membership;

    /** A refused member retries several times per second. */
    private volatile long lastRefused;

    private ProposalService(RaftNode raft, int maxEntryBytes, ProposalGate gate, MembershipOrder membership) {
        this.membership = membership;
        this.gate = gate;
        this.raft = raft;
        this.maxEntryBytes = maxEntryBytes;
    }

    /**
     * Starts accepting proposals that peers forward.
     *
     * @param maxRequestBytes the size limit of client requests
     */
    public static void register(
            RaftNode raft, PeerNetwork peers, int maxRequestBytes, ProposalGate gate, MembershipOrder membership) {
        ProposalService service = new ProposalService(raft, Proposer.maxEntryBytes(maxRequestBytes), gate, membership);
        peers.handle(IN_TERM, service::handleInTerm);
    }

    /** Builds the request of {@link #IN_TERM}. */
    static byte[] inTerm(ByteBuffer entry, long term) {
        return ByteBuffer.allocate(entry.remaining() + Long.BYTES)
                .put(entry.duplicate())
                .putLong(term)
                .array();
    }

    /**
     * Rejects proposals until the service starts. Followers still forward to a restarted leader; a rejection lets them
     * retry on the next leader instead of timing out.
     */
    public static void refuseMeanwhile(PeerNetwork peers) {
        peers.handle(IN_TERM, (from, body, reply) -> refuse(reply));
    }

    private static void refuse(PeerTransport.Reply reply) {
        reply.failed(new PeerException(PeerException.Kind.NOT_LEADER, "this member is not the leader"));
    }

    private void handleInTerm(long from, byte[] body, PeerTransport.Reply reply) {
        int entryBytes = body.length - Long.BYTES;
        long term = entryBytes < 0 ? 0 : ByteBuffer.wrap(body).getLong(entryBytes);
        if (term <= 0) {
            reject(from, "the request has no term", reply);
        } else {
            handle(from, ByteBuffer.wrap(body, 0, entryBytes).slice(), term, reply);
        }
    }

    /** Raft compares the term, under the lock that it holds for the append. */
    private void handle(long from, ByteBuffer data, long term, PeerTransport.Reply reply) {
        if (!raft.leadership().self()) {
            refuse(reply);
            return;
        }
        if (data.remaining() > maxEntryBytes) {
            reply.failed(new PeerException(PeerException.Kind.ETCD_ERROR, EtcdError.REQUEST_TOO_LARGE.name()));
            return;
        }
        EntryCommands entry;
        try {
            entry = CommandCodec.decode(data.duplicate());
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
        if (MembershipOrder.hasChange(entry.commands())) {
            appendChange(data, entry.commands(), term, reply);
        } else {
            raft.propose(new ForwardedProposal(data, entry.commands(), term, true, reply));
        }
    }

    private void appendChange(ByteBuffer data, List<Command> commands, long term, PeerTransport.Reply reply) {
        Leadership leader = raft.leadership();
        if (term != leader.term()) {
            refuse(reply);
            return;
        }
        PeerException refusal = membership.refusal(commands, leader);
        if (refusal != null) {
            reply.failed(refusal);
            return;
        }
        raft.propose(new ForwardedProposal(data, commands, term, true, new PeerTransport.Reply() {
            @Override
            public void answered(byte[] emptyBody) {
                reply.answered(emptyBody);
            }

            @Override
            public void failed(Exception cause) {
                membership.ended(commands);
                reply.failed(cause);
            }
        }));
    }

    /** Fails the write without effect. Unlike BUSY, the follower does not retry this. */
    private static void reject(long from, String reason, PeerTransport.Reply reply) {
        LOG.warn("rejected a forwarded proposal from={} reason={}", Long.toHexString(from), reason);
        reply.failed(new PeerException(
                PeerException.Kind.ETCD_ERROR, Refusal.INVALID_FORWARD.refuse().name()));
    }
}
