package io.metastore.bench.client;

/** The parameters of one watcher.  */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record WatchSpec(byte[] key, byte[] end) {
    public static WatchSpec ofKey(byte[] key) {
        return new WatchSpec(key, new byte[0]);
    }

    public static WatchSpec ofPrefix(byte[] prefix) {
        return new WatchSpec(prefix, Request.prefixEnd(prefix));
    }
}
