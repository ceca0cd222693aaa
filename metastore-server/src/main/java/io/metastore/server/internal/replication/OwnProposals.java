package io.metastore.server.internal.replication;

import io.metastore.storage.state.EntryOrigin;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * This member's pending proposals by sequence number. Apply finds an entry's waiting clients here, whichever leader
 * appended it. Thread-safe.
 *
 * <p>Terms never decrease along the log. A proposal that only the leader of one term may append can therefore no longer
 * commit once this member has applied an entry of a later term without it (decision 0016).
 */
public final class OwnProposals {
    /** Receives the proposals that this member will not see applied. Called on the apply thread. */
    interface Settler {
        /** The proposals did not commit and never will. They are settled, but their listeners are not notified yet. */
        void lost(List<CommandProposal> proposals);

        /** The proposals may have committed inside a snapshot, and cannot commit later. */
        void unknown(List<CommandProposal> proposals);

        /** The proposals may have committed inside a snapshot, or may still follow it in the log. */
        void perhapsInSnapshot(List<CommandProposal> proposals);
    }

    private static final class Pending {
        final CommandProposal proposal;
        /** Whether a leader may have appended it, or still may. */
        boolean sent;
        /** While sent: the only term in which it may be appended. */
        long term;
        /** Whether a snapshot replaced entries while it was sent. */
        boolean skipped;

        Pending(CommandProposal proposal) {
            this.proposal = proposal;
        }
    }

    /** The heap that a command's call retains, apart from the entry. */
    private static final int CALL_BYTES = 4096;

    private final long memberId;
    private final long maxBytes;
    private volatile @Nullable Settler settler;

    // Guarded by this.
    private final Map<Long, Pending> waiting = new LinkedHashMap<>();
    /** Proposals that have timed out, but whose {@linkplain Requester#lateListener outcome is needed}. Oldest first. */
    private final SequencedMap<Long, Pending> overdue = new LinkedHashMap<>();

    private long bytes;
    /** Written only by the apply thread, which may therefore read it without the lock. */
    private long appliedTerm;

    /** @param maxBytes bounds the proposals of a lagging follower, and those whose clients have given up */
    public OwnProposals(long memberId, long maxBytes) {
        this.memberId = memberId;
        this.maxBytes = maxBytes;
    }

    /** Sets the only settler, before the first proposal. */
    void settleWith(Settler only) {
        settler = only;
    }

    /** Adds a proposal that is not sent, unless there is no capacity for it; a single one always fits. */
    synchronized boolean tryAdd(CommandProposal proposal) {
        if (!waiting.containsKey(proposal.sequence()) && bytes != 0 && bytes + sizeOf(proposal) > maxBytes) {
            return false;
        }
        add(proposal);
        return true;
    }

    /** Adds a proposal that is not sent, or records that its recipient has refused it. */
    synchronized void add(CommandProposal proposal) {
        if (proposal.isSettled()) {
            remove(proposal);
        } else if (waiting.put(proposal.sequence(), new Pending(proposal)) == null) {
            bytes += sizeOf(proposal);
        }
    }

    /**
     * Records that a proposal is about to be sent. Returns false if it must not be, because it is no longer pending or
     * the term is over.
     */
    synchronized boolean send(CommandProposal proposal, long term) {
        Pending pending = waiting.get(proposal.sequence());
        if (pending == null || hasEnded(term)) {
            return false;
        }
        pending.sent = true;
        pending.term = term;
        return true;
    }

    /** Whether the apply thread settles the proposal, or has begun to. */
    synchronized boolean settles(CommandProposal proposal) {
        return proposal.isTaken() || waiting.containsKey(proposal.sequence());
    }

    synchronized void remove(CommandProposal proposal) {
        if (waiting.remove(proposal.sequence()) != null) {
            bytes -= sizeOf(proposal);
        }
    }

    /**
     * Frees the capacity of a proposal that has timed out. A forward can be lost while its term lasts, so the overdue
     * proposals have their own limit, above which the oldest is forgotten.
     */
    synchronized void timedOut(CommandProposal proposal) {
        Pending pending = waiting.get(proposal.sequence());
        remove(proposal);
        if (pending != null && pending.sent && proposal.hasLateListener()) {
            overdue.put(proposal.sequence(), pending);
            while (overdueBytes() > maxBytes / 2) {
                overdue.pollFirstEntry();
            }
        }
    }

    private long overdueBytes() {
        return overdue.values().stream()
                .map(pending -> pending.proposal)
                .mapToLong(proposal -> sizeOf(proposal)
                        + (long) CALL_BYTES * proposal.commands().size())
                .sum();
    }

    long memberId() {
        return memberId;
    }

    /**
     * Removes and returns the proposal of an entry; null if another member made the entry, or no caller waits for it.
     */
    @Nullable
    CommandProposal take(@Nullable EntryOrigin origin) {
        if (origin == null || origin.memberId() != memberId) {
            return null;
        }
        synchronized (this) {
            Pending pending = waiting.getOrDefault(origin.sequence(), overdue.remove(origin.sequence()));
            if (pending == null) {
                return null;
            }
            remove(pending.proposal);
            pending.proposal.taken();
            return pending.proposal;
        }
    }

    /** Called on the apply thread after it has taken the proposals of all entries up to one of this term. */
    void applied(long term) {
        if (term <= appliedTerm) {
            return;
        }
        List<CommandProposal> lost = new ArrayList<>();
        List<CommandProposal> unknown = new ArrayList<>();
        synchronized (this) {
            appliedTerm = term;
            overdue.values().removeIf(pending -> hasEnded(pending.term));
            for (Pending pending : List.copyOf(waiting.values())) {
                if (pending.sent && hasEnded(pending.term)) {
                    remove(pending.proposal);
                    if (pending.skipped) {
                        unknown.add(pending.proposal);
                    } else if (pending.proposal.settle()) {
                        lost.add(pending.proposal);
                    }
                }
            }
        }
        Settler known = settler;
        if (known != null) {
            known.lost(lost);
            known.unknown(unknown);
        }
    }

    /** Called on the apply thread after a snapshot, whose last entry has this term, has replaced the state. */
    void snapshotLoaded(long term) {
        List<CommandProposal> skipped = new ArrayList<>();
        synchronized (this) {
            for (Pending pending : waiting.values()) {
                if (pending.sent) {
                    pending.skipped = true;
                    skipped.add(pending.proposal);
                }
            }
        }
        applied(term);
        Settler known = settler;
        if (known != null && !skipped.isEmpty()) {
            known.perhapsInSnapshot(skipped);
        }
    }

    /** Whether the proposal still waits for an entry that a snapshot may have replaced. */
    synchronized boolean isSkipped(CommandProposal proposal) {
        Pending pending = waiting.get(proposal.sequence());
        return pending != null && pending.skipped;
    }

    private boolean hasEnded(long term) {
        return term < appliedTerm;
    }

    private static int sizeOf(CommandProposal proposal) {
        return proposal.data().capacity();
    }
}
