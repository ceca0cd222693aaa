package io.metastore.storage.mvcc.internal.record;

/** Aborts a read on an event loop that needs the disk or too much time. Never leaves the store. */
public final class WouldBlockException extends RuntimeException {
    @SuppressWarnings("StaticAssignmentOfThrowable") // immutable: no stack trace, cause or suppressed exceptions
    public static final WouldBlockException INSTANCE = new WouldBlockException();

    private static final long serialVersionUID = 1L;

    private WouldBlockException() {
        super(null, null, false, false);
    }
}
