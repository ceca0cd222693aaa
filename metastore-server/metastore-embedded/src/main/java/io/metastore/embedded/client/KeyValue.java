package io.metastore.embedded.client;

/** One version of a key. Immutable. */
public interface KeyValue {
    /** Returns the key, decoded as UTF-8. */
    String key();

    /** Returns a copy of the key's bytes. Other etcd clients can write keys that are not UTF-8. */
    byte[] keyBytes();

    /** Returns the value, decoded as UTF-8. */
    String value();

    /** Returns a copy of the value's bytes. */
    byte[] valueBytes();

    /** Returns the revision that created the key. */
    long createRevision();

    /** Returns the revision that wrote this version. */
    long modRevision();

    /** Returns the number of puts since the key was created, starting at 1. */
    long version();

    /** Returns the ID of the key's lease, or 0 if it has none. */
    long leaseId();
}
