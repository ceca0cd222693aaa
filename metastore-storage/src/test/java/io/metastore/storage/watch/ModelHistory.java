package io.metastore.storage.watch;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.KeyValue;
import io.metastore.storage.mvcc.Change;
import io.metastore.storage.mvcc.CompactedException;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.ResponseBody;
import io.metastore.storage.mvcc.Revision;
import io.metastore.storage.mvcc.RevisionGaps;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;

/** A naive history that keeps all changes in memory. */
final class ModelHistory implements WatchHistory {
    private final List<Change> changes = new ArrayList<>();
    private final Map<Key, NavigableMap<Long, Change>> versions = new HashMap<>();
    private final NavigableMap<Long, List<Change>> revisions = new TreeMap<>();
    private final Map<Key, KeyValue> live = new HashMap<>();
    private long written = 1;
    private long current = 1;
    private long compacted = -1;
    private RevisionGaps gaps = RevisionGaps.NONE;
    private int readings;
    private int previousValues;

    /** Writes one transaction, such as {@code "put a 1, del b"}, without publishing its revision. */
    List<Change> write(String operations) {
        List<Change> newChanges = new ArrayList<>();
        for (String operation : operations.split(", ", -1)) {
            String[] words = operation.split(" ", -1);
            Key key = Key.of(ByteString.copyFromUtf8(words[1]));
            Revision revision = new Revision(written + 1, newChanges.size());
            if (words[0].equals("put")) {
                newChanges.add(put(key, words[2], revision));
            } else if (live.remove(key) != null) {
                KeyValue tombstone = KeyValue.newBuilder()
                        .setKey(ByteString.copyFrom(key.bytes()))
                        .build();
                newChanges.add(new Change(revision, true, key, tombstone.toByteArray(), Revision.NONE));
            }
        }
        if (!newChanges.isEmpty()) {
            written++;
            changes.addAll(newChanges);
            revisions.put(written, List.copyOf(newChanges));
            newChanges.forEach(change -> versions.computeIfAbsent(change.key(), key -> new TreeMap<>())
                    .put(written, change));
        }
        return newChanges;
    }

    private Change put(Key key, String value, Revision revision) {
        KeyValue before = live.get(key);
        KeyValue now = KeyValue.newBuilder()
                .setKey(ByteString.copyFrom(key.bytes()))
                .setCreateRevision(before == null ? revision.main() : before.getCreateRevision())
                .setModRevision(revision.main())
                .setVersion(before == null ? 1 : before.getVersion() + 1)
                .setValue(ByteString.copyFromUtf8(value))
                .build();
        live.put(key, now);
        return new Change(revision, false, key, now.toByteArray(), Revision.NONE);
    }

    /** Skips from the last written revision to another, as after a restore. */
    void skipTo(long revision) {
        gaps = RevisionGaps.of(written, revision);
        written = revision;
    }

    @Override
    public RevisionGaps gaps() {
        return gaps;
    }

    long written() {
        return written;
    }

    void publish(long revision) {
        current = revision;
    }

    void compact(long revision) {
        compacted = revision;
    }

    /** How often history was read. */
    int readings() {
        return readings;
    }

    /** The number of previous values read. */
    int previousValues() {
        return previousValues;
    }

    List<Change> all() {
        return changes;
    }

    @Override
    public long currentRevision() {
        return current;
    }

    @Override
    public long compactedRevision() {
        return compacted;
    }

    @Override
    public long changesIn(KeyRange range, long fromRevision, int sharers, Consumer<Change> visitor) {
        return fromRevision;
    }

    /** Reads revisions whole, whatever their size. */
    @Override
    public Revision changesBetween(
            Revision from, Revision to, int maxRevisions, long maxBytes, ObjIntConsumer<Change> visitor)
            throws CompactedException {
        readings++;
        if (from.main() < compacted) {
            throw new CompactedException(compacted);
        }
        long end = Math.min(to.main(), from.main() + maxRevisions);
        if (from.main() < end) {
            revisions
                    .subMap(from.main(), end)
                    .values()
                    .forEach(all -> all.forEach(change -> visitor.accept(change, 0)));
        }
        return new Revision(end, 0);
    }

    @Override
    public long maxResponseBytes() {
        return ResponseBody.MAX_BYTES;
    }

    @Override
    public byte[] keyValueBefore(Change change) {
        previousValues++;
        long before = change.revision().main() - 1;
        if (before < compacted) {
            return null;
        }
        return valueAt(change.key(), before);
    }

    /** The marshaled KeyValue at a revision, however old. */
    byte[] valueAt(Key key, long revision) {
        Map.Entry<Long, Change> newest =
                versions.containsKey(key) ? versions.get(key).floorEntry(revision) : null;
        return newest == null || newest.getValue().tombstone()
                ? null
                : newest.getValue().keyValue();
    }
}
