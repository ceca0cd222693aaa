package io.metastore.server.internal.features.backup.continuous.restore;

import io.metastore.server.internal.features.backup.Sizes;
import io.metastore.server.internal.features.backup.continuous.InSync;
import io.metastore.server.internal.features.backup.continuous.Span;
import io.metastore.server.internal.features.backup.continuous.Timeline;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Instant;
import java.util.List;
import java.util.Locale;

/** The output of {@code backup list} and {@code backup verify}. */
record CatalogReport(Catalog catalog, PrintStream out) {
    private static final String ROW = "%-14s %-14s %-25s %-25s %-10s %-8s %s%n";

    void printSpans() throws IOException {
        out.printf(
                Locale.ROOT, ROW, "FROM REVISION", "TO REVISION", "FROM TIME", "TO TIME", "SNAPSHOTS", "SIZE", "CHAIN");
        for (Timeline timeline : catalog.timelines()) {
            if (catalog.timelines().size() > 1) {
                out.println(heading(timeline) + " ID " + timeline.id());
            }
            for (Span span : timeline.spans()) {
                InSync times = span.times();
                boolean hasTimes = times.from() <= times.until();
                out.printf(
                        Locale.ROOT,
                        ROW,
                        span.first().revision(),
                        span.last().revision(),
                        hasTimes ? Instant.ofEpochMilli(times.from()) : "-",
                        hasTimes ? Instant.ofEpochMilli(times.until()) : "-",
                        span.snapshots().size(),
                        Sizes.human(span.bytes()),
                        span.directory());
            }
        }
    }

    private String heading(Timeline timeline) {
        List<Timeline> current = catalog.current();
        String status = current.size() == 1 ? "current" : "possibly current";
        String otherwise = catalog.isEmptySuccessor(timeline) ? "empty" : "abandoned";
        String parent = catalog.parentOf(timeline)
                .map(each -> " of timeline " + catalog.numberOf(each))
                .orElse("");
        return "Timeline " + catalog.numberOf(timeline) + " (" + (current.contains(timeline) ? status : otherwise)
                + ")"
                + timeline.origin()
                        .map(origin -> ", from revision " + origin.revision() + parent)
                        .orElse("") + ":";
    }

    /** Throws unless the backup is complete. */
    void printVerdict(Ancestry ancestry) throws IOException {
        Timeline timeline = ancestry.tip();
        long last = timeline.latest()
                .orElseThrow(() -> new IOException("no revision is restorable in the current timeline"))
                .last()
                .revision();
        if (!ancestry.problems().isEmpty()) {
            throw new IOException("files are corrupt or missing; the last restorable revision is " + last);
        }
        Timeline.Gap gap = timeline.firstLoss().orElse(null);
        if (gap != null) {
            throw new IOException(gap.describe() + "; the last restorable revision before them is " + gap.before());
        }
        if (timeline.writtenRevision() > last) {
            throw new IOException("revision " + timeline.writtenRevision()
                    + " has no snapshot to start from; the last restorable revision is " + last);
        }
        out.println("All files are intact; the last restorable revision is " + last);
    }
}
