package io.metastore.storage.mvcc;

import io.metastore.storage.mvcc.internal.record.KeyVersion;
import io.metastore.storage.mvcc.internal.record.SingleBody;
import io.metastore.storage.mvcc.internal.record.Varints;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.Locale;

/**
 * Builds a {@link ResponseBody} from small fields and references to stored bytes, without copying
 * those. Fields are written in call order, and proto3 defaults are omitted. A body too large to
 * send is only measured. Single-use and not thread-safe.
 */
public final class BodyBuilder {
    private static final int WIRE_VARINT = 0;
    private static final int WIRE_BYTES = 2;
    // Each part costs a call into the transport, so a long body copies short fields together.
    private static final int MANY_PARTS = 16;
    private static final int MAX_COPIED_BYTES = 256;

    private byte[][] parts;
    private int[] offsets;
    private int[] lengths;
    private int count;
    private long size;

    private byte[] small = new byte[64];
    private int smallStart;
    private int smallEnd;

    public BodyBuilder() {
        this(2);
    }

    /**
     * @param expectedParts the approximate number of stored values
     */
    public BodyBuilder(int expectedParts) {
        parts = new byte[2 * expectedParts + 1][];
        offsets = new int[parts.length];
        lengths = new int[parts.length];
    }

    public BodyBuilder bool(int field, boolean value) {
        return varint(field, value ? 1 : 0);
    }

    public BodyBuilder varint(int field, long value) {
        if (value != 0) {
            tag(field, WIRE_VARINT);
            number(value);
        }
        return this;
    }

    /** Adds the marshaled KeyValue of a key version that is not a tombstone. */
    public BodyBuilder message(int field, Head head) {
        KeyVersion full = head.stored.full();
        return message(field, full.buffer(), full.offset(), full.keyValueLength());
    }

    public BodyBuilder message(int field, byte[] bytes) {
        return message(field, bytes, 0, bytes.length);
    }

    public BodyBuilder message(int field, byte[] bytes, int offset, int length) {
        open(field, length);
        append(bytes, offset, length);
        return this;
    }

    /**
     * Adds a message that consists of the given bytes followed by a body.
     */
    public BodyBuilder message(int field, byte[] header, ResponseBody rest) {
        open(field, header.length + rest.size());
        append(header, 0, header.length);
        return body(rest);
    }

    /**
     * Starts a nested message. The next {@code length} bytes added are its fields.
     */
    public BodyBuilder open(int field, long length) {
        tag(field, WIRE_BYTES);
        number(length);
        return this;
    }

    /** Fields that are marshaled already. */
    public BodyBuilder raw(byte[] fields) {
        append(fields, 0, fields.length);
        return this;
    }

    public BodyBuilder raw(byte[] fields, int offset, int length) {
        append(fields, offset, length);
        return this;
    }

    /** The fields of another body. */
    public BodyBuilder body(ResponseBody that) {
        if (that instanceof Parts other) {
            if (other.size > ResponseBody.MAX_BYTES) {
                size += other.size;
            }
            for (int i = 0; i < other.parts.length; i++) {
                append(other.parts[i], other.offsets[i], other.lengths[i]);
            }
        } else if (that instanceof SingleBody single) {
            single.forEachPart(this::append);
        } else if (that.size() > 0) {
            byte[] bytes = that.toByteArray();
            append(bytes, 0, bytes.length);
        }
        return this;
    }

    public ResponseBody build() {
        endSmall();
        if (size > ResponseBody.MAX_BYTES) {
            count = 0;
        }
        return new Parts(
                Arrays.copyOf(parts, count), Arrays.copyOf(offsets, count), Arrays.copyOf(lengths, count), size);
    }

    private void tag(int field, int wireType) {
        number(((long) field << 3) | wireType);
    }

    private void number(long value) {
        reserve(Varints.MAX_BYTES);
        smallEnd = Varints.put(small, smallEnd, value);
    }

    private void reserve(int length) {
        if (small.length - smallEnd < length) {
            endSmall();
            small = new byte[Math.min(8192, 2 * Math.max(length, small.length))];
            smallStart = 0;
            smallEnd = 0;
        }
    }

    private void append(byte[] bytes, int offset, int length) {
        if (length <= MAX_COPIED_BYTES && count >= MANY_PARTS) {
            reserve(length);
            System.arraycopy(bytes, offset, small, smallEnd, length);
            smallEnd += length;
        } else if (length > 0) {
            endSmall();
            part(bytes, offset, length);
        }
    }

    private void endSmall() {
        if (smallEnd > smallStart) {
            part(small, smallStart, smallEnd - smallStart);
            smallStart = smallEnd;
        }
    }

    private void part(byte[] bytes, int offset, int length) {
        size += length;
        if (size > ResponseBody.MAX_BYTES) {
            return;
        }
        if (count == parts.length) {
            parts = Arrays.copyOf(parts, 2 * count);
            offsets = Arrays.copyOf(offsets, 2 * count);
            lengths = Arrays.copyOf(lengths, 2 * count);
        }
        parts[count] = bytes;
        offsets[count] = offset;
        lengths[count] = length;
        count++;
    }

    private static final class Parts implements ResponseBody {
        private final byte[][] parts;
        private final int[] offsets;
        private final int[] lengths;
        private final long size;

        Parts(byte[][] parts, int[] offsets, int[] lengths, long size) {
            this.parts = parts;
            this.offsets = offsets;
            this.lengths = lengths;
            this.size = size;
        }

        @Override
        public long size() {
            return size;
        }

        @Override
        public void writeTo(OutputStream target) throws IOException {
            if (size > ResponseBody.MAX_BYTES) {
                throw new IOException(String.format(Locale.ROOT, "a body of %d bytes is too large to send", size));
            }
            for (int i = 0; i < parts.length; i++) {
                target.write(parts[i], offsets[i], lengths[i]);
            }
        }
    }
}
