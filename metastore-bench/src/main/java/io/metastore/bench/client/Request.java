package io.metastore.bench.client;

import java.util.Arrays;
import java.util.List;

/** An etcd request, independent of the client that sends it. As in etcd, an empty {@code end} selects a single key. */
@SuppressWarnings("ArrayRecordComponent") // Requests are never compared, and copying would cost client CPU.
public sealed interface Request {
    /** A lease of 0 means none. */
    record Put(byte[] key, byte[] value, long lease) implements Request {}

    /** A limit of 0 means no limit, and a revision of 0 means the current one. */
    record Range(byte[] key, byte[] end, int limit, long revision, RangeOption option) implements Request {
        public Range from(byte[] newKey) {
            return new Range(newKey, end, limit, revision, option);
        }

        public Range withLimit(int newLimit) {
            return new Range(key, end, newLimit, revision, option);
        }

        public Range atRevision(long newRevision) {
            return new Range(key, end, limit, newRevision, option);
        }

        public Range with(RangeOption newOption) {
            return new Range(key, end, limit, revision, newOption);
        }
    }

    /** The options of a range request that the scenarios use. */
    enum RangeOption {
        NONE,
        SERIALIZABLE,
        KEYS_ONLY,
        COUNT_ONLY,
        SORT_BY_KEY,
        SORT_BY_MOD_DESCENDING
    }

    /** Streams all keys and values of a range. */
    record RangeStream(byte[] key, byte[] end) implements Request {}

    /** Deletes a key or a range. */
    record Delete(byte[] key, byte[] end) implements Request {}

    /** The branches hold puts, ranges and deletes. */
    record Txn(List<Compare> compares, List<Request> success, List<Request> failure) implements Request {}

    /** A transaction guard on a key or on every key of a range. */
    record Compare(byte[] key, byte[] end, Condition condition, long operand) {}

    /** The target and operator of a {@link Compare}. */
    enum Condition {
        VERSION_EQUALS,
        VERSION_GREATER,
        MOD_EQUALS
    }

    /** A physical compaction responds only after the old revisions are removed. */
    record Compact(long revision, boolean physical) implements Request {}

    /** With an ID of 0 the server chooses the ID. */
    record Grant(long id, long ttlSeconds) implements Request {}

    /** Revokes a lease. */
    record Revoke(long id) implements Request {}

    /** Renews a lease on the caller's keep-alive stream. */
    record KeepAlive(long id) implements Request {}

    /** Acquires a lock through the Lock service. */
    record Lock(byte[] name, long lease) implements Request {}

    /** Creates a watcher, waits for the given number of events and cancels it. */
    record Replay(WatchSpec watch, int events) implements Request {}

    /** Any other RPC, with its gRPC path and encoded message. */
    record Raw(String path, byte[] message) implements Request {}

    static Put put(byte[] key, byte[] value) {
        return new Put(key, value, 0);
    }

    static Range get(byte[] key) {
        return range(key, new byte[0]);
    }

    static Range range(byte[] key, byte[] end) {
        return new Range(key, end, 0, 0, RangeOption.NONE);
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

    /** Returns a transaction that puts the key if the condition holds and reads it otherwise. */
    static Txn putIf(byte[] key, byte[] value, Condition condition, long operand) {
        return new Txn(
                List.of(new Compare(key, new byte[0], condition, operand)),
                List.of(put(key, value)),
                List.of(get(key)));
    }

    static Txn createIfAbsent(byte[] key, byte[] value) {
        return putIf(key, value, Condition.VERSION_EQUALS, 0);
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
