package io.metastore.server.internal.features.backup.continuous.restore;

import io.metastore.server.internal.features.backup.continuous.Position;
import io.metastore.server.internal.features.backup.continuous.Span;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;

/** The point that an operator wants to restore. */
public sealed interface Target {

    /**
     * A target within one {@link Span} of the backup.
     *
     * @param position after the last entry to replay in full
     * @param revision the revision to restore
     * @param splitsEntry whether to add those commands of the next entry that precede the next revision
     */
    record Point(Span span, Position position, long revision, boolean splitsEntry) {}

    Optional<Point> locate(Span span) throws IOException;

    boolean includes(Position position);

    String describe();

    /** The last moment at which the store had the revision. */
    record AtRevision(long revision) implements Target {
        @Override
        public Optional<Point> locate(Span span) throws IOException {
            return includes(span.first()) && revision <= span.last().revision()
                    ? Optional.of(new Point(span, span.log().lastWhile(this::includes), revision, true))
                    : Optional.empty();
        }

        @Override
        public boolean includes(Position position) {
            return position.revision() <= revision;
        }

        @Override
        public String describe() {
            return "revision " + revision;
        }
    }

    /** The last entry before a revision, in a span that also has the revision. */
    record BeforeRevision(long revision) implements Target {
        @Override
        public Optional<Point> locate(Span span) throws IOException {
            return includes(span.first()) && revision <= span.last().revision()
                    ? Optional.of(new Point(span, span.log().lastWhile(this::includes), revision, true))
                    : Optional.empty();
        }

        @Override
        public boolean includes(Position position) {
            return position.revision() < revision;
        }

        @Override
        public String describe() {
            return "the change from revision " + (revision - 1) + " to " + revision;
        }
    }

    /** The entries that a member had applied at the time. */
    record AtTime(long millis) implements Target {
        @Override
        public Optional<Point> locate(Span span) throws IOException {
            return span.atTime(millis).map(position -> new Point(span, position, position.revision(), false));
        }

        @Override
        public boolean includes(Position position) {
            return position.millis() <= millis;
        }

        @Override
        public String describe() {
            return "time " + Instant.ofEpochMilli(millis);
        }
    }
}
