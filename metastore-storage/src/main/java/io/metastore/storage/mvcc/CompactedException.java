package io.metastore.storage.mvcc;

/**
 * A read requested history below the compact revision. This is an expected result, so it has no
 * stack trace.
 */
public final class CompactedException extends Exception {
    private static final long serialVersionUID = 1L;

    private final long compactRevision;

    public CompactedException(long compactRevision) {
        super("compacted up to " + compactRevision, null, false, false);
        this.compactRevision = compactRevision;
    }

    public long compactRevision() {
        return compactRevision;
    }
}
