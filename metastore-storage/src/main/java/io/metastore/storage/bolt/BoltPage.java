package io.metastore.storage.bolt;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Locale;

/**
 * A parsed branch or leaf page. All offsets are bounds-checked.
 */
final class BoltPage {
    private final long id;
    private final byte[] bytes;
    private final ByteBuffer numbers;
    private final int kind;
    private final int count;

    /** @param bytes the page with its overflow pages; for an inline bucket, the value from its inline page on */
    BoltPage(long id, byte[] bytes) throws BoltException {
        this.id = id;
        this.bytes = bytes;
        this.numbers = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        if (bytes.length < BoltFormat.HEADER_BYTES) {
            throw new BoltException(
                    String.format(Locale.ROOT, "page %d: %d bytes are too few for a page", id, bytes.length));
        }
        this.kind = Short.toUnsignedInt(numbers.getShort(Long.BYTES));
        this.count = Short.toUnsignedInt(numbers.getShort(Long.BYTES + Short.BYTES));
        if (kind != BoltFormat.BRANCH && kind != BoltFormat.LEAF) {
            throw new BoltException(String.format(Locale.ROOT, "page %d: invalid type: %#x", id, kind));
        }
        if (BoltFormat.HEADER_BYTES + (long) count * BoltFormat.ELEMENT_BYTES > bytes.length) {
            throw new BoltException(
                    String.format(Locale.ROOT, "page %d: %d elements do not fit %d bytes", id, count, bytes.length));
        }
        if (kind == BoltFormat.BRANCH && count == 0) {
            throw new BoltException(String.format(Locale.ROOT, "page %d: a branch without children", id));
        }
    }

    /** The length of the header and the element table of a page that starts with these bytes. */
    static int tableBytes(byte[] start) {
        short count = ByteBuffer.wrap(start).order(ByteOrder.LITTLE_ENDIAN).getShort(Long.BYTES + Short.BYTES);
        return elementAt(Short.toUnsignedInt(count));
    }

    /**
     * Returns where the last key or value ends. It needs only the element table. Elements must not overlap, because a
     * small file could then make its reader copy the same bytes thousands of times.
     *
     * @param size the length of the page with its overflow pages
     */
    long usedBytes(long size) throws BoltException {
        long end = elementAt(count);
        long content = end;
        for (int i = 0; i < count; i++) {
            int at = elementAt(i) + (isLeaf() ? Integer.BYTES : 0);
            long length = unsigned(at + Integer.BYTES) + (isLeaf() ? unsigned(at + 2 * Integer.BYTES) : 0);
            end = Math.max(end, elementAt(i) + unsigned(at) + length);
            content += length;
        }
        if (end > size) {
            throw new BoltException(
                    String.format(Locale.ROOT, "page %d: an element reaches to byte %d of %d", id, end, size));
        }
        if (content > end) {
            throw new BoltException(String.format(Locale.ROOT, "page %d: elements overlap", id));
        }
        return end;
    }

    private long unsigned(int at) {
        return Integer.toUnsignedLong(numbers.getInt(at));
    }

    /** The bytes that this object holds. */
    int size() {
        return bytes.length;
    }

    long id() {
        return id;
    }

    boolean isLeaf() {
        return kind == BoltFormat.LEAF;
    }

    int count() {
        return count;
    }

    byte[] key(int index) throws BoltException {
        int at = elementAt(index);
        return isLeaf() ? slice(at, Integer.BYTES, 0, 2 * Integer.BYTES) : slice(at, 0, 0, Integer.BYTES);
    }

    /** The value of a leaf element. */
    byte[] value(int index) throws BoltException {
        int at = elementAt(index);
        long keyLength = Integer.toUnsignedLong(numbers.getInt(at + 2 * Integer.BYTES));
        return slice(at, Integer.BYTES, keyLength, 3 * Integer.BYTES);
    }

    /** Whether the value of a leaf element is a bucket. */
    boolean isBucket(int index) {
        return (numbers.getInt(elementAt(index)) & BoltFormat.IS_BUCKET) != 0;
    }

    /** The child page ID of a branch element. */
    long child(int index) {
        return numbers.getLong(elementAt(index) + 2 * Integer.BYTES);
    }

    private static int elementAt(int index) {
        return BoltFormat.HEADER_BYTES + index * BoltFormat.ELEMENT_BYTES;
    }

    private byte[] slice(int element, int positionAt, long skipped, int lengthAt) throws BoltException {
        long from = element + Integer.toUnsignedLong(numbers.getInt(element + positionAt)) + skipped;
        long to = from + Integer.toUnsignedLong(numbers.getInt(element + lengthAt));
        if (to > bytes.length) {
            throw new BoltException(
                    String.format(Locale.ROOT, "page %d: an element reaches to byte %d of %d", id, to, bytes.length));
        }
        return Arrays.copyOfRange(bytes, (int) from, (int) to);
    }
}
