package io.metastore.raft.internal.rpc;

import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.metastore.raft.LogConflict;
import io.metastore.raft.internal.runtime.FatalErrors;
import io.metastore.raft.internal.storage.AppliedHint;
import io.metastore.raft.internal.storage.ElectionLog;
import io.metastore.raft.internal.storage.ElectionLog.Election;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks a leader's request against the last applied entry before jraft sees it, and fails the member on a contradiction.
 * jraft would acknowledge such entries, or replace its own. Thread-safe.
 *
 * <p>Suppose that entry 20 of term 4 was applied in term 4. Each later leader has every committed entry (Raft, 5.4), and the
 * terms in a log never decrease. So:
 *
 * <ul>
 *   <li>The leader's entry 20 has term 4, an earlier entry at most 4, and a later entry at least 4.
 *   <li>The logs of the leaders of terms 5 and up ended at entry 20 or later, in term 4 or later. This still shows when the
 *       leader has compacted entry 20.
 *   <li>A term has one leader (Raft, 5.2). The entries of term 4 from a second leader are other entries.
 * </ul>
 *
 * <p>The leader's elections come from the {@code ElectionLog}. This check saves the data of the member that exits. It
 * cannot stop the other members, which serve on without the lost writes.
 */
public final class LeaderCheck {
    /** A field number that jraft's messages do not use. */
    private static final int ELECTIONS_FIELD = 1000;

    private final Supplier<AppliedHint.Entry> lastApplied;
    private final ElectionLog elections;
    private final LongSupplier currentTerm;
    private final FatalErrors fatal;

    public LeaderCheck(
            Supplier<AppliedHint.Entry> lastApplied,
            ElectionLog elections,
            LongSupplier currentTerm,
            FatalErrors fatal) {
        this.lastApplied = lastApplied;
        this.elections = elections;
        this.currentTerm = currentTerm;
        this.fatal = fatal;
    }

    /** Serializes a request. A leader starts replicating with a probe or a snapshot, so those carry its elections. */
    public byte[] encode(Message request) {
        long term = 0;
        if (request instanceof AppendEntriesRequest append && append.getEntriesCount() == 0 && append.hasData()) {
            term = append.getTerm();
        } else if (request instanceof InstallSnapshotRequest install) {
            term = install.getTerm();
        }
        if (term == 0) {
            return request.toByteArray();
        }
        UnknownFieldSet.Field list = UnknownFieldSet.Field.newBuilder()
                .addLengthDelimited(ByteString.copyFrom(elections.leading(term)))
                .build();
        return request.toByteString()
                .concat(UnknownFieldSet.newBuilder()
                        .addField(ELECTIONS_FIELD, list)
                        .build()
                        .toByteString())
                .toByteArray();
    }

    /** Returns false if the request must not be processed. */
    boolean accepts(Message request) {
        // Read before the term. A leader of an earlier term may lack this entry, and jraft rejects its requests.
        AppliedHint.Entry applied = lastApplied.get();
        String contradiction = null;
        if (request instanceof AppendEntriesRequest append && append.getTerm() >= currentTerm.getAsLong()) {
            for (int i = 0; contradiction == null && i <= append.getEntriesCount(); i++) {
                long term = i == 0
                        ? append.getPrevLogTerm()
                        : append.getEntries(i - 1).getTerm();
                contradiction = byEntry(applied, append.getPrevLogIndex() + i, term);
            }
        } else if (request instanceof InstallSnapshotRequest install && install.getTerm() >= currentTerm.getAsLong()) {
            SnapshotMeta meta = install.getMeta();
            contradiction = byEntry(applied, meta.getLastIncludedIndex(), meta.getLastIncludedTerm());
        } else {
            return true;
        }
        if (contradiction == null && request.getUnknownFields().hasField(ELECTIONS_FIELD)) {
            contradiction = adoptElections(applied, request.getUnknownFields().getField(ELECTIONS_FIELD));
        }
        if (contradiction != null) {
            fatal.report(
                    "the leader has another history", new LogConflict(applied.index(), applied.term(), contradiction));
        }
        return contradiction == null;
    }

    /** @param term 0 if the leader has compacted the entry */
    private static @Nullable String byEntry(AppliedHint.Entry applied, long index, long term) {
        boolean possible = term == 0
                || term == applied.term()
                || Long.signum(term - applied.term()) == Long.signum(index - applied.index());
        return possible ? null : "the leader has entry " + index + " of term " + term;
    }

    private @Nullable String adoptElections(AppliedHint.Entry applied, UnknownFieldSet.Field field) {
        List<Election> theirs = ElectionLog.decode(
                ByteString.copyFrom(field.getLengthDelimitedList()).asReadOnlyByteBuffer());
        Map<Long, Long> leaders = new HashMap<>();
        elections.known().forEach(own -> leaders.put(own.term(), own.leader()));
        for (Election election : theirs) {
            if (leaders.getOrDefault(election.term(), election.leader()) != election.leader()) {
                return "term " + election.term() + " was won twice";
            }
            if (election.term() > applied.committedBy()
                    && (election.lastIndex() < applied.index() || election.lastTerm() < applied.term())) {
                return "the log of the leader of term %s ended at entry %s of term %s"
                        .formatted(election.term(), election.lastIndex(), election.lastTerm());
            }
        }
        elections.adopt(theirs);
        return null;
    }
}
