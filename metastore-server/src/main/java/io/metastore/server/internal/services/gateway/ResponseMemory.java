package io.metastore.server.internal.services.gateway;

import com.google.common.io.ByteStreams;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Drainable;
import io.metastore.server.internal.base.memory.MemoryAccount;
import io.metastore.server.internal.base.memory.MemoryUse;
import io.metastore.server.internal.services.grpc.wire.Request;
import io.metastore.server.internal.services.grpc.wire.ResponseBudget;
import io.metastore.storage.internal.Refusal;
import io.metastore.storage.mvcc.ResponseTooLargeException;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory of large unary responses, which are held as a message on the heap and then as
 * JSON in direct memory until the client has read them. The amount is computed from the encoded
 * bytes before parsing. Thread-safe.
 */
final class ResponseMemory {
    /** Smaller responses are never refused here. They count as unread gRPC responses do, so later reads wait for them. */
    private static final int LARGE_BYTES = 1 << 20;

    private static final int WIRE_BYTES = 2;

    private final long maxBytes;
    private final MemoryAccount.Share share;
    private final MemoryAccount.Share smaller;

    /** The memory that all JSON responses currently hold. */
    private final AtomicLong taken = new AtomicLong();

    ResponseMemory(MemoryAccount account) {
        this.maxBytes = ResponseBudget.maxJsonBytes(account);
        this.share = account.share(MemoryUse.LARGE_RESPONSES);
        this.smaller = account.share(MemoryUse.RESPONSES);
    }

    /**
     * A parsed response.
     *
     * @param bytes its charge, which is at least the size of its JSON; 0 if it is too small for one
     * @param release releases the charge; it does not retain the message
     */
    record Held(Message message, long bytes, Runnable release) {}

    /**
     * Parses a response.
     *
     * @param applied whether it belongs to a write that has taken effect. The service admitted that write against a ceiling
     *     that all responses share, which is higher than this one.
     * @throws ResponseTooLargeException if the response alone exceeds the memory limit
     * @throws io.metastore.api.EtcdException TOO_MANY_REQUESTS, if other responses hold too much memory
     */
    Held read(InputStream response, Message prototype, boolean applied) throws IOException {
        int size = response.available();
        if (size < ResponseBudget.LEAST_BYTES) {
            return new Held(parse(response, prototype), 0, () -> {});
        }
        if (size < LARGE_BYTES) {
            ByteString encoded = readAll(response);
            Message message = parse(encoded, prototype);
            long charge = 2L * size + valueBytes(encoded, prototype);
            smaller.charge(charge);
            return new Held(message, charge, () -> smaller.release(charge));
        }
        long ceiling = applied ? maxBytes + maxBytes / 2 : maxBytes;
        long bytes = take(0, 2L * size, ceiling);
        try {
            ByteString.Output copy = ByteString.newOutput(size);
            ((Drainable) response).drainTo(copy);
            ByteString encoded = copy.toByteString();
            bytes = take(bytes, valueBytes(encoded, prototype), ceiling);
            long charge = bytes;
            return new Held(parse(encoded, prototype), charge, () -> give(charge));
        } catch (IOException | RuntimeException | OutOfMemoryError failure) {
            give(bytes);
            throw failure;
        }
    }

    /** Parses a response without a charge. */
    static Message parse(InputStream response, Message prototype) throws IOException {
        return parse(readAll(response), prototype);
    }

    private static ByteString readAll(InputStream response) throws IOException {
        byte[] encoded = new byte[response.available()];
        ByteStreams.readFully(response, encoded);
        return UnsafeByteOperations.unsafeWrap(encoded);
    }

    private static long valueBytes(ByteString encoded, Message prototype) throws IOException {
        return (long) ResponseBudget.JSON_VALUE_BYTES
                * values(encoded.newCodedInput(), prototype.getDescriptorForType());
    }

    private static Message parse(ByteString encoded, Message prototype) throws IOException {
        CodedInputStream input = encoded.newCodedInput();
        input.enableAliasing(true); // no second copy of keys and values
        input.setRecursionLimit(Request.MAX_MESSAGE_DEPTH); // a response nests as deeply as its transaction
        return prototype.getParserForType().parseFrom(input);
    }

    /** Adds to a response's charge and returns the sum. */
    private long take(long before, long more, long ceiling) {
        long bytes = before + more;
        long limit = Math.min(ceiling, Integer.MAX_VALUE); // the JSON must fit in one buffer
        if (bytes > limit) {
            throw new ResponseTooLargeException(bytes, limit);
        }
        // Do not wait for memory: the gRPC call already did, and releases its own reservation when it closes.
        share.charge(more);
        if (taken.addAndGet(more) > ceiling) {
            give(more);
            share.refused();
            throw Refusal.RESPONSE_MEMORY.refuse().exception();
        }
        return bytes;
    }

    private void give(long bytes) {
        taken.addAndGet(-bytes);
        share.release(bytes);
    }

    /** Counts the message, string and bytes values nested in a message. */
    private static int values(CodedInputStream message, Descriptor type) throws IOException {
        int values = 0;
        for (int tag = message.readTag(); tag != 0; tag = message.readTag()) {
            if ((tag & 7) == WIRE_BYTES) {
                values++;
            }
            FieldDescriptor field = type.findFieldByNumber(tag >>> 3);
            if (field != null && field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
                int outer = message.pushLimit(message.readRawVarint32());
                values += values(message, field.getMessageType());
                message.popLimit(outer);
            } else {
                message.skipField(tag);
            }
        }
        return values;
    }
}
