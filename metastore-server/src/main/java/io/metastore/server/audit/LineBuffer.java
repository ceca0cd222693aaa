package io.metastore.server.audit;

import com.google.protobuf.ByteString;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A growable byte buffer for JSON lines or binary notes (little-endian). It is reused, so a line
 * creates no garbage. Not thread-safe.
 */
final class LineBuffer {
    private static final byte[] HEX = "0123456789abcdef".getBytes(StandardCharsets.US_ASCII);
    private static final int MAX_NUMBER_BYTES = 20;
    /** The maximum number of digits in a non-negative long. */
    private static final int MAX_DIGITS = 19;
    /** The pairs 00 to 99. Numbers are written two digits at a time, because division dominates the cost. */
    private static final byte[] PAIRS = pairs();
    /** Multiplying a byte by this repeats it in all eight bytes of a long. */
    private static final long BYTE_BROADCAST = 0x0101_0101_0101_0101L;

    private static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private byte[] bytes;
    private int size;

    LineBuffer(int capacity) {
        bytes = new byte[capacity];
    }

    private static byte[] pairs() {
        byte[] pairs = new byte[200];
        for (int i = 0; i < 100; i++) {
            pairs[2 * i] = (byte) ('0' + i / 10);
            pairs[2 * i + 1] = (byte) ('0' + i % 10);
        }
        return pairs;
    }

    byte[] array() {
        return bytes;
    }

    int size() {
        return size;
    }

    /** Discards everything after the first {@code length} bytes. */
    void truncate(int length) {
        size = length;
    }

    /** Releases the extra memory that long lines needed. */
    void shrinkTo(int capacity) {
        if (bytes.length > capacity) {
            bytes = Arrays.copyOf(bytes, capacity);
        }
    }

    byte[] toByteArray() {
        return Arrays.copyOf(bytes, size);
    }

    private void ensureCapacity(int more) {
        if (bytes.length - size < more) {
            bytes = Arrays.copyOf(bytes, Math.max(bytes.length * 2, size + more));
        }
    }

    /** Appends ASCII text that needs no JSON escaping. */
    @SuppressWarnings("deprecation") // bulk-copies the low byte of each character, which suffices for ASCII
    LineBuffer raw(String text) {
        int length = text.length();
        ensureCapacity(length);
        text.getBytes(0, length, bytes, size);
        size += length;
        return this;
    }

    /** Appends one ASCII character unescaped, which is much cheaper than a bulk copy. */
    LineBuffer raw(char ascii) {
        ensureCapacity(1);
        put(ascii);
        return this;
    }

    LineBuffer raw(byte[] json) {
        return raw(json, 0, json.length);
    }

    /** Appends the contents of another buffer. */
    LineBuffer raw(LineBuffer other) {
        return raw(other.bytes, 0, other.size);
    }

    LineBuffer raw(byte[] json, int from, int length) {
        ensureCapacity(length);
        System.arraycopy(json, from, bytes, size, length);
        size += length;
        return this;
    }

    LineBuffer fixed64(long value) {
        ensureCapacity(Long.BYTES);
        LONGS.set(bytes, size, value);
        size += Long.BYTES;
        return this;
    }

    long fixed64At(int position) {
        return (long) LONGS.get(bytes, position);
    }

    /** Appends a type byte, a four-byte length and the raw content. */
    void counted(char mark, ByteString content) {
        int length = content.size();
        ensureCapacity(1 + Integer.BYTES + length);
        put(mark);
        INTS.set(bytes, size, length);
        content.copyTo(bytes, size + Integer.BYTES);
        size += Integer.BYTES + length;
    }

    int countAt(int position) {
        return (int) INTS.get(bytes, position);
    }

    /** Reserves four bytes for a length prefix. Returns the argument for {@link #endCounted}. */
    int beginCounted() {
        ensureCapacity(Integer.BYTES);
        size += Integer.BYTES;
        return size;
    }

    void endCounted(int startOffset) {
        INTS.set(bytes, startOffset - Integer.BYTES, size - startOffset);
    }

    private void put(int octet) {
        bytes[size++] = (byte) octet;
    }

