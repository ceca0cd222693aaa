package io.metastore.embedded.client;

/** A won election, compatible with {@code etcdctl elect}: a lock with a published value. Closing it resigns. */
public interface Leadership extends Lock {
    /** Replaces the published value, and blocks until that is committed. Returns false if the leadership is lost. */
    boolean proclaim(String value);
}
