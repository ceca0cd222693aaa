package io.metastore.storage.mvcc.internal.record;

import io.metastore.storage.mvcc.Revision;

/**
 * The header before the marshaled KeyValue in {@code rev} and {@code kv}: the change's revision and
 * kind, and the revision and KeyValue length of the key's previous record.
 * <p>Format: flags, main, sub and, if there is a superseded record, its main, sub and length.
 * Numbers are varints.
 *
 * <p>The flags are 1 for a tombstone, 2 if it supersedes a record, 4 if it creates the key, and 8 for metadata only.
 */
public record RecordHeader(
        long main,
        long sub,
        Kind kind,
        long supersededMain,
        long supersededSub,
        int supersededBytes,
        int keyValueBytes) {

    /**
     * Whether the change created, updated or deleted its key.
     */
    public enum Kind {
        CREATION,
        UPDATE,
        TOMBSTONE
    }

    public static final int MAX_HEADER_BYTES = 1 + 5 * Varints.MAX_BYTES;

    /**
     * A record's overhead in the tracked database size: its leaf element and key in an etcd
     * database.
     */
    static final int OVERHEAD_BYTES = 33;

    private static final int TOMBSTONE = 1;
    private static final int SUPERSEDES = 2;
    private static final int CREATION = 4;

    /**
     * Decodes the header from a stored value, or from a prefix of one whose full size is {@code
     * length}.
     */
    public static RecordHeader decode(byte[] stored, int length) {
        return decode(stored, 0, length);
    }

    /**
     * Decodes the header of the stored value between {@code start} and {@code end}.
     */
    public static RecordHeader decode(byte[] stored, int start, int end) {
        int flags = stored[start];
        long main = Varints.get(stored, start + 1);
        int at = start + 1 + Varints.size(main);
        long sub = Varints.get(stored, at);
        at += Varints.size(sub);
        long supersededMain = 0;
        long supersededSub = 0;
        long supersededBytes = 0;
        if ((flags & SUPERSEDES) != 0) {
            supersededMain = Varints.get(stored, at);
            at += Varints.size(supersededMain);
            supersededSub = Varints.get(stored, at);
            at += Varints.size(supersededSub);
            supersededBytes = Varints.get(stored, at);
            at += Varints.size(supersededBytes);
        }
        return new RecordHeader(
                main, sub, kindOf(flags), supersededMain, supersededSub, (int) supersededBytes, end - at);
    }

    /** Writes the header and returns its length. */
    public int encodeHeader(byte[] target) {
        target[0] = flags();
        int at = Varints.put(target, 1, main);
        at = Varints.put(target, at, sub);
        if (supersedes()) {
            at = Varints.put(target, at, supersededMain);
            at = Varints.put(target, at, supersededSub);
            at = Varints.put(target, at, supersededBytes);
        }
        return at;
    }

    byte flags() {
        int flags = switch (kind) {
            case CREATION -> CREATION;
            case UPDATE -> 0;
            case TOMBSTONE -> TOMBSTONE;
        };
        return (byte) (supersedes() ? flags | SUPERSEDES : flags);
    }

    public boolean tombstone() {
        return kind == Kind.TOMBSTONE;
    }

    /**
     * The change in the number of live keys.
     */
    public int liveDelta() {
        return switch (kind) {
            case CREATION -> 1;
            case UPDATE -> 0;
            case TOMBSTONE -> -1;
        };
    }

    public boolean supersedes() {
        return supersededMain != 0;
    }

    public Revision revision() {
        return new Revision(main, sub);
    }

    public Revision superseded() {
        return supersedes() ? new Revision(supersededMain, supersededSub) : Revision.NONE;
    }

    RecordHeader withKeyValueBytes(int bytes) {
        return new RecordHeader(main, sub, kind, supersededMain, supersededSub, supersededBytes, bytes);
    }

    public boolean isAt(long otherMain, long otherSub) {
        return main == otherMain && sub == otherSub;
    }

    public static Kind kindOf(int flags) {
        if ((flags & TOMBSTONE) != 0) {
            return Kind.TOMBSTONE;
        }
        return (flags & CREATION) != 0 ? Kind.CREATION : Kind.UPDATE;
    }

    /**
     * Must be exact, because snapshot files are laid out from the tracked size. A tombstone's key
     * is one byte longer.
     */
    public int cost() {
        return OVERHEAD_BYTES + keyValueBytes + (tombstone() ? 1 : 0);
    }

    /**
     * The cost of the superseded record, which is not a tombstone unless this change is a creation.
     */
    public int supersededCost() {
        return supersedes() ? OVERHEAD_BYTES + supersededBytes : 0;
    }
}