    LineBuffer number(long value) {
        ensureCapacity(MAX_NUMBER_BYTES);
        if (value < 0) {
            return raw(Long.toString(value));
        }
        int digits = 1;
        for (long least = 10; digits < MAX_DIGITS && value >= least; least *= 10) {
            digits++;
        }
        return digits(value, digits);
    }

    /** Appends the last digits of a non-negative number, padded with leading zeros. */
    LineBuffer digits(long value, int digits) {
        ensureCapacity(digits);
        long rest = value;
        int end = size + digits;
        for (; end - size > 1; end -= 2) {
            int pair = 2 * (int) (rest % 100);
            bytes[end - 2] = PAIRS[pair];
            bytes[end - 1] = PAIRS[pair + 1];
            rest /= 100;
        }
        if (end > size) {
            bytes[size] = (byte) ('0' + rest % 10);
        }
        size += digits;
        return this;
    }

    /** Appends a quoted JSON string. */
    LineBuffer text(String text) {
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        ensureCapacity(2 + 6 * utf8.length);
        put('"');
        for (byte octet : utf8) {
            if (octet == '"' || octet == '\\') {
                put('\\');
                put(octet);
            } else if ((octet >= 0 && octet < 0x20) || octet == 0x7f) {
                raw("\\u00").hex(octet);
            } else {
                put(octet);
            }
        }
        put('"');
        return this;
    }

    /**
     * Appends a quoted key. Bytes other than printable ASCII become {@code \xNN}, and a backslash is doubled. JSON
     * escaping then doubles every backslash again.
     */
    LineBuffer key(ByteString key, int length) {
        ensureCapacity(2 + 5 * length);
        put('"');
        (length == key.size() ? key : key.substring(0, length)).copyTo(bytes, size);
        if (copyPlain(bytes, size, length)) {
            size += length;
        } else {
            for (int i = 0; i < length; i++) {
                escape(key.byteAt(i));
            }
        }
        put('"');
        return this;
    }

    /** Appends a range of an array as a quoted, escaped key. */
    LineBuffer key(byte[] key, int from, int length) {
        ensureCapacity(2 + 5 * length);
        put('"');
        if (copyPlain(key, from, length)) {
            size += length;
        } else {
            for (int i = 0; i < length; i++) {
                escape(key[from + i]);
            }
        }
        put('"');
        return this;
    }

    /**
     * Copies a key after the buffer's contents, eight bytes at a time. Returns false if the key is shorter than that or
     * needs escaping.
     */
    private boolean copyPlain(byte[] key, int from, int length) {
        int last = length - Long.BYTES;
        if (last < 0) {
            return false;
        }
        for (int at = 0; ; at = Math.min(at + Long.BYTES, last)) {
            long eight = (long) LONGS.get(key, from + at);
            if (!isPlain(eight)) {
                return false;
            }
            LONGS.set(bytes, size + at, eight);
            if (at == last) {
                return true;
            }
        }
    }

    /**
     * Whether none of eight packed bytes needs escaping. Each variable has the high bit set in the bytes of the kind
     * that it names. Only such a byte carries into the next.
     */
    private static boolean isPlain(long eight) {
        long control = eight - ' ' * BYTE_BROADCAST;
        long deleteAndAbove = eight | (eight + BYTE_BROADCAST);
        long quote = (eight ^ ('"' * BYTE_BROADCAST)) - BYTE_BROADCAST;
        long backslash = (eight ^ ('\\' * BYTE_BROADCAST)) - BYTE_BROADCAST;
        return ((control | deleteAndAbove | quote | backslash) & (BYTE_BROADCAST << 7)) == 0;
    }

    private void escape(byte octet) {
        if (octet == '\\') {
            raw("\\\\\\\\");
        } else if (octet == '"') {
            raw("\\\"");
        } else if (octet < 0x20 || octet == 0x7f) {
            raw("\\\\x").hex(octet);
        } else {
            put(octet);
        }
    }

    private void hex(byte octet) {
        put(HEX[(octet >> 4) & 0xf]);
        put(HEX[octet & 0xf]);
    }
}
