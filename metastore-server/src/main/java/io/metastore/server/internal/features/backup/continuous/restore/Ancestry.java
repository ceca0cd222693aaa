package io.metastore.server.internal.features.backup.continuous.restore;

import io.metastore.server.internal.features.backup.continuous.Span;
import io.metastore.server.internal.features.backup.continuous.Timeline;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * The part of a backup that a command may use: the current or named {@link Timeline}, and those that it was restored
 * from, each up to the restored point.
 *
 * <pre>{@code
 * timeline 1   1 ------ 60 ------ 100    abandoned after 60
 * timeline 2             +-- 61 -- 80    restored from revision 60; current
 * }</pre>
 *
 * <p>Revision 50 comes from timeline 1, and revision 70 from timeline 2. Revision 90 needs {@code --timeline=1}.
 */
public final class Ancestry {
    /** Stands for a timeline if the operator names none. */
    public static final String CURRENT = "";

    /** The operator must name a timeline. */
    static final class AmbiguousException extends IOException {
        private static final long serialVersionUID = 1;

        AmbiguousException(String message) {
            super(message);
        }
    }

    /** A timeline up to a revision. */
    record Part(Timeline timeline, long lastRevision) {}

    private final Catalog catalog;
    private final boolean named;
    private final Timeline tip;
    /** The selected timeline, followed by its ancestors. */
    private final List<Part> parts = new ArrayList<>();

    /** @param timeline a number or an {@linkplain Timeline#id ID} */
    public Ancestry(Catalog catalog, String timeline) throws IOException {
        this.catalog = catalog;
        named = !timeline.equals(CURRENT);
        List<Timeline> candidates = named ? List.of(find(catalog, timeline)) : catalog.current();
        if (candidates.isEmpty()) {
            throw new IOException("no revision is restorable; no chain has an intact increment");
        }
        if (candidates.size() > 1 || (!named && !catalog.unidentified().isEmpty())) {
            throw ambiguous(catalog, candidates);
        }
        tip = candidates.getFirst();
        long lastRevision = Long.MAX_VALUE;
        for (Timeline each = tip; each != null; each = catalog.parentOf(each).orElse(null)) {
            parts.add(new Part(each, lastRevision));
            lastRevision = Math.min(lastRevision, each.sharedRevision());
        }
    }

    static boolean isId(String name) {
        return name.matches("\\p{XDigit}{16}");
    }

    private static Timeline find(Catalog catalog, String name) throws AmbiguousException {
        List<Timeline> matches = catalog.timelines().stream()
                .filter(timeline -> isId(name)
                        ? timeline.hasLineage(HexFormat.fromHexDigitsToLong(name))
                        : catalog.numberOf(timeline) == Integer.parseInt(name))
                .toList();
        if (matches.size() > 1) {
            throw ambiguous(catalog, matches); // clones of one machine share an ID
        }
        if (!matches.isEmpty()) {
            return matches.getFirst();
        }
        throw new AmbiguousException("there is no timeline " + name + "; the backup has "
                + catalog.timelines().size());
    }

    Timeline tip() {
        return tip;
    }

    /** The corrupt and missing files; for a named timeline, not those of other clusters. */
    List<String> problems() {
        return named ? catalog.problemsOf(parts.stream().map(Part::timeline).toList()) : catalog.problems();
    }

    Catalog catalog() {
        return catalog;
    }

    List<Part> parts() {
        return parts;
    }

    /** Returns the last revision that this ancestry shares with the span, a gapless run of backed-up entries. */
    long lastRevisionOf(Span span) {
        return parts.stream()
                .filter(part -> part.timeline().spans().contains(span))
                .mapToLong(part -> Math.min(part.lastRevision(), span.last().revision()))
                .max()
                .orElseThrow();
    }

    /** Returns the cluster IDs of the span's writer and of the selected timeline. */
    Set<Long> clusterIdsWith(Span span) {
        long writer = span.log().clusterId();
        return Set.copyOf(List.of(writer, tip.clusterId()));
    }

