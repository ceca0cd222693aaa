package io.metastore.storage.mvcc.internal.index;

import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.internal.record.History;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * The newest record of every live key in one interval of the key space, and the interval's tombstones above
 * {@link #floor}. Live and deleted keys are kept apart, so a read of the current revision never visits a deleted key.
 * Immutable, except for the usage statistics.
 */
public final class IndexPage {
    /** A KeyValue up to this length stays in the index. Of a longer one the index keeps only the metadata. */
    public static final int MAX_INLINE_BYTES = 512;

    public static final Comparator<KeyVersion> BY_KEY = (a, b) -> a.key().compareTo(b.key());

    private static final KeyVersion[] EMPTY = {};
    private static final int PAGE_BYTES = 256;
    private static final int VERSION_BYTES = 192;

    public final KeyRange range;
    /** Both in key order. */
    final KeyVersion[] live;

    public final KeyVersion[] deleted;
    /** The oldest revision that the page can serve: tombstones at or below it may be missing. */
    public final long floor;
    /** No record of the page is newer. */
    public final long lastChange;
    /** No tombstone of the page is newer. */
    final long lastDeletion;
    /** Estimated heap size of the records. */
    private final long recordBytes;

    // Usage statistics, guarded by the lock of the KeyIndex.
    public boolean referenced;
    long writesSinceRead;
    /** Tombstones that loading the page again would have to skip. */
    public long omitted;

    private IndexPage(
            KeyRange range,
            KeyVersion[] live,
            KeyVersion[] deleted,
            long floor,
            long lastChange,
            long lastDeletion,
            long recordBytes) {
        this.range = range;
        this.live = live;
        this.deleted = deleted;
        this.floor = floor;
        this.lastChange = lastChange;
        this.lastDeletion = lastDeletion;
        this.recordBytes = recordBytes;
    }

    public static IndexPage of(KeyRange range, List<KeyVersion> live, List<KeyVersion> deleted, long floor) {
        long lastChange = 0;
        long lastDeletion = 0;
        long bytes = 0;
        for (KeyVersion version : live) {
            lastChange = Math.max(lastChange, version.modRevision());
            bytes += bytesOf(version);
        }
        for (KeyVersion version : deleted) {
            lastDeletion = Math.max(lastDeletion, version.modRevision());
            bytes += bytesOf(version);
        }
        return new IndexPage(
                range,
                live.toArray(EMPTY),
                deleted.toArray(EMPTY),
                floor,
                Math.max(lastChange, lastDeletion),
                lastDeletion,
                bytes);
    }

    /** The form in which the index keeps a record. */
    static KeyVersion indexed(KeyVersion version, History history) {
        return version.isTombstone() || version.keyValueLength() > MAX_INLINE_BYTES ? version.slim(history) : version;
    }

    public long bytes() {
        Key end = range.end();
        return PAGE_BYTES + recordBytes + range.start().length() + (end == null ? 0 : end.length());
    }

    boolean hasDeletionAfter(long revision) {
        return Math.max(floor, lastDeletion) > revision;
    }

    public int size() {
        return live.length + deleted.length;
    }

    /** The live keys in {@code wanted} and the keys deleted after {@code revision}, in key order. */
    public List<KeyVersion> records(KeyRange wanted, long revision) {
        List<KeyVersion> current = within(live, wanted);
        if (lastDeletion <= revision) {
            return current;
        }
        List<KeyVersion> all = new ArrayList<>();
        int next = 0;
        for (KeyVersion tombstone : within(deleted, wanted)) {
            if (tombstone.modRevision() > revision) {
                while (next < current.size() && BY_KEY.compare(current.get(next), tombstone) < 0) {
                    all.add(current.get(next++));
                }
                all.add(tombstone);
            }
        }
        all.addAll(current.subList(next, current.size()));
        return all;
    }

    IndexPage withoutLargeValues(History history) {
        List<KeyVersion> slim = new ArrayList<>(live.length);
        for (KeyVersion version : live) {
            slim.add(indexed(version, history));
        }
        return of(range, slim, Arrays.asList(deleted), floor).inherit(this);
    }

    /** Applies changes, which are in key order with at most one per key. */
    IndexPage with(List<KeyVersion> changes) {
        Edit newLive = new Edit(live, changes.size());
        Edit newDeleted = new Edit(deleted, changes.size());
        long changed = lastChange;
        long deletion = lastDeletion;
        long bytes = recordBytes;
        for (KeyVersion change : changes) {
            bytes += bytesOf(change) - newLive.remove(change) - newDeleted.remove(change);
            changed = Math.max(changed, change.modRevision());
            if (change.isTombstone()) {
                deletion = Math.max(deletion, change.modRevision());
                newDeleted.add(change);
            } else {
                newLive.add(change);
            }
        }
        return new IndexPage(range, newLive.finish(), newDeleted.finish(), floor, changed, deletion, bytes)
                .inherit(this);
    }

    /** Keeps at most {@code count} tombstones, the newest, and raises the floor. The page must have more than that. */
    IndexPage withNewestTombstones(int count) {
        long[] revisions = Arrays.stream(deleted)
                .mapToLong(KeyVersion::modRevision)
                .sorted()
                .toArray();
        long cutoff = revisions[revisions.length - count - 1];
        List<KeyVersion> kept = Arrays.stream(deleted)
                .filter(version -> version.modRevision() > cutoff)
                .toList();
        IndexPage page =
                of(range, Arrays.asList(live), kept, Math.max(floor, cutoff)).inherit(this);
        page.omitted += deleted.length - kept.size();
        return page;
    }

    public IndexPage slice(KeyRange part) {
        IndexPage page =
                of(part, within(live, part), within(deleted, part), floor).inherit(this);
        page.omitted /= 2;
        return page;
    }

    /** Joins this page with the one that starts where it ends. */
    IndexPage followedBy(IndexPage next) {
        return new IndexPage(
                        new KeyRange(range.start(), next.range.end()),
                        concat(live, next.live),
                        concat(deleted, next.deleted),
                        Math.max(floor, next.floor),
                        Math.max(lastChange, next.lastChange),
                        Math.max(lastDeletion, next.lastDeletion),
                        recordBytes + next.recordBytes)
                .inherit(this)
                .inherit(next);
    }

    private IndexPage inherit(IndexPage source) {
        referenced |= source.referenced;
        writesSinceRead = Math.max(writesSinceRead, source.writesSinceRead);
        omitted += source.omitted;
        return this;
    }

    private List<KeyVersion> within(KeyVersion[] versions, KeyRange wanted) {
        Key end = wanted.end();
        int from = wanted.start().compareTo(range.start()) <= 0 ? 0 : lowerBound(versions, 0, wanted.start());
        int to = end == null || !range.endsAfter(end) ? versions.length : lowerBound(versions, from, end);
        return Arrays.asList(versions).subList(from, to);
    }

    private static int lowerBound(KeyVersion[] versions, int from, Key key) {
        int low = from;
        int high = versions.length;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (versions[middle].key().compareTo(key) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    private static KeyVersion[] concat(KeyVersion[] first, KeyVersion[] second) {
        KeyVersion[] both = Arrays.copyOf(first, first.length + second.length);
        System.arraycopy(second, 0, both, first.length, second.length);
        return both;
    }

    static int bytesOf(KeyVersion version) {
        return VERSION_BYTES + version.key().length() + (version.isFull() ? version.keyValueLength() : 0);
    }

    /** Copies a sorted array while keys are removed and added in ascending order. */
    private static final class Edit {
        private final KeyVersion[] source;
        private final KeyVersion[] target;
        private int read;
        private int written;

        Edit(KeyVersion[] source, int additions) {
            this.source = source;
            this.target = new KeyVersion[source.length + additions];
        }

        /** Advances to the key of {@code change}, drops its old record if there is one, and returns the bytes freed. */
        int remove(KeyVersion change) {
            copyUpTo(lowerBound(source, read, change.key()));
            return read < source.length && source[read].key().equals(change.key()) ? bytesOf(source[read++]) : 0;
        }

        void add(KeyVersion change) {
            target[written++] = change;
        }

        KeyVersion[] finish() {
            copyUpTo(source.length);
            return written == target.length ? target : Arrays.copyOf(target, written);
        }

        private void copyUpTo(int end) {
            System.arraycopy(source, read, target, written, end - read);
            written += end - read;
            read = end;
        }
    }
}
