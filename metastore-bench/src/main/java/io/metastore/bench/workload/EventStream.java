package io.metastore.bench.workload;

import io.metastore.bench.client.http2.Http2Connection;
import io.metastore.bench.load.WatchStream;

/** Watchers on one stream of our own client. Event loop only. */
final class EventStream extends WatchStream {
    private final int first;
    private final EventCheck check;

    /** @param first number of the first of its watchers */
    EventStream(
            Http2Connection connection, int first, int watchers, Watched watched, boolean prefix, EventCheck check) {
        super(connection, watchers, watcher -> watched.key(first + watcher), prefix);
        this.first = first;
        this.check = check;
    }

    @Override
    protected void onCreated() {
        check.created();
    }

    @Override
    protected void onEvent(int watchId, boolean put, long revision, byte[] bytes, int start, int end, long nowNanos) {
        int watcher = isWatcher(watchId) ? first + watchId - 1 : EventCheck.NOBODY;
        check.event(watcher, put, revision, bytes, start, end, nowNanos);
    }

    @Override
    protected void onLost(String why) {
        check.lost(why);
    }
}
