package io.metastore.storage.watch;

/**
 * The limits of the watch hub.
 * @param maxWatches per member; one stream may use all, because clients multiplex a process's
 * watches on one stream
 * @param maxWatcherBytes queued events per watcher; a single revision may exceed it
 * @param maxStreamBytes queued events per stream
 * @param maxHeldBytes queued events across all streams
 * @param maxReplyBytes events of several revisions that are queued and written together
 * @param maxInboxBytes published changes queued for an event loop
 * @param maxRecentBytes published changes that an event loop retains for slightly lagging watchers
 */
public record WatchConfig(
        int maxWatches,
        int maxWatcherBytes,
        int maxStreamBytes,
        long maxHeldBytes,
        int maxReplyBytes,
        int maxInboxBytes,
        int maxRecentBytes) {

    private static final int KIB = 1 << 10;
    private static final int MIB = 1 << 20;

    /** The limits of a member with a heap of this size. */
    public static WatchConfig forHeap(long heapBytes) {
        return new WatchConfig(
                100_000, MIB, 4 * MIB, Math.clamp(heapBytes / 8, 16L * MIB, 256L * MIB), MIB, 16 * MIB, 2 * MIB);
    }

    /** Small bounds, so that tests reach them. */
    static WatchConfig tiny() {
        return new WatchConfig(100, KIB, 4 * KIB, 64 * KIB, 512, 4 * KIB, KIB);
    }
}
