package io.metastore.storage.mvcc;

/**
 * The creation (+1) or deletion (-1) of a key at a revision.
 */
record LiveDelta(Key key, long revision, int sign) {}
