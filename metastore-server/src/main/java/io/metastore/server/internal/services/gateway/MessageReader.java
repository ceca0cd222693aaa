package io.metastore.server.internal.services.gateway;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import io.metastore.server.internal.services.gateway.JsonTokens.Kind;
import io.metastore.server.internal.services.gateway.MessageShape.Field;
import io.metastore.server.internal.services.grpc.wire.Request;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.BitSet;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Converts JSON to an encoded message, without building its objects. It has the rules and error texts of Go's protobuf with DiscardUnknown
 * (Go: protobuf/encoding/protojson). It accepts proto or JSON field names, 64-bit numbers as
 * strings, either base64 alphabet with or without padding, and enums by name or number. Unknown
 * fields and enum names are skipped.
 */
final class MessageReader {
    private static final BigInteger UINT64_MAX =
            BigInteger.ONE.shiftLeft(Long.SIZE).subtract(BigInteger.ONE);
    private static final long UINT32_MAX = 0xffff_ffffL;

    private final JsonTokens tokens;
    private final MessageBytes target;
    private int depth;

    private MessageReader(JsonTokens tokens, MessageBytes target) {
        this.tokens = tokens;
        this.target = target;
    }

    /** The message exceeds the nesting limit. */
    static final class TooDeepException extends Exception {
        private static final long serialVersionUID = 1L;

        TooDeepException() {
            super("too deep", null, false, false);
        }
    }

    /**
     * Reads a message.
     *
     * @param maxBytes the size past which the message is only measured
     * @throws JsonException if the value does not match the message type
     */
    static MessageBytes read(JsonValues.Value value, MessageShape shape, int maxBytes)
            throws JsonException, TooDeepException {
        MessageBytes target = new MessageBytes(value.to() - value.from(), maxBytes);
        new MessageReader(new JsonTokens(value), target).readMessage(shape);
        return target;
    }

    private void readMessage(MessageShape shape) throws JsonException, TooDeepException {
        if (tokens.next() != Kind.OBJECT) {
            throw tokens.unexpected();
        }
        depth++;
        if (depth > Request.MAX_MESSAGE_DEPTH) {
            throw new TooDeepException();
        }
        BitSet seen = new BitSet();
        BitSet seenOneofs = new BitSet();
        while (tokens.next() != Kind.OBJECT_END) {
            int position = tokens.position();
            Field field = shape.named(tokens.text());
            if (field == null) {
                tokens.skipValue();
                continue;
            }
            FieldDescriptor descriptor = field.descriptor();
            if (seen.get(descriptor.getIndex())) {
                throw tokens.failure(position, "duplicate field " + tokens.raw());
            }
            seen.set(descriptor.getIndex());
            if (tokens.peek() == Kind.NULL) {
                tokens.next();
                continue;
            }
            if (descriptor.isRepeated()) {
                readList(field);
                continue;
            }
            OneofDescriptor oneof = descriptor.getContainingOneof();
            if (oneof != null) {
                if (seenOneofs.get(oneof.getIndex())) {
                    throw tokens.failure(
                            position,
                            "error parsing %s, oneof %s is already set".formatted(tokens.raw(), oneof.getFullName()));
                }
                seenOneofs.set(oneof.getIndex());
            }
            readValue(field);
        }
        depth--;
    }

    private void readList(Field field) throws JsonException, TooDeepException {
        if (tokens.next() != Kind.ARRAY) {
            throw tokens.unexpected();
        }
        if (field.descriptor().isPacked()) {
            readPacked(field.descriptor());
        }
        while (tokens.peek() != Kind.ARRAY_END) {
            readValue(field);
        }
        tokens.next();
    }

    private void readPacked(FieldDescriptor field) throws JsonException {
        long start = -1;
        while (tokens.peek() != Kind.ARRAY_END) {
            if (readScalar(field) instanceof Number number) {
                start = start < 0 ? target.open(field.getNumber()) : start;
                target.varint(number.longValue());
            }
        }
        if (start >= 0) {
            target.close(start);
        }
    }

