package io.metastore.server.internal.services.grpc.wire;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.WireFormat;
import io.metastore.api.rpc.MemberAddRequest;
import io.metastore.api.rpc.MemberUpdateRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchRequest;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The messages that contain lists, and can therefore take 50 times their encoded size as objects. Computes that size without
 * building anything. The sizes are those of protobuf's generated classes with compressed references.
 */
enum RequestShape {
    TXN,
    OPERATION,
    WATCH,
    WATCH_CREATE,
    MEMBER;

    /** A message with up to three fields. */
    private static final int MESSAGE_BYTES = 40;

    private static final int COMPARE_BYTES = 72;
    private static final int RANGE_BYTES = 96;
    private static final int WRITE_BYTES = 48;

    /** An unmodifiable {@code ArrayList} with its first array. */
    private static final int LIST_BYTES = 104;

    /** A list grows by half. */
    private static final int SLOT_BYTES = 6;

    private static final int BYTE_STRING_BYTES = 32;

    /** A string and its array, without the characters. */
    private static final int STRING_BYTES = 44;

    /** Returns null for a request without lists, whose objects are no larger than its bytes. */
    static @Nullable RequestShape of(MessageLite request) {
        if (request instanceof TxnRequest) {
            return TXN;
        }
        if (request instanceof WatchRequest) {
            return WATCH;
        }
        return request instanceof MemberAddRequest || request instanceof MemberUpdateRequest ? MEMBER : null;
    }

    /** The heap that the parsed message takes, without the encoded bytes that it shares. */
    long objectBytes(byte[] encoded) throws IOException {
        CodedInputStream input = CodedInputStream.newInstance(encoded);
        input.setRecursionLimit(Request.MAX_MESSAGE_DEPTH);
        return message(input, 0);
    }

    private long message(CodedInputStream input, int depth) throws IOException {
        if (depth > Request.MAX_MESSAGE_DEPTH) {
            throw new InvalidProtocolBufferException(Request.TOO_DEEP);
        }
        long bytes = MESSAGE_BYTES;
        int lists = 0;
        for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
            int field = WireFormat.getTagFieldNumber(tag);
            if (WireFormat.getTagWireType(tag) != WireFormat.WIRETYPE_LENGTH_DELIMITED) {
                bytes += isFilter(field) ? SLOT_BYTES : 0;
                input.skipField(tag);
                continue;
            }
            if (this == TXN && field <= TxnRequest.FAILURE_FIELD_NUMBER) {
                lists |= 1 << field;
                bytes += SLOT_BYTES;
            }
            int length = input.readRawVarint32();
            RequestShape nested = nested(field);
            if (nested == null) {
                input.skipRawBytes(length);
                bytes += leaf(field, length);
            } else {
                int outer = input.pushLimit(length);
                bytes += nested.message(input, depth + 1);
                input.popLimit(outer);
            }
        }
        return bytes + (long) LIST_BYTES * Integer.bitCount(lists);
    }

    private boolean isFilter(int field) {
        return this == WATCH_CREATE && field == WatchCreateRequest.FILTERS_FIELD_NUMBER;
    }

    private @Nullable RequestShape nested(int field) {
        return switch (this) {
            case TXN ->
                field == TxnRequest.SUCCESS_FIELD_NUMBER || field == TxnRequest.FAILURE_FIELD_NUMBER ? OPERATION : null;
            case OPERATION -> field == RequestOp.REQUEST_TXN_FIELD_NUMBER ? TXN : null;
            case WATCH -> field == WatchRequest.CREATE_REQUEST_FIELD_NUMBER ? WATCH_CREATE : null;
            case WATCH_CREATE, MEMBER -> null;
        };
    }

    /** The objects of a field that has no list inside. Unknown fields are discarded. */
    private long leaf(int field, long length) {
        // A key or value that is not empty takes at least three bytes, and no operation has more than two.
        long keys = BYTE_STRING_BYTES * Math.min(2, length / 3);
        return switch (this) {
            case TXN -> field == TxnRequest.COMPARE_FIELD_NUMBER ? COMPARE_BYTES + keys : 0;
            case OPERATION ->
                switch (field) {
                    case RequestOp.REQUEST_RANGE_FIELD_NUMBER -> RANGE_BYTES + keys;
                    case RequestOp.REQUEST_PUT_FIELD_NUMBER, RequestOp.REQUEST_DELETE_RANGE_FIELD_NUMBER ->
                        WRITE_BYTES + keys;
                    default -> 0;
                };
            case WATCH, WATCH_CREATE -> isFilter(field) ? SLOT_BYTES * length : 0;
            // The URLs are the first field of an addition, and the second of an update.
            case MEMBER -> field <= MemberUpdateRequest.PEERURLS_FIELD_NUMBER ? SLOT_BYTES + STRING_BYTES + length : 0;
        };
    }
}
