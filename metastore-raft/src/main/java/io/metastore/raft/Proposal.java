package io.metastore.raft;

import java.nio.ByteBuffer;

/**
 * The proposer's side of an entry. Success is reported by the state machine, which finds the proposal in its {@link
 * CommittedEntry}; {@link #failed} is called otherwise, at most once, and never after the entry was applied here.
 */
public interface Proposal {

    /** The expected term of a proposal that may be appended in any term. */
    long ANY_TERM = -1;

    /** The payload, from position to limit. Must not be empty or change once proposed. */
    ByteBuffer data();

    /** The only term in which this may be appended. */
    default long expectedTerm() {
        return ANY_TERM;
    }

    /** Whether a follower forwarded it. That follower responds to the client after applying the entry. */
    default boolean isForwarded() {
        return false;
    }

    /** Reports a failure. Must not block. May run on the proposing thread before {@link RaftNode#propose} returns. */
    void failed(RaftException cause);
}
