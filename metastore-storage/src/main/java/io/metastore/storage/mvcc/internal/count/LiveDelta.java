package io.metastore.storage.mvcc.internal.count;

import io.metastore.storage.mvcc.Key;

/** The creation (+1) or deletion (-1) of a key at a revision, or the sum of those in one of the {@link CountBlocks}. */
public record LiveDelta(Key key, long revision, int sign) {}
