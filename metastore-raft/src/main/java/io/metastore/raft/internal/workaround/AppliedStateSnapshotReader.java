package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.google.protobuf.Message;
import io.metastore.raft.ReplicatedStateMachine;
import io.metastore.raft.internal.runtime.FatalErrors;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Lets jraft start from the applied state when it is ahead of the latest snapshot. Otherwise jraft would replay all
 * entries since the snapshot, possibly hundreds of MiB, only to have them skipped.
 *
 * <p>jraft reads the metadata twice. The starting thread decides how much log to keep and gets the snapshot's. The
 * apply thread decides where to resume and gets the state's. Any other sequence of calls fails the start, because jraft
 * could otherwise skip or discard entries.
 */
public final class AppliedStateSnapshotReader extends SnapshotReader {

    private static final SnapshotMeta NO_SNAPSHOT = SnapshotMeta.newBuilder()
            .setLastIncludedIndex(0)
            .setLastIncludedTerm(0)
            .build();

    private final Thread starting = Thread.currentThread();
    private final @Nullable SnapshotReader snapshot;
    private final SnapshotMeta saved;
    private final SnapshotMeta applied;
    private final FatalErrors fatal;
    private final AtomicInteger loads = new AtomicInteger();

    private AppliedStateSnapshotReader(
            @Nullable SnapshotReader snapshot, SnapshotMeta saved, SnapshotMeta applied, FatalErrors fatal) {
        this.fatal = fatal;
        this.snapshot = snapshot;
        this.saved = saved;
        this.applied = applied;
    }

    /**
     * The state if it is ahead, else the snapshot. On the thread that starts the member.
     *
     * @param snapshot the newest, null if there is none
     */
    public static @Nullable SnapshotReader orSnapshot(
            @Nullable SnapshotReader snapshot, ReplicatedStateMachine machine, FatalErrors fatal) {
        SnapshotMeta saved = snapshot == null ? NO_SNAPSHOT : snapshot.load();
        if (saved == null || machine.appliedIndex() <= saved.getLastIncludedIndex()) {
            return snapshot;
        }
        SnapshotMeta applied = saved.toBuilder()
                .setLastIncludedIndex(machine.appliedIndex())
                .setLastIncludedTerm(machine.appliedTerm())
                .build();
        return new AppliedStateSnapshotReader(snapshot, saved, applied, fatal);
    }

    /** The newest snapshot, null if there is none. */
    public @Nullable SnapshotReader snapshot() {
        return snapshot;
    }

    @Override
    public @Nullable SnapshotMeta load() {
        int call = loads.incrementAndGet();
        boolean onStartingThread = Thread.currentThread() == starting;
        if (call == 1 && onStartingThread) {
            return saved;
        }
        if (call == 2 && !onStartingThread) {
            return applied;
        }
        reportUnexpected(
                "call " + call + " came from thread " + Thread.currentThread().getName());
        return null; // fails the start; an exception on the apply thread would hang it
    }

    private void reportUnexpected(String actual) {
        fatal.report(
                "raft cannot start",
                new IllegalStateException(
                        "this version of jraft-core is not supported: expected SnapshotReader.load() once on"
                                + " the starting thread, then once on the apply thread, but " + actual));
    }

    @Override
    public boolean init(Void none) {
        return true;
    }

    @Override
    public void shutdown() {}

    @Override
    public void close() throws IOException {
        if (loads.get() < 2) {
            reportUnexpected("the reader was closed after " + loads.get() + " calls");
        }
        if (snapshot != null) {
            snapshot.close();
        }
    }

    // The remaining methods serve snapshot transfers, which never use this reader.

    @Override
    public String getPath() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Set<String> listFiles() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Message getFileMeta(String name) {
        throw new UnsupportedOperationException();
    }

    @Override
    public String generateURIForCopy() {
        throw new UnsupportedOperationException();
    }
}
