package io.metastore.storage.mvcc.internal.txn;

import io.metastore.storage.mvcc.Change;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** A few key ranges that cover the changes of a large batch: one per revision, as far as they fit. Not thread-safe. */
public final class ChangedRanges {
    private static final int MAX_BYTES = 32 << 10;
    private static final int RANGE_BYTES = 100;

    private final List<KeyRange> ranges = new ArrayList<>();
    private long revision;
    private long bytes;

    public void addAll(List<Change> changes) {
        for (Change change : changes) {
            add(change.key(), change.revision().main());
        }
    }

    void add(Key key, long main) {
        KeyRange last = ranges.isEmpty() ? null : ranges.getLast();
        if (last == null || (main != revision && bytes < MAX_BYTES)) {
            revision = main;
            bytes += last == null
                    ? 0
                    : RANGE_BYTES
                            + last.start().length()
                            + Objects.requireNonNull(last.end()).length();
            ranges.add(KeyRange.ofKey(key));
        } else if (!last.contains(key)) {
            ranges.set(
                    ranges.size() - 1,
                    last.endsAfter(key) ? new KeyRange(key, last.end()) : new KeyRange(last.start(), key.successor()));
        }
    }

    public List<KeyRange> toList() {
        return List.copyOf(ranges);
    }

    public void clear() {
        ranges.clear();
        bytes = 0;
    }
}
