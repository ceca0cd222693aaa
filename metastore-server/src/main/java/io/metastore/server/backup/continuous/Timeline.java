package io.metastore.server.backup.continuous;

import io.metastore.server.backup.Origin;
import io.metastore.server.backup.store.Location;
import io.metastore.server.backup.store.StoreUnavailableException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The backup {@link Chain}s of all members that applied one Raft log. A restore or a rolled-back data directory starts
 * a new timeline. Cluster IDs and indexes repeat after either, so chains are matched by the random IDs of their
 * entries.
 */
final class Timeline {
    private static final long MAX_CLOCK_SKEW_MILLIS = 60_000;

    private final List<Chain> chains = new ArrayList<>();
    private Optional<Origin> origin;

    /** The revisions between two restorable ones. */
    record Gap(long before, long after) {
        String describe() {
            return "no chain has revisions " + (before + 1) + " to " + (after - 1);
        }
    }

    private enum Match {
        SAME,
        POSSIBLE,
        DIFFERENT
    }

    private Timeline(Chain chain) {
        chains.add(chain);
        origin = chain.origin();
    }

    /**
     * Returns the timelines, oldest first.
     *
     * @param chains sorted by member and then by age
     */
    static List<Timeline> group(List<Chain> chains) throws IOException {
        List<Timeline> parts = groupWithinMembers(chains);
        parts.sort(
                Comparator.comparingLong(part -> part.origin.map(Origin::millis).orElse(part.firstMillis())));
        List<Timeline> timelines = new ArrayList<>();
        for (Timeline part : parts) {
            Timeline same = part.findIn(timelines);
            if (same == null) {
                timelines.add(part);
            } else {
                same.add(part);
            }
        }
        return timelines;
    }

    private static List<Timeline> groupWithinMembers(List<Chain> chains) throws IOException {
        List<Timeline> parts = new ArrayList<>();
        for (Chain chain : chains) {
            if (chain.ranges().isEmpty()) {
                continue;
            }
            Timeline next = new Timeline(chain);
            Timeline previous = parts.isEmpty() ? null : parts.get(parts.size() - 1);
            if (previous != null
                    && previous.chains
                            .get(0)
                            .directory()
                            .parent()
                            .equals(chain.directory().parent())) {
                if (previous.match(next, 0) != Match.DIFFERENT) {
                    previous.add(next);
                    continue;
                }
                Position rollback = chain.ranges().get(0).start();
                next.origin = Optional.of(
                        new Origin(rollback.index(), rollback.term(), rollback.revision(), rollback.millis()));
            }
            parts.add(next);
        }
        return parts;
    }

    private void add(Timeline part) {
        chains.addAll(part.chains);
        origin = origin.or(() -> part.origin);
    }

    private @Nullable Timeline findIn(List<Timeline> earlier) throws IOException {
        Timeline possible = null;
        for (Timeline other : earlier) {
            Match match = match(other, MAX_CLOCK_SKEW_MILLIS);
            if (match == Match.SAME) {
                return other;
            }
            // A member that joined a restored cluster has no origin.
            if (match == Match.POSSIBLE && origin.map(other::beganWith).orElse(true)) {
                possible = other;
            }
        }
        return possible;
    }

    private boolean beganWith(Origin restore) {
        return origin.isPresent() && origin.get().revision() == restore.revision() && restore.millis() <= lastMillis();
    }

    private Match match(Timeline other, long skewMillis) throws IOException {
        if (clusterId() != other.clusterId()) {
            return Match.DIFFERENT;
        }
        long common = lastCommonIndex(other);
        Position ours = atIndex(common);
        Position theirs = other.atIndex(common);
        if (ours != null && theirs != null) {
            if (!ours.agreesWith(theirs) || (ours.index() == theirs.index() && ours.term() != theirs.term())) {
                return Match.DIFFERENT;
            }
            if (ours.entryId() != 0 && theirs.entryId() != 0) {
                return Match.SAME;
            }
        }
        return canPrecede(other.end(), skewMillis) || other.canPrecede(end(), skewMillis)
                ? Match.POSSIBLE
                : Match.DIFFERENT;
    }

    /**
     * Whether a later position can continue this timeline. A member that is in sync with its quorum cannot lack a
     * revision that was applied earlier.
     */
    private boolean canPrecede(Position later, long skewMillis) {
        Position end = end();
        return end.index() <= later.index()
                && end.term() <= later.term()
                && (end.revision() == later.revision()
                        || (end.revision() < later.revision() && confirmedUntil() <= later.millis() + skewMillis));
    }

