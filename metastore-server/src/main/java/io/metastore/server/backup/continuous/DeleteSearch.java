package io.metastore.server.backup.continuous;

import io.metastore.server.backup.Progress;
import io.metastore.server.backup.ScratchEngine;
import io.metastore.storage.mvcc.Change;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.watch.ChangeListener;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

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

    DeleteSearch(String prefix, long sinceMillis, int limit) {
        this.prefix = prefix.getBytes(StandardCharsets.UTF_8);
        this.sinceMillis = sinceMillis;
        this.limit = limit;
    }

    /** The deletions, largest and then newest first, each with the earliest time at which a member applied it. */
    Map<Deletion, Long> found() {
        return found;
    }

    void search(Span span, Path scratchParent, Progress progress) throws IOException {
        if (span.last().millis() < sinceMillis) {
            return;
        }
        Position from = span.lastWhile(each -> each.index() <= span.first().index() || each.millis() < sinceMillis);
        try (ScratchEngine scratch = ScratchEngine.in(scratchParent);
                Replay replay = new Replay(span, span.baseOf(from), scratch.engine(), progress)) {
            replay.state().addListener(new ChangeListener() {
                @Override
                public void published(long revision, List<Change> changes) {
                    if (replay.position().index() > from.index()) {
                        count(changes, replay.position().millis());
                    }
                }

                @Override
                public void compacted(long compactRevision) {}

                @Override
                public void reset() {}
            });
            replay.runTo(new Target.Point(span, span.last(), span.last().revision(), false));
        }
    }

    private void count(List<Change> changes, long millis) {
        changes.stream()
                .filter(change -> change.tombstone() && hasPrefix(change.key()))
                .collect(Collectors.groupingBy(change -> change.revision().main()))
                .forEach((revision, deleted) -> {
                    found.merge(
                            new Deletion(
                                    revision, deleted.size(), deleted.get(0).key()),
                            millis,
                            Math::min);
                    if (found.size() > limit) {
                        found.pollLastEntry();
                    }
                });
    }

    private boolean hasPrefix(Key key) {
        return key.length() >= prefix.length && Arrays.equals(key.bytes(), 0, prefix.length, prefix, 0, prefix.length);
    }
}
