package io.metastore.server.internal.features.backup.continuous.restore;

import com.google.protobuf.InvalidProtocolBufferException;
import io.metastore.api.log.SourceRecord;
import io.metastore.api.log.SourceRecords;
import io.metastore.api.log.StandbyStep;
import io.metastore.api.rpc.KeyValue;
import io.metastore.server.config.Version;
import io.metastore.server.internal.features.backup.LocalCopy;
import io.metastore.server.internal.features.backup.OfflineBudget;
import io.metastore.server.internal.features.backup.Progress;
import io.metastore.server.internal.features.backup.ScratchEngine;
import io.metastore.server.internal.features.backup.SnapshotChecksum;
import io.metastore.server.internal.features.backup.continuous.AppliedEntry;
import io.metastore.server.internal.features.backup.continuous.FullSnapshot;
import io.metastore.server.internal.features.backup.continuous.Increment;
import io.metastore.server.internal.features.backup.continuous.Position;
import io.metastore.server.internal.features.backup.continuous.ReadAhead;
import io.metastore.server.internal.features.backup.continuous.Span;
import io.metastore.storage.backup.Backup;
import io.metastore.storage.backup.Restore;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.engine.EngineSnapshot;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.mvcc.HistoryWalk;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.CommandCodec;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds past states by applying the log entries of a {@link Span} to one of its snapshots. Each instance runs once.
 */
final class Replay implements AutoCloseable {
    private static final int COMPACTION_BATCH = 10_000;

    private final Span span;
    private final KvEngine engine;
    private final StateMachine state;
    private final Progress progress;
    private Position position;
    private Runnable afterCommit = () -> {};
    private long visitedRevision;
    private @Nullable EngineSnapshot atTarget;

    interface ChangeVisitor {
        /** For a deletion, the change has only the key. */
        void visit(long revision, boolean deleted, KeyValue change);
    }

    /** Loads the newest snapshot at or before {@code from} into an empty engine, which the caller closes. */
    Replay(Span span, Position from, ScratchEngine scratch, Progress progress) throws IOException {
        this.span = span;
        this.engine = scratch.engine();
        this.progress = progress;
        FullSnapshot base = span.baseOf(from);
        position = span.log().atIndex(base.index());
        try (LocalCopy copy = LocalCopy.of(base.file(), scratch.directory(), progress)) {
            Position loaded = position;
            SnapshotChecksum.checkDuring(
                    copy.path(), mismatch -> new IOException(base.file() + ": truncated, or checksum mismatch"), () -> {
                        try (BoltFile file = BoltFile.open(copy.path())) {
                            progress.begin("loading", file.totalBytes());
                            StateMachine.restore(
                                    engine, file, List.of(), 0, loaded.index(), loaded.term(), progress::at);
                            Restore.standbyState(engine, file);
                        }
                    });
        }
        state = StateMachine.open(engine, OfflineBudget.store().withCompaction(COMPACTION_BATCH, Duration.ZERO));
        state.limitResponses(0);
        state.store().compactor().start();
    }

    StateMachine state() {
        return state;
    }

    /** The position of the entry that is being applied. */
    Position position() {
        return position;
    }

    /** Streams the changes of a range of revisions. The visitor can read the revision before each change. */
    void visitChanges(long firstRevision, long lastRevision, ChangeVisitor visitor) throws IOException {
        visitedRevision = firstRevision - 1;
        afterCommit = () -> visitUpTo(Math.min(lastRevision, state.store().currentRevision()), visitor);
        long before =
                span.log().lastWhile(each -> each.revision() < lastRevision).index();
        applyUpTo(span.log().after(before).index());
    }

    private void visitUpTo(long last, ChangeVisitor visitor) {
        if (last <= visitedRevision) {
            return;
        }
        try (HistoryWalk walk = new HistoryWalk(engine, visitedRevision + 1)) {
            while (walk.next() && walk.revision() <= last) {
                visitor.visit(
                        walk.revision(),
                        walk.isTombstone(),
                        KeyValue.parser().parseFrom(walk.stored(), walk.keyValueStart(), walk.keyValueLength()));
            }
        } catch (InvalidProtocolBufferException corrupt) {
            throw new UncheckedIOException(corrupt);
        }
        visitedRevision = last;
    }

    /** Returns the state at the point, which the caller closes. */
    Backup backupAt(Target.Point point) throws IOException {
        applyUpTo(point.position().index());
        if (point.splitsEntry()) {
            long index = position.index();
            for (Increment increment : span.log().between(index, index + 1)) {
                increment
                        .verify()
                        .forEach(entry -> entry.position().index() <= index || approach(point.revision(), entry));
            }
        }
        if (atTarget == null) {
            if (state.store().gaps().contains(point.revision())) {
                throw new IOException(
                        "revision " + point.revision() + " is not restorable; a restore or a force has skipped it."
                                + " If an abandoned timeline has it, pass --timeline");
            }
            requireRevision(point.revision());
        }
        EngineSnapshot result = atTarget == null ? snapshot() : atTarget;
        atTarget = null;
        return Backup.of(
                result,
                false,
                position.index(),
                position.term(),
                Version.storage(state.members().clusterVersion()),
                span.lineage().id());
    }

