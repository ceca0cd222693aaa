package io.metastore.storage.mvcc;

/**
 * The approximate number and total length of the live keys in a range.
 */
public record RangeSize(long keys, long keyBytes) {}
