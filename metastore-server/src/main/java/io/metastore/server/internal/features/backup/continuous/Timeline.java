package io.metastore.server.internal.features.backup.continuous;

import io.metastore.server.internal.features.backup.Origin;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.backup.store.StoreUnavailableException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The backup {@link Chain}s of all members that applied one Raft log. A restore or a rolled-back data directory starts
 * a new timeline. Cluster IDs and indexes repeat after either, so chains are matched by the random IDs of their
 * entries and by their recorded {@link Lineage}. Chains without such evidence stay in separate timelines.
 *
 * <p>Two chains that overlap are in one timeline if they have the same entry at their last common index. Otherwise they
 * need the same lineage or a {@code 00-peer-} marker, and index, term, revision and time must all advance from one to
 * the other.
 *
 * <p>A restore records the lineage of its snapshot as {@code parent}. The timeline with that lineage is then the parent
 * of the new one, unless several timelines share the lineage because a data directory was cloned.
 */
public final class Timeline {
    private static final long MAX_CLOCK_SKEW_MILLIS = 60_000;

    private final List<Chain> chains = new ArrayList<>();
    private Optional<Origin> origin;
    private boolean forksAtOrigin = true;

    /** The revisions between two restorable ones. */
    public record Gap(long before, long after) {
        public String describe() {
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
     * @param links the names of the members' {@linkplain Lineage#linkTo link} files
     */
    public static List<Timeline> group(List<Chain> chains, Set<String> links) throws IOException {
        List<Timeline> parts = groupWithinMembers(chains);
        parts.sort(Comparator.comparingLong(Timeline::beganMillis));
        // A later part can connect two earlier ones.
        for (int before = 0; before != parts.size(); parts = merge(parts, links)) {
            before = parts.size();
        }
        return parts;
    }

    private static List<Timeline> merge(List<Timeline> parts, Set<String> links) throws IOException {
        List<Timeline> timelines = new ArrayList<>();
        for (Timeline part : parts) {
            Timeline same = part.findIn(timelines, links);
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
        Map<Location, List<Chain>> members = chains.stream()
                .filter(chain -> !chain.ranges().isEmpty())
                .collect(Collectors.groupingBy(
                        chain -> chain.directory().parent(), LinkedHashMap::new, Collectors.toList()));
        for (List<Chain> ofMember : members.values()) {
            List<Timeline> own = new ArrayList<>();
            for (Chain chain : ofMember) {
                // Otherwise the chain was only partly created or deleted.
                if (chain.hasSnapshot() || chain.lineage().recorded() || chain.equals(ofMember.getLast())) {
                    addToMember(chain, own);
                }
            }
            parts.addAll(own);
        }
        return parts;
    }

    private static void addToMember(Chain chain, List<Timeline> parts) throws IOException {
        Timeline next = new Timeline(chain);
        for (Timeline part : parts.reversed()) {
            boolean inherited = part.hasLineage(chain.lineage().id());
            Match match = part.match(next, inherited ? MAX_CLOCK_SKEW_MILLIS : 0);
            // Earlier releases recorded only that both chains come from one data directory.
            boolean follows = inherited || (!chain.lineage().recorded() && part.equals(parts.getLast()));
            if (match == Match.SAME || (follows && match == Match.POSSIBLE)) {
                part.add(next);
                return;
            }
        }
        if (!parts.isEmpty()) {
            next.rolledBackFrom(parts.getLast());
        }
        parts.add(next);
    }

    private void rolledBackFrom(Timeline previous) throws IOException {
        Position start = ranges().getFirst().start();
        long parent = previous.chains.getLast().lineage().id();
        origin = Optional.of(new Origin(start.index(), start.term(), start.revision(), start.millis(), parent));
        Position shared = previous.atIndex(start.index());
        forksAtOrigin = shared != null && shared.term() == start.term() && shared.agreesWith(start);
    }

    private void add(Timeline part) {
        chains.addAll(part.chains);
        if (origin.isEmpty()) {
            origin = part.origin;
            forksAtOrigin = part.forksAtOrigin;
        }
    }

    private @Nullable Timeline findIn(List<Timeline> earlier, Set<String> links) throws IOException {
        Timeline possible = null;
        for (Timeline other : earlier) {
            Match match = match(other, MAX_CLOCK_SKEW_MILLIS);
            if (match == Match.SAME) {
                return other;
            }
            if (match == Match.POSSIBLE && (isLinkedTo(other, links) || isStartOf(other) || other.isStartOf(this))) {
                possible = other;
            }
        }
        return possible;
    }

    private boolean isLinkedTo(Timeline other, Set<String> links) {
        return chains.stream()
                .map(Chain::lineage)
                .anyMatch(ours -> other.hasLineage(ours.id())
                        || other.chains.stream().anyMatch(theirs -> links.contains(ours.linkTo(theirs.lineage()))));
    }

    /** Whether this member has backed up only the empty or restored state with which the other timeline began. */
    private boolean isStartOf(Timeline other) {
        Function<Origin, List<Long>> source =
                each -> List.of(each.parent(), each.index(), each.term(), each.revision());
        return end().entryId() == 0
                && (end().index() == 0 || (origin.isPresent() && end().term() == 1))
                && origin.map(source).equals(other.origin.map(source));
    }

    public boolean hasLineage(long id) {
        return chains.stream().anyMatch(chain -> chain.lineage().id() == id);
    }

    public boolean sharesEntryWith(Chain chain) throws IOException {
        return !chain.ranges().isEmpty() && match(new Timeline(chain), 0) == Match.SAME;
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

    /** Returns the timeline that the restore or rollback names as its source, unless clones share that name. */
    public Optional<Timeline> parentAmong(List<Timeline> earlier) {
        List<Timeline> named = earlier.stream()
                .filter(other ->
                        origin.isPresent() && other.hasLineage(origin.get().parent()))
                .toList();
        return named.size() == 1 ? Optional.of(named.getFirst()) : Optional.empty();
    }

    /** The last revision that this timeline is known to share with its parent, or 0. */
    public long sharedRevision() {
        return forksAtOrigin ? origin.map(Origin::revision).orElse(0L) : 0;
    }

    /** False for a copy that ran alongside the other timeline, even if retention has deleted that period. */
    public boolean beganAfter(Timeline other) {
        return other.lastMillis() < beganMillis();
    }

    /** Names this timeline even if others are added or removed. Any of its lineages does. */
    public String id() {
        return HexFormat.of().toHexDigits(chains.getLast().lineage().id());
    }

    private long beganMillis() {
        return chains.stream()
                .mapToLong(chain -> chain.lineage().beganMillis())
                .filter(millis -> millis > 0)
                .reduce(firstMillis(), Math::min);
    }

    public List<Chain> chains() {
        return chains;
    }

    public Optional<Origin> origin() {
        return origin;
    }

    public long clusterId() {
        return chains.getFirst().ranges().getFirst().clusterId();
    }

    public List<Span> spans() {
        return chains.stream().flatMap(chain -> chain.spans().stream()).toList();
    }

    /** The span that reaches furthest. */
    public Optional<Span> latest() {
        return spans().stream().max(Comparator.comparingLong(span -> span.last().index()));
    }

    public long writtenRevision() {
        return chains.stream().mapToLong(Chain::writtenRevision).max().orElseThrow();
    }

    public long lastMillis() {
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

    public List<Gap> gaps() {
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
    public Optional<Gap> firstLoss() {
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
