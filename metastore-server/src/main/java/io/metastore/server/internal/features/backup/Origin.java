package io.metastore.server.internal.features.backup;

import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.backup.store.Marker;
import io.metastore.server.internal.net.peer.TimelineClaim.Digests;
import io.metastore.storage.backup.Backup;
import io.metastore.storage.backup.EtcdSnapshotReader;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.bolt.BoltVisitor;
import io.metastore.storage.state.Command;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The point of an earlier history from which a member was restored. Continuous backup copies it into the backup
 * directory.
 *
 * @param index the applied index in the earlier history, with {@code term} as its term
 * @param revision the restored revision, before any bump
 * @param millis the time of the restore
 * @param parent the lineage that the snapshot names; 0 if it names none
 */
public record Origin(long index, long term, long revision, long millis, long parent) {

    private static final String SKIP_AFTER = "skip-after";
    private static final String DIGEST = "digest";
    private static final String KEPT_DIGEST = "kept-digest";

    /** The clock of {@link Command.SkipRevisions} passed this in 2023, and no cluster writes that many revisions. */
    private static final long FROM_THE_CLOCK = 10_000_000_000_000L;

    public static Location fileIn(Path memberDirectory) {
        return Location.of(memberDirectory.resolve("restored-from"));
    }

    /** Adds the snapshot's {@link DataDigest}s to the marker of a restored member. */
    static void addDigests(Path memberDirectory, BoltFile snapshot, int hashKv) throws IOException {
        Map<String, Long> fields =
                new HashMap<>(Marker.read(fileIn(memberDirectory)).orElseThrow().fields());
        fields.put(DIGEST, DataDigest.of(snapshot));
        fields.put(KEPT_DIGEST, DataDigest.ofKeptData(snapshot, hashKv));
        new Marker(fields).write(fileIn(memberDirectory));
    }

    /** The digests of the snapshot from which a member was restored together with others. */
    public static Digests digestsIn(Path memberDirectory) {
        try {
            Map<String, Long> fields =
                    Marker.read(fileIn(memberDirectory)).map(Marker::fields).orElse(Map.of());
            return new Digests(fields.getOrDefault(DIGEST, 0L), fields.getOrDefault(KEPT_DIGEST, 0L));
        } catch (IOException corrupt) {
            return Digests
                    .NONE; // the file is optional once the cluster has served, and the first start reports the error
        }
    }

    /** Returns empty for the marker of a member that was not restored. */
    public static Optional<Origin> of(Marker marker) throws IOException {
        return marker.fields().containsKey("revision")
                ? Optional.of(new Origin(
                        marker.get("index"),
                        marker.get("term"),
                        marker.get("revision"),
                        marker.get("time"),
                        marker.fields().getOrDefault("parent", 0L)))
                : Optional.empty();
    }

    public static Origin of(BoltFile snapshot, long millis) throws IOException {
        Scan scan = new Scan();
        snapshot.walk(scan);
        // etcd keeps the bucket of a snapshot that it restored, but then it no longer describes the state.
        long parent = scan.lineageIndex == scan.index ? scan.lineage : 0;
        long revision =
                Math.max(scan.revision, new EtcdSnapshotReader(snapshot).gaps().end());
        return new Origin(scan.index, scan.term, revision, millis, parent);
    }

    /**
     * The amount that a restore adds for {@code --bump-revision}. A revision that came from the clock gains only 1, and then
     * skips to the clock. One billion would take it hours ahead, so that the next restore or force would go back.
     */
    public long added(OptionalLong bump) {
        return Math.min(bump.orElse(0), revision < FROM_THE_CLOCK ? Long.MAX_VALUE : 1);
    }

    /** The marker of a member that was restored with this {@code --bump-revision}. Only a bump of 0 turns the skip off. */
    public Marker toMarker(OptionalLong bump) {
        Map<String, Long> fields = new HashMap<>(toMarker().fields());
        if (!bump.equals(OptionalLong.of(0))) {
            fields.put(SKIP_AFTER, revision + added(bump));
        }
        return new Marker(fields);
    }

    /** The command with which a restored member's cluster skips revisions; none if it keeps etcd's numbers. */
    public static List<Command> skipOf(Marker marker, Instant now) {
        long after = marker.fields().getOrDefault(SKIP_AFTER, 0L);
        return after > 0 ? List.of(Command.SkipRevisions.at(now, after)) : List.of();
    }

    public Marker toMarker() {
        return new Marker(Map.of("index", index, "term", term, "revision", revision, "time", millis, "parent", parent));
    }

    private static final class Scan implements BoltVisitor {
        private String bucket = "";
        private long index;
        private long term;
        private long revision = 1;
        private long lineageIndex;
        private long lineage;

        @Override
        public void bucket(byte[] name) {
            bucket = new String(name, StandardCharsets.UTF_8);
        }

        @Override
        public boolean skipsToLastEntry() {
            return bucket.equals("key");
        }

        @Override
        public void entry(byte[] key, byte[] value) {
            if (bucket.equals("key")) {
                revision = Math.max(revision, number(key));
            } else if (bucket.equals(Backup.LINEAGE_BUCKET)) {
                lineageIndex = number(key);
                lineage = number(value);
            } else if (bucket.equals("meta")) {
                switch (new String(key, StandardCharsets.UTF_8)) {
                    case "consistent_index" -> index = number(value);
                    case "term" -> term = number(value);
                    case "scheduledCompactRev", "finishedCompactRev" -> revision = Math.max(revision, number(value));
                    default -> {}
                }
            }
        }

        private static long number(byte[] bytes) {
            return bytes.length < Long.BYTES ? 0 : ByteBuffer.wrap(bytes).getLong();
        }
    }
}
