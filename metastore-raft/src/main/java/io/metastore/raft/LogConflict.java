package io.metastore.raft;

/**
 * The leader's log contradicts an entry that this member has applied. Raft rules that out unless a voter has forgotten
 * its votes and entries, as when it gets an older copy of its files back.
 */
public final class LogConflict extends Exception {
    private static final long serialVersionUID = 1;

    /** The contradiction says how the log of the leader differs. */
    public LogConflict(long appliedIndex, long appliedTerm, String contradiction) {
        super("entry " + appliedIndex + " of term " + appliedTerm + " is applied here, but " + contradiction);
    }
}
