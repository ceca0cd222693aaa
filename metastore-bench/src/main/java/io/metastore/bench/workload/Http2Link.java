package io.metastore.bench.workload;

import io.metastore.bench.client.http2.ClientEventLoop;
import io.metastore.bench.client.http2.Http2Connection;
import io.metastore.bench.load.LoadTarget;
import io.metastore.bench.load.WatchStream.Watched;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;

/** Over our own client: the one thread is its event loop. */
final class Http2Link implements EtcdClient {
    private final ClientEventLoop client;
    private final List<Http2Connection> connections;
    private final List<EventStream> streams = new ArrayList<>();

    Http2Link(LoadTarget target) {
        this.client = target.client();
        this.connections = target.connect();
    }

    @Override
    public <T> T call(Supplier<T> task) {
        return client.call(task::get);
    }

    @Override
    public void run(Runnable task) {
        client.run(task);
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
        client.schedule(task, delayNanos);
    }

    @Override
    public List<Caller> callers(int workers) {
        long most = (workers + connections.size() - 1L) / connections.size();
        List<Caller> callers = new ArrayList<>();
        for (Http2Connection connection : connections) {
            if (most > connection.maxConcurrentStreams()) {
                throw new IllegalArgumentException(String.format(
                        Locale.ROOT,
                        "the server allows %d calls on a connection, not %d: use more connections",
                        connection.maxConcurrentStreams(),
                        most));
            }
        }
        for (int i = 0; i < workers; i++) {
            callers.add(new Http2Caller(connections.get(i % connections.size())));
        }
        return callers;
    }

    @Override
    public void flush() {
        connections.forEach(Http2Connection::flush);
    }

    @Override
    public void watch(WatchScale.Watchers watchers, Watched watched, EventCheck check) {
        int first = 0;
        for (int s = 0; s < watchers.streams(); s++) {
            int count = (watchers.count() - first) / (watchers.streams() - s);
            streams.add(new EventStream(
                    connections.get(s % connections.size()), first, count, watched, watchers.sharedPrefix(), check));
            first += count;
        }
        run(() -> {
            streams.forEach(EventStream::begin);
            flush();
        });
    }

    @Override
    public void close() {
        run(() -> {
            streams.forEach(EventStream::cancel);
            flush();
        });
        client.close(connections);
    }
}
