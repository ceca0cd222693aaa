package io.metastore.internal.remote;

import com.google.common.util.concurrent.MoreExecutors;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.metastore.internal.remote.CallException.Stage;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * A separate connection for one long call. The router replaces its own connection after an election or a short pause, which
 * would abort the call. This one closes only if the member stays silent.
 */
final class DedicatedRoute implements Route {
    private static final int PINGS_PER_TIMEOUT = 6;

    private final ManagedChannel channel;
    private final long timeoutNanos;
    private volatile long respondedNanos = System.nanoTime();
    private volatile boolean silent;

    private DedicatedRoute(ManagedChannel channel, Duration timeout) {
        this.channel = channel;
        this.timeoutNanos = TimeUnit.NANOSECONDS.convert(timeout);
    }

    interface Task<T> {
        T run(Route route) throws IOException, InterruptedException;
    }

    /** Runs the task on a new connection to the member of {@code shared}, or on that route if it cannot open one. */
    static <T> T run(Invoker invoker, Route shared, Task<T> task) throws IOException, InterruptedException {
        ManagedChannel spare = shared.openSpareChannel();
        if (spare == null) {
            return task.run(shared);
        }
        DedicatedRoute route = new DedicatedRoute(spare, invoker.timeout());
        long interval = Math.max(1, route.timeoutNanos / PINGS_PER_TIMEOUT);
        Future<?> pings = invoker.timer()
                .executor()
                .scheduleWithFixedDelay(route::ping, interval, interval, TimeUnit.NANOSECONDS);
        try {
            return task.run(route);
        } catch (RuntimeException failure) {
            throw route.silent ? CallException.unavailable(invoker.timeoutMessage(), Stage.SENT) : failure;
        } finally {
            pings.cancel(false);
            spare.shutdownNow();
        }
    }

    /** An error counts as a response: either the member sent it, or the connection broke and the task fails too. */
    private void ping() {
        if (System.nanoTime() - respondedNanos > timeoutNanos) {
            silent = true;
            channel.shutdownNow();
        } else {
            HealthGrpc.newFutureStub(channel)
                    .check(HealthCheckRequest.getDefaultInstance())
                    .addListener(this::onResponse, MoreExecutors.directExecutor());
        }
    }

    @Override
    public Channel channel() {
        return channel;
    }

    @Override
    public void onResponse() {
        respondedNanos = System.nanoTime();
    }
}
