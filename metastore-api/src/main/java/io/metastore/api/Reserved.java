package io.metastore.api;

import com.google.protobuf.ByteString;
import java.util.HexFormat;
import java.util.random.RandomGenerator;

/**
 * The keys and lease IDs that the Java client reserves for its own records. To etcd they are ordinary. MetaStore lets every writer
 * use a marker whose key it knows, and accepts small records on a reserved lease in a full store. Internal to the server and its
 * Java client.
 */
public final class Reserved {
    /** Starts with U+10FFFF, the last code point, so these keys are text and follow the text keys of applications. */
    public static final ByteString PREFIX = ByteString.copyFromUtf8("\uDBFF\uDFFFmetastore/");

    public static final ByteString PREFIX_END = ByteString.copyFromUtf8("\uDBFF\uDFFFmetastore0");

    /** The largest value of a record. */
    public static final int MAX_VALUE_BYTES = 64;

    /** Ends a marker's value if its transaction adds a job, and so must leave space for the consumers. */
    public static final ByteString ADDS_JOB = ByteString.copyFromUtf8("+");

    /** A filter of a watch, which etcd ignores. MetaStore then omits values that are larger than a record. */
    public static final int OMIT_LARGE_VALUES = 1001;

    private static final int MARKER_SECRET_BYTES = 16;
    private static final long LEASE_TAG = 0x6d73;
    private static final int LEASE_SECRET_BITS = 48;

    private Reserved() {}

    /** Returns a key that nobody can guess, if the generator is secure. */
    public static ByteString newMarker(RandomGenerator random) {
        byte[] secret = new byte[MARKER_SECRET_BYTES];
        random.nextBytes(secret);
        return PREFIX.concat(ByteString.copyFromUtf8(HexFormat.of().formatHex(secret)));
    }

    public static boolean isMarker(ByteString key) {
        return key.size() == PREFIX.size() + 2 * MARKER_SECRET_BYTES && key.startsWith(PREFIX);
    }

    public static long newLeaseId(RandomGenerator random) {
        return LEASE_TAG << LEASE_SECRET_BITS | random.nextLong(1L << LEASE_SECRET_BITS);
    }

    public static boolean isLease(long id) {
        return id >>> LEASE_SECRET_BITS == LEASE_TAG;
    }
}
