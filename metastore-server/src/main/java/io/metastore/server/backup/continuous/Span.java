package io.metastore.server.backup.continuous;

import com.google.common.collect.Lists;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Increments without a gap, and the snapshots among them. Every point from the first snapshot on is restorable. */
final class Span {
    private final Path directory;
    private final List<FullSnapshot> snapshots;
    private final List<Increment> increments;
    private final Position first;

    Span(Path directory, List<FullSnapshot> snapshots, List<Increment> increments) throws IOException {
        this.directory = directory;
        this.snapshots = snapshots;
        this.increments = increments;
        this.first = atIndex(snapshots.get(0).index());
    }

    Path directory() {
        return directory;
    }

    List<FullSnapshot> snapshots() {
        return snapshots;
    }

    long clusterId() {
        return increments.get(0).clusterId();
    }

    Position first() {
        return first;
    }

    Position last() {
        return increments.get(increments.size() - 1).end();
    }

    long bytes() {
        return Chain.bytes(Stream.concat(
                snapshots.stream().map(FullSnapshot::file), increments.stream().map(Increment::file)));
    }

    /** The periods that a restore by time can use. */
    List<InSync> periods() {
        return increments.stream()
                .map(Increment::inSync)
                .map(period -> new InSync(Math.max(period.from(), first.millis()), period.until()))
                .filter(period -> period.from() <= period.until())
                .toList();
    }

    List<Increment> incrementsFrom(long index) {
        return increments.stream()
                .dropWhile(increment -> increment.end().index() < index)
                .toList();
    }

    /** The newest snapshot at or before a restorable position. */
    FullSnapshot baseOf(Position position) {
        return Lists.reverse(snapshots).stream()
                .filter(snapshot -> snapshot.index() <= position.index())
                .findFirst()
                .orElseThrow();
    }

    /** Whether this span passes through a position of another span, and so shares the history up to it. */
    boolean passesThrough(Position position) throws IOException {
        return increments.get(0).start().index() <= position.index()
                && atIndex(position.index()).agreesWith(position);
    }

    Position atIndex(long index) throws IOException {
        return lastWhile(position -> position.index() <= index);
    }

    /** The position that follows one before the end of this span. */
    Position after(Position position) throws IOException {
        Position[] found = {position};
        incrementsFrom(position.index() + 1).get(0).forEach(entry -> {
            found[0] = entry.position();
            return found[0].index() <= position.index();
        });
        return found[0];
    }

    /** The position before the first entry that fails the test. */
    Position lastWhile(Predicate<Position> test) throws IOException {
        for (Increment increment : increments) {
            if (!test.test(increment.end())) {
                Position[] found = {increment.start()};
                increment.forEach(entry -> {
                    boolean passes = test.test(entry.position());
                    if (passes) {
                        found[0] = entry.position();
                    }
                    return passes;
                });
                return found[0];
            }
        }
        return last();
    }
}