    /** Fails rather than return an earlier state than the last one that was backed up. */
    public Target.Point latest() throws IOException {
        Span span = tip.latest()
                .orElseThrow(() ->
                        new IOException("the latest state is not restorable; its timeline has no intact snapshot"));
        long revision = span.last().revision();

        if (revision < tip.writtenRevision()
                || tip.chains().stream()
                        .anyMatch(
                                chain -> chain.damagedUpToIndex() > span.last().index())
                || (!named && catalog.hasLostChainAfter(tip.lastMillis()))) {
            throw new IOException("the latest state is not restorable; pass --to-revision=" + revision
                    + " to accept the loss of later writes");
        }
        return new Target.Point(span, span.last(), revision, false);
    }

    /**
     * Chooses the span that gets closest to the target.
     *
     * @throws IOException if no span has the target
     */
    Target.Point locate(Target target) throws IOException {
        List<Target.Point> points = new ArrayList<>();
        for (Part part : parts) {
            if (points.isEmpty()) {
                points.addAll(pointsIn(part, target));
            }
        }
        if (points.isEmpty()) {
            throw new IOException(
                    target.describe() + " is not restorable; " + nearest(target) + otherTimelineHint(target));
        }
        points.sort(Comparator.comparingLong(
                        (Target.Point point) -> point.position().index())
                .thenComparingLong(point -> point.span().last().index()));
        return points.getLast();
    }

    private static List<Target.Point> pointsIn(Part part, Target target) throws IOException {
        List<Target.Point> points = new ArrayList<>();
        for (Span span : part.timeline().spans()) {
            target.locate(span)
                    .filter(point -> point.revision() <= part.lastRevision())
                    .ifPresent(points::add);
        }
        return points;
    }

    private static AmbiguousException ambiguous(Catalog catalog, List<Timeline> candidates) {
        StringBuilder message = new StringBuilder(
                "the backups may be of different clusters; pass one of these options or directories:");
        for (Timeline timeline : candidates) {
            message.append(String.format(
                    Locale.ROOT,
                    "%n  --timeline=%d  %s  (ID %s, cluster %x, %s, until %s)",
                    catalog.numberOf(timeline),
                    timeline.latest()
                            .map(Span::directory)
                            .orElse(timeline.chains().getFirst().directory()),
                    timeline.id(),
                    timeline.clusterId(),
                    timeline.latest()
                            .map(span -> "up to revision " + span.last().revision())
                            .orElse("no snapshot"),
                    Instant.ofEpochMilli(timeline.lastMillis())));
        }
        catalog.unidentified()
                .forEach(member ->
                        message.append("\n  " + member + "  (files are lost; the latest state is not restorable)"));
        return new AmbiguousException(message.toString());
    }

    private String otherTimelineHint(Target target) throws IOException {
        for (Timeline timeline : catalog.timelines().reversed()) {
            if (!pointsIn(new Part(timeline, Long.MAX_VALUE), target).isEmpty()) {
                return (named ? ". Another" : ". An abandoned") + " timeline has it: pass --timeline="
                        + catalog.numberOf(timeline);
            }
        }
        return "";
    }

    private String nearest(Target target) throws IOException {
        long before = 0;
        long after = Long.MAX_VALUE;
        for (Part part : parts) {
            for (Span span : part.timeline().spans()) {
                if (span.first().revision() > part.lastRevision()) {
                    continue;
                }
                if (target.includes(span.first())) {
                    long reached = span.log().lastWhile(target::includes).revision();
                    before = Math.max(before, Math.min(reached, part.lastRevision()));
                } else {
                    after = Math.min(after, span.first().revision());
                }
            }
        }
        if (before > 0) {
            return "the last restorable revision before it is " + before;
        }
        return after == Long.MAX_VALUE
                ? "no chain has an intact snapshot"
                : "the first restorable revision is " + after;
    }
}
