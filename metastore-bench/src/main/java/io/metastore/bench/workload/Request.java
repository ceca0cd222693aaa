package io.metastore.bench.workload;

import io.metastore.bench.client.http2.ByteSink;
import io.metastore.bench.client.http2.MessageEncoder;

/**
 * One call to the server: what is asked, and how the reply is judged.
 *
 * @param message as our own client sends it
 * @param library the same through a client library
 */
record Request(CallKind kind, MessageEncoder message, LibraryCall library, ReplyCheck check) {
    private static final int KEY = 1;
    private static final int RANGE_END = 2;
    private static final int LIMIT = 3;

    /** Of leases whose id we choose, which jetcd leaves to the server. */
    private static final LibraryCall NOT_IN_JETCD = client -> {
        throw new UnsupportedOperationException();
    };

    static Request put(byte[] key, byte[] value) {
        return put(key, value, ReplyCheck.NONE);
    }

    static Request put(byte[] key, byte[] value, ReplyCheck check) {
        return new Request(
                CallKind.PUT, out -> putFields(out, key, value), client -> Reply.ofPut(client.put(key, value)), check);
    }

    /** A linearizable get, of a key that may be missing. */
    static Request get(byte[] key) {
        return get(key, ReplyCheck.NONE);
    }

    /** A linearizable get that must find exactly this value. */
    static Request get(byte[] key, byte[] expected) {
        return get(key, reply -> {
            if (!reply.foundKey()) {
                return "the key is missing";
            }
            return reply.holds(expected) ? null : "another value than was put";
        });
    }

    private static Request get(byte[] key, ReplyCheck check) {
        return new Request(
                CallKind.GET, out -> out.bytesField(KEY, key), client -> Reply.ofGet(client.get(key)), check);
    }

    /** All keys of a prefix; a limit of 0 is none. */
    static Request range(byte[] prefix, int limit) {
        return new Request(
                CallKind.RANGE,
                out -> {
                    out.bytesField(KEY, prefix);
                    out.bytesField(RANGE_END, endOf(prefix));
                    if (limit > 0) {
                        out.varintField(LIMIT, limit);
                    }
                },
                client -> {
                    client.range(prefix, limit);
                    return Reply.DONE;
                },
                ReplyCheck.NONE);
    }

    /** The first key behind all that begin with the prefix, whose last byte is not the highest. */
    static byte[] endOf(byte[] prefix) {
        byte[] end = prefix.clone();
        end[end.length - 1]++;
        return end;
    }

    static Request delete(byte[] key) {
        return new Request(
                CallKind.DELETE,
                out -> out.bytesField(KEY, key),
                client -> {
                    client.delete(key);
                    return Reply.DONE;
                },
                ReplyCheck.NONE);
    }

    static Request compact(long revision, boolean physical) {
        return new Request(
                CallKind.COMPACT,
                out -> {
                    out.varintField(1, revision);
                    if (physical) {
                        out.varintField(2, 1);
                    }
                },
                client -> {
                    client.compact(revision, physical);
                    return Reply.DONE;
                },
                ReplyCheck.NONE);
    }

    static Request putUnderLease(byte[] key, byte[] value, long lease) {
        return new Request(
                CallKind.PUT,
                out -> {
                    putFields(out, key, value);
                    out.varintField(3, lease);
                },
                NOT_IN_JETCD,
                ReplyCheck.NONE);
    }

    /** Of a lease whose id we choose. */
    static Request grant(long lease, long ttlSeconds) {
        return new Request(
                CallKind.GRANT,
                out -> {
                    out.varintField(1, ttlSeconds);
                    out.varintField(2, lease);
                },
                NOT_IN_JETCD,
                ReplyCheck.NONE);
    }

    static Request revoke(long lease) {
        return new Request(CallKind.REVOKE, out -> out.varintField(1, lease), NOT_IN_JETCD, ReplyCheck.NONE);
    }

    /** If the key's version is 0, put it, else get it. */
    static Request create(byte[] key, byte[] value, ReplyCheck check) {
        return new Request(
                CallKind.TXN,
                out -> {
                    int keyField = ByteSink.bytesFieldBytes(key.length);
                    // Result EQUAL and target VERSION are the defaults; the 0 must be there, as one of several targets.
                    out.messageField(1, keyField + 2);
                    out.bytesField(3, key);
                    out.varintField(4, 0);
                    int put = keyField + ByteSink.bytesFieldBytes(value.length);
                    out.messageField(2, ByteSink.bytesFieldBytes(put));
                    out.messageField(2, put);
                    putFields(out, key, value);
                    out.messageField(3, ByteSink.bytesFieldBytes(keyField));
                    out.messageField(1, keyField);
                    out.bytesField(KEY, key);
                },
                client -> Reply.ofTxn(client.create(key, value)),
                check);
    }

    private static void putFields(ByteSink out, byte[] key, byte[] value) {
        out.bytesField(KEY, key);
        out.bytesField(2, value);
    }
}
