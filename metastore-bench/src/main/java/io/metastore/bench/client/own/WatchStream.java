package io.metastore.bench.client.own;

import io.metastore.bench.client.WatchListener;
import io.metastore.bench.client.WatchSpec;
import io.metastore.bench.client.http2.GrpcStream;
import io.metastore.bench.client.http2.Http2Connection;
import java.util.List;

/** One watch stream: creates its watchers and decodes their responses in place. Event loop only. */
final class WatchStream extends GrpcStream {
    private final Http2Connection connection;
    private final List<WatchSpec> watchers;
    private final int firstIndex;
    private final WatchListener listener;
    private final ProtoCursor response = new ProtoCursor();
    private final ProtoCursor event = new ProtoCursor();
    private final EncodedKeyValue kv = new EncodedKeyValue();

    /** The listener knows the watchers by consecutive indexes that start at {@code firstIndex}. */
    WatchStream(Http2Connection connection, List<WatchSpec> watchers, int firstIndex, WatchListener listener) {
        this.connection = connection;
        this.watchers = watchers;
        this.firstIndex = firstIndex;
        this.listener = listener;
    }

    void open() {
        if (!connection.open("/etcdserverpb.Watch/Watch", this)) {
            listener.onFailure("connection lost: " + connection.lost());
            return;
        }
        for (int i = 0; i < watchers.size(); i++) {
            int index = i;
            // IDs start at 1, because 0 asks the server to choose.
            connection.send(this, out -> RequestEncoder.createWatch(watchers.get(index), index + 1, out));
        }
    }

    void cancel() {
        connection.cancel(this);
    }

    @Override
    protected void onMessage(byte[] bytes, int offset, int length) {
        long now = System.nanoTime();
        int watcher = WatchListener.UNKNOWN_WATCHER;

        response.over(bytes, offset, length);
        while (response.next()) {
            switch (response.field()) {
                case 2 -> watcher = indexOf(response.number());
                case 3 -> listener.onCreated();
                case 4 -> listener.onFailure("watch canceled by the server");
                case 11 -> readEvent(watcher, now);
                default -> {}
            }
        }
    }

    private int indexOf(long watchId) {
        return watchId >= 1 && watchId <= watchers.size()
                ? firstIndex + (int) watchId - 1
                : WatchListener.UNKNOWN_WATCHER;
    }

    private void readEvent(int watcher, long now) {
        boolean put = true;
        boolean hasKv = false;

        event.into(response);
        while (event.next()) {
            switch (event.field()) {
                case 1 -> put = event.number() == 0;
                case 2 -> {
                    kv.read(event);
                    hasKv = true;
                }

                default -> {}
            }
        }
        if (hasKv) {
            listener.onEvent(watcher, put, kv, now);
        } else {
            listener.onFailure("event without a key-value");
        }
    }

    @Override
    protected void onClosed(int grpcStatus, String message) {
        listener.onFailure("watch stream closed with " + GrpcStatus.nameOf(grpcStatus) + ": " + message);
    }
}
