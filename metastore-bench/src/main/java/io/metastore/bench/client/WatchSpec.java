package io.metastore.bench.client;

/** The parameters of one watcher. A start revision of 0 watches future events only. */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record WatchSpec(byte[] key, byte[] end, long startRevision, boolean prevKv) {
    public static WatchSpec ofKey(byte[] key) {
        return new WatchSpec(key, new byte[0], 0, false);
    }

    public static WatchSpec ofPrefix(byte[] prefix) {
        return new WatchSpec(prefix, Request.prefixEnd(prefix), 0, false);
    }
}
