package io.metastore.server.internal.replication;

import io.metastore.raft.PeerTransport;
import io.metastore.raft.Proposal;
import io.metastore.raft.RaftException;
import io.metastore.server.internal.net.peer.PeerException;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.CommandCodec;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A leader's proposal without a local client: either forwarded by a follower, which responds to its clients itself, or
 * made by the leader for its own term.
 */
final class ForwardedProposal implements Proposal {
    private static final byte[] APPLIED = {};

    private final ByteBuffer data;

    /** Null if the entry has a transaction. Raft limits only the bytes in flight, and operations are far larger as objects. */
    private final @Nullable List<Command> commands;

    private final long term;
    private final boolean forwarded;
    private final PeerTransport.Reply reply;

    /** @param term the only term in which it may be appended */
    ForwardedProposal(
            ByteBuffer data, List<Command> commands, long term, boolean forwarded, PeerTransport.Reply reply) {
        this.forwarded = forwarded;
        this.data = data;
        this.commands = hasTxn(commands) ? null : commands;
        this.term = term;
        this.reply = reply;
    }

    private static boolean hasTxn(List<Command> commands) {
        for (Command command : commands) {
            if ((command instanceof Command.Asked asked ? asked.command() : command) instanceof Command.Txn) {
                return true;
            }
        }
        return false;
    }

    @Override
    public ByteBuffer data() {
        return data;
    }

    List<Command> commands() {
        return commands == null ? CommandCodec.decode(data.duplicate()).commands() : commands;
    }

    @Override
    public long expectedTerm() {
        return term;
    }

    @Override
    public boolean isForwarded() {
        return forwarded;
    }

    void applied() {
        reply.answeredLazily(APPLIED); // a follower learns the outcome by applying the entry
    }

    @Override
    public void failed(RaftException cause) {
        reply.failed(new PeerException(kindOf(cause), String.valueOf(cause.getMessage())));
    }

    private static PeerException.Kind kindOf(RaftException cause) {
        if (cause instanceof RaftException.Refused refused) {
            return switch (refused.reason()) {
                case NOT_LEADER, STOPPED -> PeerException.Kind.NOT_LEADER;
                case BUSY -> PeerException.Kind.BUSY;
                case TIMEOUT -> PeerException.Kind.UNKNOWN;
            };
        }
        return PeerException.Kind.UNKNOWN;
    }
}
