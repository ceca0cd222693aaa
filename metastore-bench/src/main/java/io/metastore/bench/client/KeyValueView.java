package io.metastore.bench.client;

/** A key-value in a client's buffer. It is valid only during the callback that receives it. */
public interface KeyValueView {
    /** Returns a copy of the key. */
    byte[] key();

    long modRevision();

    long version();

    boolean valueEquals(byte[] expected, int offset, int length);

    /** Returns the first four bytes of the value as a big-endian number, or -1 if the value is shorter. */
    int valuePrefix();
}
