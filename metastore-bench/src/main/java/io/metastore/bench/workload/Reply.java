package io.metastore.bench.workload;

import io.metastore.bench.load.ProtoCursor;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** What a check looks at in the answer to a call, whichever client brought it. Its bytes may only be good during the check. */
final class Reply {
    static final Reply DONE = new Reply(0, true, null, 0, 0);

    private static final int HEADER = 1;
    private static final int HEADER_REVISION = 3;
    private static final int TXN_SUCCEEDED = 2;
    private static final int RANGE_KVS = 2;
    private static final int KV_VALUE = 5;

    private final long revision;
    private final boolean succeeded;
    /** Holds the value that a get found, from start to end; null if it found no key. */
    private final byte @Nullable [] bytes;

    private final int start;
    private final int end;

    private Reply(long revision, boolean succeeded, byte @Nullable [] bytes, int start, int end) {
        this.revision = revision;
        this.succeeded = succeeded;
        this.bytes = bytes;
        this.start = start;
        this.end = end;
    }

    static Reply ofPut(long revision) {
        return new Reply(revision, true, null, 0, 0);
    }

    static Reply ofGet(byte @Nullable [] value) {
        return new Reply(0, true, value, 0, value == null ? 0 : value.length);
    }

    static Reply ofTxn(boolean succeeded) {
        return new Reply(0, succeeded, null, 0, 0);
    }

    /** The same out of etcd's message. */
    static Reply read(CallKind kind, byte[] bytes, int offset, int length) {
        ProtoCursor message = new ProtoCursor().over(bytes, offset, length);
        return switch (kind) {
            case PUT -> {
                long revision = 0;
                while (message.next()) {
                    if (message.field() == HEADER) {
                        revision = new ProtoCursor().into(message).find(HEADER_REVISION);
                    }
                }
                yield ofPut(revision);
            }
            case GET -> {
                while (message.next()) {
                    if (message.field() == RANGE_KVS) {
                        yield ofKeyValue(new ProtoCursor().into(message), bytes);
                    }
                }
                yield ofGet(null);
            }
            case TXN -> ofTxn(message.find(TXN_SUCCEEDED) != 0);
            default -> DONE;
        };
    }

    /** Where the value is missing it is empty. */
    private static Reply ofKeyValue(ProtoCursor kv, byte[] bytes) {
        while (kv.next()) {
            if (kv.field() == KV_VALUE) {
                return new Reply(0, true, bytes, kv.start(), kv.start() + kv.length());
            }
        }
        return new Reply(0, true, bytes, 0, 0);
    }

    /** Of the store, after a put. */
    long revision() {
        return revision;
    }

    /** Of a transaction: its condition held. */
    boolean succeeded() {
        return succeeded;
    }

    /** Of a get. */
    boolean foundKey() {
        return bytes != null;
    }

    /** Whether a get found exactly this value. */
    boolean holds(byte[] expected) {
        return bytes != null && Arrays.equals(bytes, start, end, expected, 0, expected.length);
    }
}
