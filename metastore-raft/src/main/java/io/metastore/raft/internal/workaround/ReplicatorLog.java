package io.metastore.raft.internal.workaround;

import static io.metastore.raft.internal.workaround.JraftInternals.field;
import static io.metastore.raft.internal.workaround.JraftInternals.get;
import static io.metastore.raft.internal.workaround.JraftInternals.invoke;
import static io.metastore.raft.internal.workaround.JraftInternals.method;

import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.storage.LogManager;
import com.alipay.sofa.jraft.storage.LogStorage;
import com.alipay.sofa.jraft.storage.impl.LogManagerImpl;
import java.lang.reflect.Method;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;

/**
 * The log as replicators read it. {@code LogManagerImpl.getEntry} checks the index under its lock, and reads the disk after
 * releasing it. If a snapshot compacts the entry in between, jraft takes the log for corrupt and stops the leader. Here
 * such an entry is only absent, so the replicator sends the snapshot.
 */
final class ReplicatorLog extends ForwardingLogManager {
    private final Method fromMemory = method(LogManagerImpl.class, "getEntryFromMemory", long.class);
    private final Lock readLock;
    private final LogStorage storage;

    private ReplicatorLog(LogManager log) {
        super(log);
        this.readLock = (Lock) get(field(LogManagerImpl.class, "readLock"), log);
        this.storage = (LogStorage) get(field(LogManagerImpl.class, "logStorage"), log);
    }

    static LogManager of(LogManager log) {
        return new ReplicatorLog(log);
    }

    @Override
    public @Nullable LogEntry getEntry(long index) {
        readLock.lock();
        try {
            if (index < log.getFirstLogIndex() || index > log.getLastLogIndex()) {
                return null;
            }
            if (invoke(fromMemory, log, index) instanceof LogEntry recent) {
                return recent;
            }
        } finally {
            readLock.unlock();
        }
        LogEntry stored = storage.getEntry(index);
        // jraft checks the index again, and reports the entry as corrupt only if the log should still have it.
        return stored == null ? log.getEntry(index) : stored;
    }
}
