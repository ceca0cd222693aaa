package io.metastore.bench.client.own;

import io.metastore.bench.client.EtcdClient;
import io.metastore.bench.client.http2.ClientEventLoop;
import java.util.function.Supplier;

/** A client that runs its tasks and callbacks on one event loop. */
abstract class EventLoopClient implements EtcdClient {
    final ClientEventLoop loop;

    EventLoopClient(ClientEventLoop loop) {
        this.loop = loop;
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
}
