package io.metastore.server.internal.services.gateway;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * Incrementally splits a request body into consecutive JSON values.
 */
final class JsonValues {
    private static final int FIRST_BYTES = 256;
    private static final byte[] NONE = new byte[0];

    private final JsonScanner scanner = new JsonScanner();
    private byte[] bytes = NONE;
    private int start;
    private int scanned;
    private int end;

    /** The location of one value in the buffer. It is valid until more bytes arrive. */
    static final class Value {
        private final byte[] bytes;
        private final int from;
        private final int to;

        private Value(byte[] bytes, int from, int to) {
            this.bytes = bytes;
            this.from = from;
            this.to = to;
        }

        byte[] bytes() {
            return bytes;
        }

        int from() {
            return from;
        }

        /** Exclusive. */
        int to() {
            return to;
        }
    }

    /** The number of bytes received but not yet consumed. */
    int held() {
        return end - start;
    }

    /** The allocated size of the buffer in bytes. */
    int capacity() {
        return bytes.length;
    }

    /** Discards the buffered bytes. A value that was already returned stays valid. */
    void clear() {
        bytes = NONE;
        start = 0;
        scanned = 0;
        end = 0;
    }

    void add(ByteBuf more) {
        int length = more.readableBytes();
        if (bytes.length - end < length) {
            ensureCapacity(length);
        }
        more.readBytes(bytes, end, length);
        end += length;
    }

    private void ensureCapacity(int length) {
        int held = end - start;
        byte[] target = bytes;
        if (bytes.length - held < length) {
            target = new byte[Math.max(FIRST_BYTES, held + length + Math.clamp(held - length, 0, 1 << 20))];
        }
        System.arraycopy(bytes, start, target, 0, held);
        bytes = target;
        scanned -= start;
        start = 0;
        end = held;
    }

    /**
     * Returns the next value, or null if no complete value is buffered.
     *
     * @param ended whether the input is complete
     * @throws JsonException if the JSON is invalid or truncated
     */
    @Nullable
    Value next(boolean ended) throws JsonException {
        int to = scanner.scan(bytes, scanned, end);
        if (to < 0) {
            scanned = end;
            if (!ended || !scanner.begun()) {
                return null;
            }
            if (!scanner.mayEnd()) {
                throw new JsonException("unexpected EOF");
            }
            to = end;
        }
        int from = start;
        while (JsonScanner.isSpace(bytes[from])) {
            from++;
        }
        start = to;
        scanned = to;
        scanner.reset();
        return new Value(bytes, from, to);
    }
}
