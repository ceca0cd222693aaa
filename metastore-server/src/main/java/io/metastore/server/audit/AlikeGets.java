package io.metastore.server.audit;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.RangeRequest;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Gets that have ended one after the other and whose lines differ in nothing but their one key, as most do of a client with many in
 * flight. The record of the first stands for all, and {@link GetLines} makes their lines.
 */
final class AlikeGets {
    private AlikeGets() {}

    /** Has a record stand for the next too, if they are alike. Both have ended, and have no line yet. */
    static boolean join(AuditRecord first, AuditRecord next) {
        ByteString key = keyOf(next);
        if (key == null || !areAlike(first, next)) {
            return false;
        }
        List<ByteString> keys = first.keysOfGets;
        if (keys == null) {
            ByteString firstKey = keyOf(first);
            if (firstKey == null) {
                return false;
            }
            keys = new ArrayList<>(EndedCalls.MAX_CALLS);
            keys.add(firstKey);
            first.keysOfGets = keys;
        }
        keys.add(key);
        return true;
    }

    /** Null unless one key, whole, is all that a line tells of what was asked. */
    private static @Nullable ByteString keyOf(AuditRecord record) {
        return record.request instanceof RangeRequest get
                        && record.event.isEmpty()
                        && get.getRangeEnd().isEmpty()
                        && get.getKey().size() <= RequestDetail.MAX_KEY_BYTES
                ? get.getKey()
                : null;
    }

    @SuppressWarnings("ReferenceEquality") // a connection has one origin
    private static boolean areAlike(AuditRecord one, AuditRecord other) {
        return one.startNanos == other.startNanos
                && one.revision == other.revision
                && one.code == other.code
                && one.origin == other.origin
                && one.method.equals(other.method)
                && one.user.equals(other.user);
    }
}
