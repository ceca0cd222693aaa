package io.metastore.bench.client.own;

import io.metastore.bench.client.Caller;
import io.metastore.bench.client.EtcdClient;
import io.metastore.bench.client.WatchListener;
import io.metastore.bench.client.WatchSpec;
import io.metastore.bench.client.http2.ClientEventLoop;
import io.metastore.bench.client.http2.Http2Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Our own gRPC client. It spreads callers and watch streams evenly over its connections. */
public final class Http2Client implements EtcdClient {

    private final ClientEventLoop loop;
    private final List<Http2Connection> connections;
    private final List<Caller> callers = new ArrayList<>();

    /** Takes ownership of the connections. */
    public Http2Client(ClientEventLoop loop, List<Http2Connection> connections) {
        this.loop = loop;
        this.connections = List.copyOf(connections);
    }

    @Override
    public <T> T call(Supplier<T> task) {
        return loop.call(task::get);
    }

    @Override
    public void run(Runnable task) {
        loop.run(task);
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
        loop.schedule(task, delayNanos);
    }

    @Override
    public List<Caller> callers(int workers) {
        long perConnection = (workers + connections.size() - 1L) / connections.size();
        for (Http2Connection connection : connections) {
            if (perConnection > connection.maxConcurrentStreams()) {
                throw new IllegalArgumentException(
                        "the server allows %s calls on a connection, not %s: use more connections"
                                .formatted(connection.maxConcurrentStreams(), perConnection));
            }
        }
        while (callers.size() < workers) {
            callers.add(new Http2Caller(connections.get(callers.size() % connections.size())));
        }
        return List.copyOf(callers.subList(0, workers));
    }

    @Override
    public void flush() {
        connections.forEach(Http2Connection::flush);
    }

    @Override
    public Runnable watch(List<WatchSpec> watchers, int streams, WatchListener listener) {
        List<WatchStream> opened = new ArrayList<>();
        int first = 0;
        for (int s = 0; s < streams; s++) {
            int end = first + (watchers.size() - first) / (streams - s);
            opened.add(new WatchStream(
                    connections.get(s % connections.size()), watchers.subList(first, end), first, listener));
            first = end;
        }
        run(() -> {
            opened.forEach(WatchStream::open);
            flush();
        });
        return () -> run(() -> {
            opened.forEach(WatchStream::cancel);
            flush();
        });
    }

    @Override
    public void close() {
        run(() -> connections.forEach(Http2Connection::close));
    }
}