    private long lastCommonIndex(Timeline other) {
        long common = -1;
        List<LogRange> others = other.ranges();
        for (LogRange ours : ranges()) {
            for (LogRange theirs : others) {
                long index = Math.min(ours.end().index(), theirs.end().index());
                if (ours.contains(index) && theirs.contains(index)) {
                    common = Math.max(common, index);
                }
            }
        }
        return common;
    }

    /** Returns null if no intact increment has the index. */
    private @Nullable Position atIndex(long index) throws IOException {
        for (LogRange range : ranges()) {
            try {
                if (range.contains(index)) {
                    return range.atIndex(index);
                }
            } catch (IOException corrupt) {
                StoreUnavailableException.propagate(corrupt);
            }
        }
        return null;
    }

    /** Returns the timeline that this one was restored from; empty if none has that point, or if several differ there. */
    Optional<Timeline> parentAmong(List<Timeline> earlier) throws IOException {
        if (origin.isEmpty()) {
            return Optional.empty();
        }
        Origin fork = origin.get();
        Map<Long, Timeline> byEntryId = new HashMap<>();
        for (Timeline other : earlier) {
            Position at = other.atIndex(fork.index());
            if (at != null && at.term() == fork.term() && at.revision() <= fork.revision()) {
                // The revision can be inside the next entry.
                Position next = at.revision() == fork.revision() ? at : other.atIndex(fork.index() + 1);
                if (next != null && fork.revision() <= next.revision()) {
                    byEntryId.put(next.entryId(), other);
                }
            }
        }
        return byEntryId.size() == 1 ? byEntryId.values().stream().findAny() : Optional.empty();
    }

    /**
     * Whether this timeline began with a restore after the other one ended. A cluster that started empty replaces
     * nothing, and neither does a copy that ran alongside the original.
     */
    boolean replaces(Timeline other) {
        return origin.isPresent() && other.lastMillis() < firstMillis();
    }

    Optional<Origin> origin() {
        return origin;
    }

    long clusterId() {
        return chains.get(0).ranges().get(0).clusterId();
    }

    List<Span> spans() {
        return chains.stream().flatMap(chain -> chain.spans().stream()).toList();
    }

    /** The span that reaches furthest. */
    Optional<Span> latest() {
        return spans().stream().max(Comparator.comparingLong(span -> span.last().index()));
    }

    long writtenRevision() {
        return chains.stream().mapToLong(Chain::writtenRevision).max().orElseThrow();
    }

    long lastMillis() {
        return Math.max(firstMillis(), confirmedUntil() > 0 ? confirmedUntil() : end().millis());
    }

    private long firstMillis() {
        return ranges().stream()
                .mapToLong(range -> range.start().millis())
                .min()
                .orElseThrow();
    }

    private long confirmedUntil() {
        return chains.stream().mapToLong(Chain::confirmedUntil).max().orElseThrow();
    }

    private Position end() {
        return ranges().stream()
                .map(LogRange::end)
                .max(Comparator.comparingLong(Position::index))
                .orElseThrow();
    }

    private List<LogRange> ranges() {
        return chains.stream().flatMap(chain -> chain.ranges().stream()).toList();
    }

    List<Gap> gaps() {
        List<Gap> gaps = new ArrayList<>();
        long covered = 0;
        for (Span span : spans().stream()
                .sorted(Comparator.comparingLong(each -> each.first().revision()))
                .toList()) {
            if (covered > 0 && span.first().revision() > covered + 1) {
                gaps.add(new Gap(covered, span.first().revision()));
            }
            covered = Math.max(covered, span.last().revision());
        }
        return gaps;
    }

    /** The first gap inside one member's backup. Other gaps follow from a replaced member. */
    Optional<Gap> firstLoss() {
        return gaps().stream()
                .filter(gap -> !Collections.disjoint(
                        membersWith(span -> span.last().revision() <= gap.before()),
                        membersWith(span -> span.first().revision() >= gap.after())))
                .findFirst();
    }

    private Set<Location> membersWith(Predicate<Span> test) {
        return spans().stream()
                .filter(test)
                .map(span -> span.directory().parent())
                .collect(Collectors.toSet());
    }
}