    private void readValue(Field field) throws JsonException, TooDeepException {
        FieldDescriptor descriptor = field.descriptor();
        if (field.holdsMessages()) {
            long start = target.open(descriptor.getNumber());
            readMessage(field.messageShape());
            target.close(start);
            return;
        }
        Object value = readScalar(descriptor);
        boolean keepsDefault = descriptor.hasPresence() || descriptor.isRepeated();
        if (value instanceof ByteBuffer bytes && (keepsDefault || bytes.hasRemaining())) {
            target.bytes(descriptor.getNumber(), bytes);
        } else if (value instanceof Long number && (keepsDefault || number != 0)) {
            target.number(descriptor.getNumber(), number);
        }
    }

    /** Returns a {@code Long} or a {@code ByteBuffer}, or null if the value is skipped. */
    private @Nullable Object readScalar(FieldDescriptor field) throws JsonException {
        Kind kind = tokens.next();
        if (field.getType() == FieldDescriptor.Type.ENUM && kind == Kind.STRING) {
            EnumValueDescriptor named = field.getEnumType().findValueByName(tokens.text());
            return named == null ? null : (Object) (long) named.getNumber();
        }
        Object value = switch (field.getType()) {
            case BOOL -> kind == Kind.TRUE ? (Object) 1L : kind == Kind.FALSE ? (Object) 0L : null;
            case STRING -> kind == Kind.STRING ? tokens.content() : null;
            case BYTES -> kind == Kind.STRING ? base64(tokens.content()) : null;
            case ENUM -> kind == Kind.NUMBER ? narrow(number(kind), Integer.MIN_VALUE, Integer.MAX_VALUE) : null;
            case INT32 -> narrow(number(kind), Integer.MIN_VALUE, Integer.MAX_VALUE);
            case UINT32 -> narrow(number(kind), 0, UINT32_MAX);
            case INT64 -> narrow(number(kind), Long.MIN_VALUE, Long.MAX_VALUE);
            default -> unsigned(number(kind));
        };
        if (value == null) {
            throw tokens.failure(
                    tokens.position(),
                    "invalid value for %s field %s: %s"
                            .formatted(
                                    field.getType().name().toLowerCase(Locale.ROOT),
                                    field.getJsonName(),
                                    tokens.raw()));
        }
        return value;
    }

    private @Nullable BigInteger number(Kind kind) throws JsonException {
        return switch (kind) {
            case NUMBER -> JsonNumbers.integer(tokens.raw());
            case STRING -> JsonNumbers.integerIn(tokens.text());
            default -> null;
        };
    }

    private static @Nullable Object narrow(@Nullable BigInteger number, long min, long max) {
        if (number == null || number.bitLength() >= Long.SIZE) {
            return null;
        }
        long value = number.longValue();
        return value < min || value > max ? null : (Object) value;
    }

    private static @Nullable Object unsigned(@Nullable BigInteger number) {
        return number == null || number.signum() < 0 || number.compareTo(UINT64_MAX) > 0
                ? null
                : (Object) number.longValue();
    }

    /** Returns null if the text is not valid base64. */
    @SuppressWarnings("ByteBufferBackingArray") // JsonTokens wraps whole arrays, so positions are array indexes
    private static @Nullable ByteBuffer base64(ByteBuffer text) {
        boolean padded = text.remaining() % 4 == 0;
        boolean urlSafe = false;
        boolean hasPadding = false;
        byte[] bytes = text.array();
        int end = text.position();
        // Only an escape gives a line break, so bytes move only in a copy of the body.
        for (int at = end; at < text.limit(); at++) {
            byte next = bytes[at];
            urlSafe |= next == '-' || next == '_';
            hasPadding |= next == '=';
            if (next != '\n' && next != '\r') {
                bytes[end++] = next;
            }
        }
        text.limit(end);
        // Java always accepts unpadded text; Go only if the original length is not a multiple of four.
        if (padded ? text.remaining() % 4 != 0 : hasPadding) {
            return null;
        }
        try {
            return (urlSafe ? Base64.getUrlDecoder() : Base64.getDecoder()).decode(text);
        } catch (IllegalArgumentException malformed) {
            return null;
        }
    }
}
