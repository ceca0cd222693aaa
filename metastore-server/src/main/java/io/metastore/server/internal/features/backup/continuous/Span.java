package io.metastore.server.internal.features.backup.continuous;

import com.google.common.collect.Lists;
import io.metastore.server.internal.features.backup.store.Location;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Backed-up log entries without a gap, and the snapshots among them. Every point from the first snapshot on is
 * restorable.
 *
 * @param first the position of the first snapshot
 * @param times the first and last restorable time
 */
public record Span(
        Location directory, Lineage lineage, List<FullSnapshot> snapshots, LogRange log, Position first, InSync times) {

    static Span of(Location directory, Lineage lineage, List<FullSnapshot> snapshots, LogRange log) throws IOException {
        Position first = log.atIndex(snapshots.getFirst().index());
        long from =
                Math.max(first.millis(), periodFrom(log, first, first.millis()).from());
        return new Span(directory, lineage, snapshots, log, first, new InSync(from, log.confirmedUntil()));
    }

    public Position last() {
        return log.end();
    }

    public long bytes() throws IOException {
        return Chain.bytes(Lists.transform(snapshots, FullSnapshot::file))
                + Chain.bytes(Lists.transform(log.increments(), Increment::file));
    }

    /** Returns empty if the member was not in sync with a quorum at the time. */
    public Optional<Position> atTime(long millis) throws IOException {
        if (!times.contains(millis)) {
            return Optional.empty();
        }
        Position position = log.lastWhile(each -> each.index() <= first.index() || each.millis() <= millis);
        return periodFrom(log, position, millis).contains(millis) ? Optional.of(position) : Optional.empty();
    }

    /** The first period that ends at or after a time at which the member was at the position. */
    private static InSync periodFrom(LogRange log, Position position, long millis) throws IOException {
        for (Increment increment : log.from(position.index())) {
            InSync period = increment.inSync();
            if (period.until() >= Math.max(millis, period.from())) {
                return period;
            }
        }
        return InSync.NEVER;
    }

    /** The newest snapshot at or before a restorable position. */
    public FullSnapshot baseOf(Position position) {
        return snapshots.reversed().stream()
                .filter(snapshot -> snapshot.index() <= position.index())
                .findFirst()
                .orElseThrow();
    }
}
