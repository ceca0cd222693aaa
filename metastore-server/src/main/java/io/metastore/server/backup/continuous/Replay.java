package io.metastore.server.backup.continuous;

import io.metastore.server.backup.Progress;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.CommandCodec;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Rebuilds past states by applying a span's entries to one of its snapshots. */
final class Replay implements AutoCloseable {
    private static final int COMPACTION_BATCH = 10_000;

    private final Span span;
    private final StateMachine state;
    private final Progress progress;
    private Position position;

    /** @param engine an empty engine, which the caller closes */
    Replay(Span span, FullSnapshot base, KvEngine engine, Progress progress) throws IOException {
        this.span = span;
        this.progress = progress;
        position = span.atIndex(base.index());
        base.verify(progress);
        try (BoltFile file = BoltFile.open(base.file())) {
            progress.begin("loading", file.totalBytes());
            StateMachine.restore(engine, file, List.of(), 0, position.index(), position.term(), progress::at);
        }
        state = StateMachine.open(
                engine,
                MvccConfig.forHeap(Runtime.getRuntime().maxMemory()).withCompaction(COMPACTION_BATCH, Duration.ZERO));
        state.store().compactor().start();
    }

    StateMachine state() {
        return state;
    }

    /** The position of the entry that is being applied. */
    Position position() {
        return position;
    }

    /** Call it once: it may leave a batch open. */
    void runTo(Target.Point point) throws IOException {
        requireRevision(position.revision());
        long lastIndex = point.position().index();
        List<Increment> increments = span.incrementsFrom(position.index()).stream()
                .takeWhile(increment -> increment.start().index() <= lastIndex)
                .toList();
        progress.begin(
                "replaying", increments.stream().mapToLong(Increment::bodyBytes).sum());
        long bytes = 0;
        for (Increment increment : increments) {
            increment.forEach(entry -> {
                if (entry.position().index() > lastIndex) {
                    if (point.splitsEntry()) {
                        applyUpTo(entry, point.revision());
                    }
                    return false;
                }
                if (entry.position().index() > position.index()) {
                    apply(entry);
                }
                return true;
            });
            bytes += increment.bodyBytes();
            progress.at(bytes);
        }
        requireRevision(point.revision());
        state.store().compactor().erased(state.store().compactedRevision()).join();
    }

    private void apply(AppliedEntry entry) throws IOException {
        position = entry.position();
        for (Command command : commands(entry)) {
            var unused = state.apply(command, position.index(), position.term());
        }
        state.commit(position.index(), position.term());
        requireRevision(position.revision());
    }

    /** Commits one command at a time. The one that exceeds the revision stays in the open batch and is never written. */
    private void applyUpTo(AppliedEntry entry, long revision) {
        position = entry.position();
        for (Command command :
                commands(entry).stream().flatMap(Replay::singleRevisions).toList()) {
            var unused = state.apply(command, position.index(), position.term());
            if (state.pendingRevision() > revision) {
                return;
            }
            state.commit(state.appliedIndex() + 1, position.term());
        }
    }

    private static Stream<Command> singleRevisions(Command command) {
        return command instanceof Command.RevokeExpired expired
                ? expired.ids().stream().map(id -> new Command.RevokeExpired(List.of(id), expired.term()))
                : Stream.of(command);
    }

    private static List<Command> commands(AppliedEntry entry) {
        return entry.data().hasRemaining() ? CommandCodec.decode(entry.data()).commands() : List.of();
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
        state.close();
    }
}
