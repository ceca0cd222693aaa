package io.metastore.storage.mvcc.internal.index;

import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.internal.record.History;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import io.metastore.storage.mvcc.internal.record.RecordHeader;
import java.util.Arrays;
import java.util.List;

/** The metadata of some versions of one key, in revision order and packed into an array. Immutable. */
public final class VersionList {
    public static final VersionList EMPTY = new VersionList(new long[0]);
    /** A longer list keeps every second version. The remaining ones still shorten each search. */
    public static final int MAX_VERSIONS = 4096;

    private static final int MAIN = 0;
    private static final int SUB = 1;
    private static final int SUPERSEDED_MAIN = 2;
    private static final int SUPERSEDED_SUB = 3;
    private static final int LENGTHS = 4;
    private static final int KIND = 5;
    private static final int CREATE_REVISION = 6;
    private static final int VERSION = 7;
    private static final int LEASE = 8;
    private static final int FIELDS = 9;
    private static final RecordHeader.Kind[] KINDS = RecordHeader.Kind.values();

    private final long[] fields;

    private VersionList(long[] fields) {
        this.fields = fields;
    }

    public int size() {
        return fields.length / FIELDS;
    }

    public long bytes() {
        return (long) fields.length * Long.BYTES;
    }

    /** The position of the first version at or after a revision; {@link #size} if there is none. */
    int lowerBound(long main, long sub) {
        int low = 0;
        int high = size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            int at = middle * FIELDS;
            if (fields[at + MAIN] < main || (fields[at + MAIN] == main && fields[at + SUB] < sub)) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    public boolean isAt(int position, long main, long sub) {
        return position < size() && fields[position * FIELDS + MAIN] == main && fields[position * FIELDS + SUB] == sub;
    }

    RecordHeader header(int position) {
        int at = position * FIELDS;
        return new RecordHeader(
                fields[at + MAIN],
                fields[at + SUB],
                KINDS[(int) fields[at + KIND]],
                fields[at + SUPERSEDED_MAIN],
                fields[at + SUPERSEDED_SUB],
                (int) (fields[at + LENGTHS] >>> Integer.SIZE),
                (int) fields[at + LENGTHS]);
    }

    public KeyVersion version(int position, Key key, History history) {
        int at = position * FIELDS;
        return KeyVersion.ofNumbers(
                key, header(position), fields[at + CREATE_REVISION], fields[at + VERSION], fields[at + LEASE], history);
    }

    /** Adds versions, given newest first. */
    VersionList with(List<KeyVersion> added) {
        VersionList base = size() > MAX_VERSIONS ? thinned() : this;
        long[] merged = new long[base.fields.length + added.size() * FIELDS];
        int read = 0;
        int written = 0;
        for (int i = added.size() - 1; i >= 0; i--) {
            RecordHeader header = added.get(i).record();
            int position = base.lowerBound(header.main(), header.sub());
            int length = position * FIELDS - read;
            System.arraycopy(base.fields, read, merged, written, length);
            read += length;
            written += length;
            if (!base.isAt(position, header.main(), header.sub())) {
                pack(added.get(i), merged, written);
                written += FIELDS;
            }
        }
        int rest = base.fields.length - read;
        System.arraycopy(base.fields, read, merged, written, rest);
        return new VersionList(written + rest == merged.length ? merged : Arrays.copyOf(merged, written + rest));
    }

    private VersionList thinned() {
        long[] half = new long[size() / 2 * FIELDS];
        for (int at = 0; at < half.length; at += FIELDS) {
            System.arraycopy(fields, 2 * at, half, at, FIELDS);
        }
        return new VersionList(half);
    }

    @SuppressWarnings("EnumOrdinal") // never stored on disk
    private static void pack(KeyVersion version, long[] target, int at) {
        RecordHeader header = version.record();
        target[at + MAIN] = header.main();
        target[at + SUB] = header.sub();
        target[at + SUPERSEDED_MAIN] = header.supersededMain();
        target[at + SUPERSEDED_SUB] = header.supersededSub();
        target[at + LENGTHS] = ((long) header.supersededBytes() << Integer.SIZE) | header.keyValueBytes();
        target[at + KIND] = header.kind().ordinal();
        target[at + CREATE_REVISION] = version.createRevision();
        target[at + VERSION] = version.version();
        target[at + LEASE] = version.lease();
    }
}
