package io.metastore.raft.internal.node;

import io.metastore.raft.RaftStartException;
import io.metastore.raft.ReplicatedStateMachine;
import io.metastore.raft.internal.snapshot.MetaChecksum;
import io.metastore.raft.internal.snapshot.SnapshotFiles;
import io.metastore.raft.internal.snapshot.SnapshotManifest;
import io.metastore.raft.internal.storage.Directories;
import io.metastore.raft.internal.storage.Vote;
import io.metastore.raft.log.LogRecord;
import io.metastore.raft.log.SegmentedLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Refuses to start a member whose log, vote, snapshot and state are inconsistent. */
public final class StartChecks {

    private final Path dir;
    private final long appliedIndex;
    private final long appliedTerm;
    private final @Nullable SnapshotManifest snapshot;
    private final @Nullable Vote vote;

    private StartChecks(Path dir, ReplicatedStateMachine machine) throws IOException {
        this.dir = dir;
        this.appliedIndex = machine.appliedIndex();
        this.appliedTerm = machine.appliedTerm();
        Optional<Path> newest = SnapshotFiles.newest(Directories.snapshot(dir));
        this.snapshot = newest.isPresent() ? SnapshotManifest.read(newest.get()) : null;
        if (snapshot != null) {
            var _ = MetaChecksum.verify(newest.orElseThrow(), snapshot);
        }
        this.vote = Vote.read(Directories.meta(dir));
    }

    public static StartChecks read(Path dir, ReplicatedStateMachine machine) throws IOException {
        return new StartChecks(dir, machine);
    }

    /** Whether the member has run before, so that its log must exist. */
    public boolean hasHistory() {
        return vote != null || snapshot != null || appliedIndex > 0;
    }

    /** The stored term, 0 without one. */
    public long term() {
        return vote == null ? 0 : vote.term();
    }

    /** Index of the last entry in the newest snapshot, 0 without one. */
    public long snapshotIndex() {
        return snapshot == null ? 0 : snapshot.index();
    }

    /**
     * Whether the log ends before the latest snapshot or conflicts with it. jraft then discards the log at start-up.
     */
    public boolean isOutdated(SegmentedLog log) throws IOException {
        if (snapshot == null) {
            return false;
        }
        LogRecord record = log.read(snapshot.index());
        return record == null ? log.lastIndex() < snapshot.index() : record.term() != snapshot.term();
    }

    public void run(SegmentedLog log) throws IOException, RaftStartException {
        runWithoutVote(log);
        checkVote(log.lastIndex() > 0 || snapshotIndex() > 0, lastTerm(log));
    }

    /** The term of the last entry in the log or the snapshot. */
    public long lastTerm(SegmentedLog log) {
        return Math.max(log.lastTerm(), snapshot == null ? 0 : snapshot.term());
    }

    /** The checks for a member that is about to be the only voter, so that its earlier votes do not matter. */
    public void runWithoutVote(SegmentedLog log) throws IOException, RaftStartException {
        long first = log.firstIndex();
        long last = log.lastIndex();
        long snapshotIndex = snapshotIndex();
        long snapshotTerm = snapshot == null ? 0 : snapshot.term();
        if (first > snapshotIndex + 1) {
            throw new RaftStartException(String.format(
                    Locale.ROOT,
                    "the raft log in %s begins with entry %d, but the newest snapshot ends with entry %d:"
                            + " replace this member, or restore the cluster from a backup if no other member is left",
                    dir,
                    first,
                    snapshotIndex));
        }
        if (appliedIndex > Math.max(last, snapshotIndex)) {
            throw new RaftStartException(String.format(
                    Locale.ROOT,
                    "the state holds entries up to %d, but the raft log in %s ends with entry %d:"
                            + " entries that were durable are lost; remove this member and add it again",
                    appliedIndex,
                    dir,
                    last));
        }
        if (appliedIndex > 0) {
            checkTermOfApplied(log, snapshotIndex, snapshotTerm);
        }
    }

    private void checkTermOfApplied(SegmentedLog log, long snapshotIndex, long snapshotTerm)
            throws IOException, RaftStartException {
        LogRecord record = log.read(appliedIndex);
        // Prefer the snapshot: a follower may have crashed after installing it but before discarding conflicting
        // entries.
        long expected = appliedIndex == snapshotIndex ? snapshotTerm : record != null ? record.term() : appliedTerm;
        if (expected != appliedTerm) {
            throw new RaftStartException(String.format(
                    Locale.ROOT,
                    "the state holds entry %d of term %d, but in the raft log in %s it is of term %d",
                    appliedIndex,
                    appliedTerm,
                    dir,
                    expected));
        }
    }

    private void checkVote(boolean hasEntries, long lastTerm) throws RaftStartException {
        if (vote == null) {
            if (hasEntries || appliedIndex > 0) {
                throw new RaftStartException(
                        "there is a raft log but no raft meta data in %s: this member may have lost its vote"
                                .formatted(Directories.meta(dir)));
            }
            return;
        }
        if (vote.term() < lastTerm) {
            throw new RaftStartException(String.format(
                    Locale.ROOT,
                    "raft meta data in %s is of term %d, but the log is of term %d, so the data directory is older than"
                            + " the log and this member may have lost a vote. Replace this member. If no other member is"
                            + " left, start it with --force-new-cluster. If a copy has run on this log, that keeps the"
                            + " copy's writes, so restore a backup instead",
                    Directories.meta(dir),
                    vote.term(),
                    lastTerm));
        }
    }
}
