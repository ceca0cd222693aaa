package io.metastore.bench.client;

import java.util.Arrays;
import java.util.List;

/** An etcd request, independent of the client that sends it. As in etcd, an empty {@code end} selects a single key. */
@SuppressWarnings("ArrayRecordComponent") // Requests are never compared, and copying would cost client CPU.
public sealed interface Request {
    /** A lease of 0 means none. */
    record Put(byte[] key, byte[] value, long lease) implements Request {}

    /** A limit of 0 means no limit. */
    record Range(byte[] key, byte[] end, int limit, boolean keysOnly) implements Request {
        public Range from(byte[] newKey) {
            return new Range(newKey, end, limit, keysOnly);
        }

        public Range withLimit(int newLimit) {
            return new Range(key, end, newLimit, keysOnly);
        }

        public Range withKeysOnly() {
            return new Range(key, end, limit, true);
        }
    }

    /** Deletes a key or a range. */
    record Delete(byte[] key, byte[] end) implements Request {}

    /** The branches hold puts, ranges and deletes. */
    record Txn(List<Compare> compares, List<Request> success, List<Request> failure) implements Request {}

    /** A transaction guard that holds if the key has this version. */
    record Compare(byte[] key, long version) {}

    /** A physical compaction responds only after the old revisions are removed. */
    record Compact(long revision, boolean physical) implements Request {}

    /** With an ID of 0 the server chooses the ID. */
    record Grant(long id, long ttlSeconds) implements Request {}

    /** Revokes a lease. */
    record Revoke(long id) implements Request {}

    /** Renews a lease on the caller's keep-alive stream. */
    record KeepAlive(long id) implements Request {}

    /** Any other RPC, with its gRPC path and encoded message. */
    record Raw(String path, byte[] message) implements Request {}

    static Put put(byte[] key, byte[] value) {
        return new Put(key, value, 0);
    }

    static Range get(byte[] key) {
        return range(key, new byte[0]);
    }

    static Range range(byte[] key, byte[] end) {
        return new Range(key, end, 0, false);
    }

    static Range prefix(byte[] prefix) {
        return range(prefix, prefixEnd(prefix));
    }

    static Delete delete(byte[] key) {
        return new Delete(key, new byte[0]);
    }

    /** Returns an unconditional transaction. */
    static Txn batch(List<Request> operations) {
        return new Txn(List.of(), operations, List.of());
    }

    /** Returns a transaction that puts the key if it is absent, and reads it otherwise. */
    static Txn createIfAbsent(byte[] key, byte[] value) {
        return new Txn(List.of(new Compare(key, 0)), List.of(put(key, value)), List.of(get(key)));
    }

    /** Returns the range end for a UTF-8 prefix. */
    static byte[] prefixEnd(byte[] prefix) {
        if (prefix.length == 0) {
            throw new IllegalArgumentException("a range needs a non-empty key prefix");
        }
        byte[] end = prefix.clone();
        end[end.length - 1]++;
        return end;
    }

    /** Returns the smallest key that is greater than the given one. */
    static byte[] successor(byte[] key) {
        return Arrays.copyOf(key, key.length + 1);
    }
}
