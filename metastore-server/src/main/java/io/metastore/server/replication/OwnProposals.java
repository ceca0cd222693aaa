package io.metastore.server.replication;

import io.metastore.storage.state.EntryOrigin;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * This member's pending proposals by sequence number. Apply finds an entry's waiting clients here, whichever leader
 * appended it. Thread-safe.
 */
public final class OwnProposals {
    private static final long DEFAULT_MAX_BYTES = 64L << 20;

    private final long memberId;
    private final long maxBytes;
    private final Map<Long, CommandProposal> waiting = new ConcurrentHashMap<>();
    private final AtomicLong bytes = new AtomicLong();

    public OwnProposals(long memberId) {
        this(memberId, DEFAULT_MAX_BYTES);
    }

    /** @param maxBytes bounds the proposals of a lagging follower, and those whose clients have given up */
    public OwnProposals(long memberId, long maxBytes) {
        this.memberId = memberId;
        this.maxBytes = maxBytes;
    }

    /** Whether there is capacity for another proposal; a single one always fits. */
    boolean hasCapacityFor(CommandProposal proposal) {
        long held = bytes.get();
        return held == 0 || held + sizeOf(proposal) <= maxBytes;
    }

    void add(CommandProposal proposal) {
        if (waiting.put(proposal.sequence(), proposal) == null) {
            bytes.addAndGet(sizeOf(proposal));
        }
    }

    boolean contains(CommandProposal proposal) {
        return waiting.containsKey(proposal.sequence());
    }

    void remove(CommandProposal proposal) {
        if (!waiting.isEmpty() && waiting.remove(proposal.sequence(), proposal)) {
            bytes.addAndGet(-sizeOf(proposal));
        }
    }

    /**
     * Removes and returns the proposal of an entry; null if another member made the entry, or no caller waits for it.
     */
    @Nullable
    CommandProposal take(@Nullable EntryOrigin origin) {
        if (origin == null || origin.memberId() != memberId || waiting.isEmpty()) {
            return null;
        }
        CommandProposal taken = waiting.remove(origin.sequence());
        if (taken != null) {
            bytes.addAndGet(-sizeOf(taken));
        }
        return taken;
    }

    private static int sizeOf(CommandProposal proposal) {
        return proposal.data().capacity();
    }
}