    /**
     * Applies an entry one revision at a time. If that passes the target revision, {@link #atTarget} holds the state before.
     * Returns whether the next entry is needed too.
     */
    private boolean approach(long revision, AppliedEntry entry) {
        Position after = entry.position();
        List<Command> commands = commands(entry).stream()
                .flatMap(command -> split(command, revision))
                .toList();
        // An exact entry ends after the target revision, so its last command is needed only to learn of a gap.
        boolean skips = commands.stream().anyMatch(Command.SkipRevisions.class::isInstance);
        for (Command command : commands.subList(0, Math.max(0, commands.size() - (after.exact() && !skips ? 1 : 0)))) {
            atTarget = state.store().currentRevision() == revision ? snapshot() : null;
            var _ = state.apply(command, after.index(), after.term());
            commit();
            if (state.store().currentRevision() > revision) {
                return false;
            }
            releaseTarget();
        }
        if (!after.exact()) {
            position = after;
        }
        return !after.exact();
    }

    private EngineSnapshot snapshot() {
        state.store().compactor().erased(state.store().compactedRevision()).join();
        return engine.snapshot();
    }

    private void releaseTarget() {
        if (atTarget != null) {
            atTarget.close();
            atTarget = null;
        }
    }

    private void applyUpTo(long lastIndex) throws IOException {
        checkPosition();
        List<Increment> increments = span.log().between(position.index(), lastIndex);
        try (ReadAhead reads = new ReadAhead(increments, "replaying", progress)) {
            for (int i = 0; i < increments.size(); i++) {
                Increment.Entries entries = reads.next();
                if (i > 0
                        && !increments
                                .get(i)
                                .start()
                                .equals(increments.get(i - 1).end())) {
                    throw new IOException("gap before " + increments.get(i).file());
                }
                entries.forEach(entry -> {
                    long index = entry.position().index();
                    if (position.index() < index && index <= lastIndex) {
                        apply(entry);
                    }
                    return index < lastIndex;
                });
            }
        }
    }

    private void apply(AppliedEntry entry) throws IOException {
        position = entry.position();
        for (Command command : commands(entry)) {
            // A visitor must see the earlier changes before a compaction erases them.
            if (isCompaction(command) || state.isBatchLarge()) {
                commit();
            }
            var _ = state.apply(command, position.index(), position.term());
        }
        commit();
        checkPosition();
    }

    /** An entry can take several commits, so the scratch state's applied index only counts them. */
    private void commit() {
        state.commit(state.appliedIndex() + 1, position.term());
        afterCommit.run();
    }

    private static boolean isCompaction(Command command) {
        return (command instanceof Command.Asked asked ? asked.command() : command) instanceof Command.Compact;
    }

    private static Stream<Command> split(Command command, long target) {
        if (command instanceof Command.Standby standby
                && standby.step().getRecords().getRecordsList().stream()
                        .anyMatch(each -> each.getRevision() > target)) {
            return singleRevisions(standby.step());
        }
        return command instanceof Command.RevokeExpired expired
                ? expired.ids().stream().map(id -> new Command.RevokeExpired(List.of(id), expired.term()))
                : Stream.of(command);
    }

    /**
     * Splits a standby command into one command per revision. They take the sequence numbers of later commands, which
     * is safe because the replay stops inside a split command.
     */
    private static Stream<Command> singleRevisions(StandbyStep step) {
        Map<Long, List<SourceRecord>> revisions = step.getRecords().getRecordsList().stream()
                .collect(Collectors.groupingBy(SourceRecord::getRevision, TreeMap::new, Collectors.toList()));
        List<Command> parts = new ArrayList<>();
        for (List<SourceRecord> records : revisions.values()) {
            parts.add(new Command.Standby(step.toBuilder()
                    .setSequence(step.getSequence() + parts.size())
                    .setRecords(SourceRecords.newBuilder().addAllRecords(records))
                    .build()));
        }
        return parts.stream();
    }

    private static List<Command> commands(AppliedEntry entry) {
        return entry.data().hasRemaining() ? CommandCodec.decode(entry.data()).commands() : List.of();
    }

    private void checkPosition() throws IOException {
        if (position.exact()) {
            requireRevision(position.revision());
        }
    }

    private void requireRevision(long expected) throws IOException {
        long found = state.store().currentRevision();
        if (found != expected) {
            throw new IOException("replaying " + span.directory() + " gives revision " + found + " instead of "
                    + expected + " at index " + position.index());
        }
    }

    @Override
    public void close() {
        progress.end();
        releaseTarget();
        state.close();
    }
}
