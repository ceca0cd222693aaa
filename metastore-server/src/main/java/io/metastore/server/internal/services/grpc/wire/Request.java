package io.metastore.server.internal.services.grpc.wire;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Locale;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A received request: the parsed message, the reason for rejecting it, or bytes that wait for memory. If the marshaller threw
 * instead, the call would fail with an unhelpful status. Unknown fields are discarded.
 * @param message null if rejected or unparsed
 * @param refusal null unless rejected
 * @param bytes the size on the wire
 * @param unparsed set if the message's objects need a reservation
 */
public record Request<Q extends MessageLite>(
        @Nullable Q message,
        @Nullable Status refusal,
        int bytes,
        @Nullable Unparsed<Q> unparsed) {
    /**
     * A transaction within the operation limit can nest messages this deep, which the Java stack
     * can handle.
     */
    public static final int MAX_MESSAGE_DEPTH = 300;

    static final String TOO_DEEP = "too many levels of nesting";

    /** Fewer objects need no reservation: the fixed amount of memory reserved for each open call covers them. */
    private static final int MAX_UNRESERVED_BYTES = 2 << 10;

    /**
     * A request that is not parsed yet.
     *
     * @param bytes the size on the wire
     * @param objectBytes the heap that parsing adds
     */
    public record Unparsed<Q extends MessageLite>(int bytes, long objectBytes, Supplier<Request<Q>> parse) {}

    public Request(@Nullable Q message, @Nullable Status refusal, int bytes) {
        this(message, refusal, bytes, null);
    }

    /** Parses the request if that is still to do. The caller has reserved the memory. */
    public Request<Q> parsed() {
        return unparsed == null ? this : unparsed.parse().get();
    }

    /** Rejects the request, and drops its content. */
    public Request<Q> refused(Status why) {
        return new Request<>(null, why, bytes);
    }

    /** The heap that the request takes once it is parsed, without objects that need no reservation. */
    public long heapBytes() {
        return bytes + (unparsed == null ? 0 : unparsed.objectBytes());
    }

    /**
     * The reason for the rejection.
     */
    public Status why() {
        return refusal == null ? Status.INTERNAL : refusal;
    }

    /** Reads the requests of a method of this type. Byte fields share the request's array. */
    public static <Q extends MessageLite> MethodDescriptor.Marshaller<Request<Q>> marshaller(
            MethodType type, Q prototype) {
        return marshaller(type, prototype, true);
    }

    /**
     * Reads the requests of a method of this type.
     *
     * @param aliasing false if the member may keep a byte field, which would then pin the whole request
     */
    public static <Q extends MessageLite> MethodDescriptor.Marshaller<Request<Q>> marshaller(
            MethodType type, Q prototype, boolean aliasing) {
        @SuppressWarnings("unchecked") // a message's parser returns the same type
        Parser<Q> parser = (Parser<Q>) DiscardUnknownFieldsParser.wrap(((Message) prototype).getParserForType());
        RequestShape shape = RequestShape.of(prototype);
        return new MethodDescriptor.Marshaller<>() {
            @Override
            public InputStream stream(Request<Q> request) {
                throw new UnsupportedOperationException("requests cannot be serialized by this marshaller");
            }

            @Override
            public Request<Q> parse(InputStream stream) {
                byte[] bytes;
                try {
                    bytes = bytesOf(stream);
                } catch (IOException | RuntimeException unreadable) {
                    return new Request<>(null, GrpcErrors.unreadable(type, unreadable), 0);
                }
                long objectBytes;
                try {
                    objectBytes = shape == null ? 0 : shape.objectBytes(bytes);
                } catch (IOException malformed) {
                    return new Request<>(null, refusalOf(type, malformed), bytes.length);
                }
                if (objectBytes <= MAX_UNRESERVED_BYTES) {
                    return decode(type, parser, bytes, aliasing);
                }
                Supplier<Request<Q>> later = () -> decode(type, parser, bytes, aliasing);
                return new Request<>(null, null, bytes.length, new Unparsed<>(bytes.length, objectBytes, later));
            }
        };
    }

    /** {@link InputStream#readAllBytes} would make a buffer of 16 KiB for each request. */
    private static byte[] bytesOf(InputStream stream) throws IOException {
        if (!(stream instanceof KnownLength)) {
            return stream.readAllBytes();
        }
        byte[] bytes = new byte[stream.available()];
        int read = stream.readNBytes(bytes, 0, bytes.length);
        if (read < bytes.length) {
            throw new EOFException(
                    String.format(Locale.ROOT, "a message of %d bytes is truncated after %d", bytes.length, read));
        }
        return bytes;
    }

    private static <Q extends MessageLite> Request<Q> decode(
            MethodType type, Parser<Q> parser, byte[] bytes, boolean aliasing) {
        CodedInputStream input = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
        input.enableAliasing(aliasing);
        input.setRecursionLimit(MAX_MESSAGE_DEPTH);
        try {
            Q message = parser.parseFrom(input);
            input.checkLastTagWas(0);
            return new Request<>(message, null, bytes.length);
        } catch (InvalidProtocolBufferException malformed) {
            return new Request<>(null, refusalOf(type, malformed), bytes.length);
        }
    }

    /**
     * A transaction that exceeds the nesting limit is reported as having too many operations,
     * whatever the operation limit.
     */
    private static Status refusalOf(MethodType type, IOException malformed) {
        String why = String.valueOf(malformed.getMessage());
        return why.contains(TOO_DEEP) ? EtcdError.TOO_MANY_OPS.status() : GrpcErrors.unreadable(type, malformed);
    }
}
