package io.metastore.server.backup.continuous;

import com.google.common.collect.Lists;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/**
 * The part of a backup that a command may use: the current or named {@link Timeline}, and those that it was restored
 * from, each up to the restored point.
 */
final class History {
    /** Stands for a timeline number if the operator names none. */
    static final int CURRENT = 0;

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
    private final List<Timeline> tips;
    /** The selected timelines, followed by their ancestors. */
    private final List<Part> parts = new ArrayList<>();

    History(Catalog catalog, int timeline) throws IOException {
        if (timeline > catalog.timelines().size()) {
            throw new AmbiguousException("there is no timeline " + timeline + "; the backup has "
                    + catalog.timelines().size());
        }
        this.catalog = catalog;
        named = timeline != CURRENT;
        tips = named ? List.of(catalog.timelines().get(timeline - 1)) : catalog.current();
        tips.forEach(tip -> parts.add(new Part(tip, Long.MAX_VALUE)));
        for (int i = 0; i < parts.size(); i++) {
            Part child = parts.get(i);
            Timeline parent = catalog.parentOf(child.timeline()).orElse(null);
            if (parent != null && !tips.contains(parent)) {
                long fork = child.timeline().origin().orElseThrow().revision();
                parts.add(new Part(parent, Math.min(child.lastRevision(), fork)));
            }
        }
    }

    Catalog catalog() {
        return catalog;
    }

    List<Part> parts() {
        return parts;
    }

    /** Returns the last revision that this history shares with the span, a gapless run of backed-up entries. */
    long lastRevisionOf(Span span) {
        return parts.stream()
                .filter(part -> part.timeline().spans().contains(span))
                .mapToLong(part -> Math.min(part.lastRevision(), span.last().revision()))
                .max()
                .orElseThrow();
    }

    /** Returns the cluster IDs of the span's writer and, if only one timeline is selected, of that timeline. */
    Set<Long> clusterIdsWith(Span span) {
        long writer = span.log().clusterId();
        return Set.copyOf(List.of(writer, tips.size() == 1 ? tips.get(0).clusterId() : writer));
    }

    /** Fails rather than return an earlier state than the last one that was backed up. */
    Target.Point latest() throws IOException {
        if (tips.size() > 1) {
            throw ambiguous(
                    "the latest state",
                    tips.stream().flatMap(tip -> tip.latest().stream()).toList());
        }
        Span span = tips.stream()
                .flatMap(tip -> tip.latest().stream())
                .findAny()
                .orElseThrow(() ->
                        new IOException("the latest state is not restorable; its timeline has no intact snapshot"));
        long revision = span.last().revision();
        Timeline tip = tips.get(0);
        if (revision < tip.writtenRevision() || (!named && catalog.hasLostChainAfter(tip.lastMillis()))) {
            throw new IOException("the latest state is not restorable; pass --to-revision=" + revision
                    + " to accept the loss of later writes");
        }
        return new Target.Point(span, span.last(), revision, false);
    }

    /**
     * Chooses the span that gets closest to the target.
     *
     * @throws IOException if no span has the target, or if those that do may hold different histories
     */
    Target.Point locate(Target target) throws IOException {
        List<Target.Point> points = new ArrayList<>();
        for (Part part : parts) {
            if (points.isEmpty() || tips.size() > 1) {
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
        for (int i = 0; i < points.size() - 1; i++) {
            if (!leadsToAny(points.get(i), points.subList(i + 1, points.size()))) {
                throw ambiguous(
                        target.describe(),
                        points.stream().map(Target.Point::span).toList());
            }
        }
        return points.get(points.size() - 1);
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

    private static boolean leadsToAny(Target.Point point, List<Target.Point> later) throws IOException {
        LogRange log = point.span().log();
        Position last = point.position();
        if (last.revision() < point.revision()) {
            last = log.after(last.index()); // the revision is inside this entry
        }
        for (Target.Point other : later) {
            if (other.span().log().clusterId() == log.clusterId()
                    && other.span().passesThrough(last)) {
                return true;
            }
        }
        return false;
    }

    private AmbiguousException ambiguous(String target, List<Span> spans) {
        StringBuilder message = new StringBuilder(
                target + " is in backups that may be of different clusters; pass one of these options or directories:");
        for (Timeline timeline : catalog.timelines()) {
            timeline.spans().stream()
                    .filter(spans::contains)
                    .forEach(span ->
                            message.append("\n  --timeline=" + catalog.numberOf(timeline) + "  " + span.directory()
                                    + "  (up to revision " + span.last().revision() + ")"));
        }
        return new AmbiguousException(message.toString());
    }

    private String otherTimelineHint(Target target) throws IOException {
        for (Timeline timeline : Lists.reverse(catalog.timelines())) {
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
