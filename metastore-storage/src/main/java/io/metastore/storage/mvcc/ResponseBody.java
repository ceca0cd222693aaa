package io.metastore.storage.mvcc;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;

/** The bytes of a response message after its header field. Immutable; made of stored bytes, nothing parsed. */
public interface ResponseBody {

    /**
     * The maximum message size of grpc-go, and thus etcd, minus an allowance for the fields around
     * the body.
     */
    int MAX_BYTES = Integer.MAX_VALUE - (64 << 10);

    /**
     * The empty body. It has its own class to avoid a class initialization deadlock between this
     * interface and another implementation (JLS 12.4.2).
     */
    ResponseBody EMPTY = new ResponseBody() {
        @Override
        public long size() {
            return 0;
        }

        @Override
        public void writeTo(OutputStream target) {}
    };

    /**
     * The size in bytes. A body above {@link #MAX_BYTES} cannot be sent and has no content. It
     * exists because its creator may have been changing the state and could not abort.
     */
    long size();

    void writeTo(OutputStream target) throws IOException;

    /**
     * Returns the body as one array, for tests and parsing.
     */
    default byte[] toByteArray() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(Math.toIntExact(size()));
        try {
            writeTo(bytes);
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return bytes.toByteArray();
    }
}
