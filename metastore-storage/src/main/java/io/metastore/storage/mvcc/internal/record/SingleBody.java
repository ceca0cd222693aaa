package io.metastore.storage.mvcc.internal.record;

import io.metastore.storage.mvcc.ResponseBody;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;

/**
 * The body of the most common response: one stored KeyValue, and a count of one.
 */
public final class SingleBody implements ResponseBody {
    /** Receives the stored bytes themselves, and must not change them. */
    public interface PartConsumer {
        void accept(byte[] bytes, int offset, int length);
    }

    private static final byte KVS = (2 << 3) | 2;
    private static final byte[] COUNT_OF_ONE = {4 << 3, 1};

    private final byte[] start;
    private final byte[] buffer;
    private final int offset;
    private final int length;

    private SingleBody(byte[] start, byte[] buffer, int offset, int length) {
        this.start = start;
        this.buffer = buffer;
        this.offset = offset;
        this.length = length;
    }

    public static SingleBody of(KeyVersion version) {
        int length = version.keyValueLength();
        byte[] start = new byte[1 + Varints.size(length)];
        start[0] = KVS;
        Varints.put(start, 1, length);
        return new SingleBody(start, version.buffer(), version.offset(), length);
    }

    @Override
    public long size() {
        return (long) start.length + length + COUNT_OF_ONE.length;
    }

    @Override
    public void writeTo(OutputStream target) throws IOException {
        target.write(start);
        target.write(buffer, offset, length);
        target.write(COUNT_OF_ONE);
    }

    public void forEachPart(PartConsumer consumer) {
        consumer.accept(start, 0, start.length);
        consumer.accept(buffer, offset, length);
        consumer.accept(COUNT_OF_ONE, 0, COUNT_OF_ONE.length);
    }

    @Override
    public String toString() {
        return Arrays.toString(toByteArray());
    }
}
