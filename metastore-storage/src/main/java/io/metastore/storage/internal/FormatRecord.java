package io.metastore.storage.internal;

import java.nio.charset.StandardCharsets;

/** The record in the {@code meta} column family that holds the state's format version. */
public final class FormatRecord {
    /** Set in the version while the state holds part of a batch. A release that cannot roll it back refuses to start. */
    public static final int STAGED = 1 << 16;

    private FormatRecord() {}

    public static byte[] key() {
        return "format".getBytes(StandardCharsets.US_ASCII);
    }
}
