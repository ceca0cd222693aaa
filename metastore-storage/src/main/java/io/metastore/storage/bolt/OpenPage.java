package io.metastore.storage.bolt;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Locale;

/** A leaf or branch page that is being filled. */
final class OpenPage {
    private static final int FIRST_ELEMENTS = 64;

    private final int kind;
    private byte[] firstKey = {};
    private int count;

    // Per element: its flags or child page ID, and its key and value lengths.
    private long[] numbers = {};
    private int[] keyLengths = {};
    private int[] valueLengths = {};

    /** Keys and values, one after the other. */
    private byte[] body = {};

    private int bodyBytes;

    /** @param kind {@link BoltFormat#LEAF} or {@link BoltFormat#BRANCH} */
    OpenPage(int kind) {
        this.kind = kind;
    }

    int count() {
        return count;
    }

    byte[] firstKey() {
        return firstKey;
    }

    /** The total size of the elements, including their keys and values. */
    long entryBytes() {
        return (long) count * BoltFormat.ELEMENT_BYTES + bodyBytes;
    }

    /** The number of file pages needed, including overflow pages. */
    long pages() {
        return BoltSize.pagesOf(BoltFormat.HEADER_BYTES + entryBytes());
    }

    /**
     * Adds an element.
     *
     * @param number a leaf element's flags, or a branch element's child page
     */
    void add(long number, byte[] key, byte[] value, int valueStart, int valueLength) {
        if (count == 0) {
            firstKey = key.clone();
        }
        if (count == numbers.length) {
            int more = Math.max(FIRST_ELEMENTS, 2 * count);
            numbers = Arrays.copyOf(numbers, more);
            keyLengths = Arrays.copyOf(keyLengths, more);
            valueLengths = Arrays.copyOf(valueLengths, more);
        }
        numbers[count] = number;
        keyLengths[count] = key.length;
        valueLengths[count] = valueLength;
        count++;
        int end = Math.addExact(bodyBytes, key.length + valueLength);
        if (end > body.length) {
            body = Arrays.copyOf(body, (int) Math.min(Integer.MAX_VALUE - 8, Math.max(end, 2L * body.length)));
        }
        System.arraycopy(key, 0, body, bodyBytes, key.length);
        System.arraycopy(value, valueStart, body, bodyBytes + key.length, valueLength);
        bodyBytes = end;
    }

    /**
     * Writes this page, padded to {@code pages} file pages, and returns its ID. Do not modify it until the output has
     * been read.
     */
    long writeTo(PageOutput output, long pages) {
        if (count >= BoltFormat.COUNT_FOLLOWS) {
            throw new IllegalStateException(String.format(Locale.ROOT, "%d elements are too many for a page", count));
        }
        int elementBytes = count * BoltFormat.ELEMENT_BYTES;
        ByteBuffer elements = ByteBuffer.allocate(elementBytes).order(ByteOrder.LITTLE_ENDIAN);
        int dataAt = elementBytes;
        for (int i = 0; i < count; i++) {
            int position = dataAt - i * BoltFormat.ELEMENT_BYTES;
            if (kind == BoltFormat.LEAF) {
                elements.putInt((int) numbers[i])
                        .putInt(position)
                        .putInt(keyLengths[i])
                        .putInt(valueLengths[i]);
            } else {
                elements.putInt(position).putInt(keyLengths[i]).putLong(numbers[i]);
            }
            dataAt += keyLengths[i] + valueLengths[i];
        }
        return output.page(kind, count, pages, elements.flip(), ByteBuffer.wrap(body, 0, bodyBytes));
    }

    void clear() {
        count = 0;
        bodyBytes = 0;
        firstKey = new byte[0];
    }
}
