package io.metastore.storage.mvcc.internal.record;

import io.metastore.storage.mvcc.Key;
import org.jspecify.annotations.Nullable;

/**
 * The encoding of a key's newest version in {@code kv} and its cache. It is either the full history
 * record or only the metadata ("numbers"), which is all that a put needs from the previous version.
 * The value is then in history.
 * <p>Metadata format: flags (with one extra bit), main, sub and the superseded record as in {@link
 * RecordHeader}; then KeyValue length, create revision, version and lease, all as varints.
 */
public final class CurrentRecord {
    public static final int MAX_NUMBERS_BYTES = RecordHeader.MAX_HEADER_BYTES + 4 * Varints.MAX_BYTES;
    private static final int NUMBERS_ONLY = 8;

    private CurrentRecord() {}

    public static boolean isNumbersOnly(byte[] payload, int at) {
        return isNumbersOnly(payload[at]);
    }

    public static boolean isNumbersOnly(byte flags) {
        return (flags & NUMBERS_ONLY) != 0;
    }

    /**
     * Encodes the metadata and returns its length.
     */
    public static int encodeNumbers(KeyVersion version, byte[] target) {
        int at = version.record().encodeHeader(target);
        target[0] |= NUMBERS_ONLY;
        at = Varints.put(target, at, version.keyValueLength());
        at = Varints.put(target, at, version.createRevision());
        at = Varints.put(target, at, version.version());
        return Varints.put(target, at, version.lease());
    }

    /**
     * Decodes a full record without copying its bytes.
     */
    public static KeyVersion decodeWhole(@Nullable Key key, byte[] payload, int start, int end) {
        RecordHeader record = RecordHeader.decode(payload, start, end);
        return KeyVersion.parse(key, record, payload, end - record.keyValueBytes());
    }

    /**
     * Decodes the header of either form. The first {@link #MAX_NUMBERS_BYTES} of the payload are
     * enough.
     */
    public static RecordHeader entry(byte[] payload, int start, int end) {
        RecordHeader record = RecordHeader.decode(payload, start, end);
        return isNumbersOnly(payload, start)
                ? record.withKeyValueBytes(Math.toIntExact(Varints.get(payload, end - record.keyValueBytes())))
                : record;
    }

    /**
     * Decodes only the metadata and does not retain the payload. {@code history} loads the value on
     * demand.
     */
    public static KeyVersion decodeNumbers(Key key, byte[] payload, int start, int end, History history) {
        if (!isNumbersOnly(payload, start)) {
            return decodeWhole(key, payload, start, end).slim(history);
        }
        RecordHeader record = RecordHeader.decode(payload, start, end);
        int at = end - record.keyValueBytes();
        long keyValueBytes = Varints.get(payload, at);
        at += Varints.size(keyValueBytes);
        long createRevision = Varints.get(payload, at);
        at += Varints.size(createRevision);
        long version = Varints.get(payload, at);
        at += Varints.size(version);
        long lease = Varints.get(payload, at);
        RecordHeader whole = record.withKeyValueBytes(Math.toIntExact(keyValueBytes));
        return KeyVersion.ofNumbers(key, whole, createRevision, version, lease, history);
    }
}
