package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.error.LogEntryCorruptedException;
import java.nio.ByteBuffer;

/**
 * Stands in for an entry that could not be read, while the member shuts down. It has the correct index and term; an attempt
 * to replicate or apply it throws.
 *
 * <p>jraft reads a whole entry to learn its term, and takes a missing one for term 0 ({@code
 * LogManagerImpl.getTermFromLogStorage}). It would then vote for an outdated candidate, truncate committed entries as
 * conflicting, or throw in {@code Replicator.fillCommonFields} without releasing a lock that shutdown needs.
 */
public final class UnreadableEntry extends LogEntry {

    private final Exception cause;

    public UnreadableEntry(long index, long term, Exception cause) {
        super(EntryType.ENTRY_TYPE_DATA);
        setId(new LogId(index, term));
        this.cause = cause;
    }

    @Override
    public ByteBuffer getData() {
        throw new LogEntryCorruptedException(cause);
    }
}
