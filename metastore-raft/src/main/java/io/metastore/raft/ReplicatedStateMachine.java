package io.metastore.raft;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/**
 * The state machine that applies the log. All methods except {@link #appliedIndex}, {@link #appliedTerm}, {@link
 * #prefetch} and {@link #prepareSave} run on the apply thread. An exception from any but {@code prefetch} is fatal for
 * the member.
 */
public interface ReplicatedStateMachine {

    /**
     * Index of the last applied entry, 0 if none. Entries up to it are not applied again. Other threads read it; it
     * must cover every acknowledged entry.
     */
    long appliedIndex();

    /** Term of the entry at {@link #appliedIndex()}. */
    long appliedTerm();

    /** Applies entries in log order and completes their proposals. A batch is bounded in count and bytes. */
    void apply(List<CommittedEntry> batch);

    /**
     * Warms caches for an entry that may be applied soon, or never. Must not change the state. Runs on several threads,
     * concurrently with all other methods and with shutdown.
     */
    default void prefetch(ByteBuffer data) {}

    /** Whether recent entries have waited for disk reads that {@link #prefetch} could have done. */
    default boolean needsPrefetch() {
        return false;
    }

    /**
     * Advances the applied index past an entry without payload. May be deferred until the next {@link #apply} or {@link
     * #save}.
     */
    void appliedEmpty(long index, long term);

    /**
     * Does slow work in advance so that {@link #save} blocks only briefly. Runs concurrently with apply before each
     * save, several times if entries keep arriving.
     */
    default void prepareSave() {}

    /** Whether an entry of this size in the member's own log fits its memory. If not, the start fails. */
    default boolean canReplay(int entryBytes) {
        return true;
    }

    /** The free disk space that {@link #save} needs. With less, the snapshot fails and the member continues. */
    default long saveBytes() {
        return 0;
    }

    /**
     * Whether a saved file of this name keeps its content from one snapshot to the next, so that a follower which has it
     * need not download it again. Called on any thread.
     */
    default boolean isImmutable(String fileName) {
        return false;
    }

    /**
     * Saves the state into the empty directory {@code dir}. This blocks the apply thread, so slow work belongs in the
     * returned task. The caller fsyncs the files.
     */
    SnapshotWork save(Path dir) throws IOException;

    /** Replaces the whole state with the output of {@link #save}; called only if {@code index} is newer. */
    void load(Path dir, long index, long term) throws IOException;

    /**
     * The first entry of a leader whose cluster may have lost committed entries, because a voter runs on an older copy of its
     * files. Called on any thread, and must not block.
     */
    default ByteBuffer recoveryEntry() {
        return ByteBuffer.allocate(0);
    }

    void leadershipChanged(Leadership leadership);
}
