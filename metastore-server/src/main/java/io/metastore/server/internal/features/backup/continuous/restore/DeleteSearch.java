package io.metastore.server.internal.features.backup.continuous.restore;

import io.metastore.server.internal.features.backup.Progress;
import io.metastore.server.internal.features.backup.ScratchEngine;
import io.metastore.server.internal.features.backup.continuous.Position;
import io.metastore.server.internal.features.backup.continuous.Span;
import io.metastore.storage.mvcc.Key;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Finds the revisions that deleted the most keys. It replays the backup, because a request does not show its effect. */
final class DeleteSearch {
    private static final Comparator<Deletion> LARGEST_FIRST = Comparator.comparingLong(Deletion::keys)
            .thenComparingLong(Deletion::revision)
            .thenComparing(Deletion::firstKey)
            .reversed();

    record Deletion(long revision, long keys, Key firstKey) {}

    private final byte[] prefix;
    private final long sinceMillis;
    private final int limit;
    private final TreeMap<Deletion, Long> found = new TreeMap<>(LARGEST_FIRST);

    private @Nullable Deletion current;
    private long currentMillis;
    private long omitted;

    DeleteSearch(String prefix, long sinceMillis, int limit) {
        this.prefix = prefix.getBytes(StandardCharsets.UTF_8);
        this.sinceMillis = sinceMillis;
        this.limit = limit;
    }

    /** The deletions, largest and then newest first, each with the time at which a member applied it. */
    Map<Deletion, Long> found() {
        return found;
    }

    /** The number of deleting revisions that the limit left out. */
    long omitted() {
        return omitted;
    }

    /** Replays each revision once, however many members have it. */
    void search(Ancestry ancestry, Path scratchParent, Progress progress) throws IOException {
        for (Ancestry.Part part : ancestry.parts()) {
            long searched = 0;
            for (Span span : part.timeline().spans().stream()
                    .sorted(Comparator.comparingLong(each -> each.first().index()))
                    .toList()) {
                long skipped = searched;
                Position from = span.log()
                        .lastWhile(each -> each.index() <= span.first().index()
                                || each.revision() <= skipped
                                || each.millis() < sinceMillis);
                long last = Math.min(part.lastRevision(), span.last().revision());
                if (Math.max(searched, from.revision()) < last) {
                    search(span, from, last, scratchParent, progress);
                    searched = last;
                }
            }
        }
    }

    private void search(Span span, Position from, long last, Path scratchParent, Progress progress) throws IOException {
        try (ScratchEngine scratch = ScratchEngine.in(scratchParent);
                Replay replay = new Replay(span, from, scratch, progress)) {
            replay.visitChanges(from.revision() + 1, last, (revision, deleted, change) -> {
                if (deleted) {
                    count(revision, Key.of(change.getKey()), replay.position().millis());
                }
            });
            endRevision();
        }
    }

    private void count(long revision, Key key, long millis) {
        if (!hasPrefix(key)) {
            return;
        }
        if (current != null && current.revision() == revision) {
            current = new Deletion(revision, current.keys() + 1, current.firstKey());
        } else {
            endRevision();
            current = new Deletion(revision, 1, key);
            currentMillis = millis;
        }
    }

    private void endRevision() {
        if (current != null) {
            found.put(current, currentMillis);
            current = null;
        }
        if (found.size() > limit) {
            found.pollLastEntry();
            omitted++;
        }
    }

    private boolean hasPrefix(Key key) {
        return key.length() >= prefix.length && Arrays.equals(key.bytes(), 0, prefix.length, prefix, 0, prefix.length);
    }
}
