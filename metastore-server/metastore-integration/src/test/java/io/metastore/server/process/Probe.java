package io.metastore.server.process;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** An ordinary client that alternates puts and linearizable gets on its own thread. */
final class Probe implements AutoCloseable {
    static final ByteString KEY = ByteString.copyFromUtf8("probe");
    /** A distinctive value that tests can search for. */
    static final String VALUE = "the-marked-value".repeat(6);

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final ManagedChannel channel;
    private final KVGrpc.KVBlockingStub kv;
    private final Thread thread = new Thread(this::run, "probe");
    private final List<Long> nanos = Collections.synchronizedList(new ArrayList<>());
    private final List<String> failures = Collections.synchronizedList(new ArrayList<>());
    private volatile boolean stopped;

    /** Starts immediately and takes ownership of the channel. */
    Probe(ManagedChannel channel, Metadata credentials) {
        this.channel = channel;
        this.kv = KVGrpc.newBlockingStub(channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(credentials));
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        PutRequest put = Requests.put(KEY, ByteString.copyFromUtf8(VALUE));
        RangeRequest get = RangeRequest.newBuilder().setKey(KEY).build();
        while (!stopped) {
            call(() -> kv.withDeadlineAfter(5, TimeUnit.SECONDS).put(put));
            call(() -> kv.withDeadlineAfter(5, TimeUnit.SECONDS).range(get));
        }
    }

    private void call(Runnable call) {
        long start = System.nanoTime();
        try {
            call.run();
        } catch (StatusRuntimeException failure) {
            failures.add(failure.getMessage());
        }
        nanos.add(System.nanoTime() - start);
    }

    /** Waits until the probe has made the given number of additional calls. */
    Probe awaitMore(int calls) {
        int wanted = nanos.size() + calls;
        Eventually.await(TIMEOUT, () -> wanted + " calls, there are " + nanos.size(), () -> nanos.size() >= wanted);
        return this;
    }

    /** Returns the latency at the given quantile. */
    long millis(double quantile) {
        List<Long> sorted = List.copyOf(nanos).stream().sorted().toList();
        return TimeUnit.NANOSECONDS.toMillis(sorted.get((int) (quantile * (sorted.size() - 1))));
    }

    List<String> failures() {
        return List.copyOf(failures);
    }

    @Override
    public void close() {
        stopped = true;
        Uninterruptibles.joinUninterruptibly(thread, TIMEOUT);
        channel.shutdownNow();
    }

    @Override
    public String toString() {
        return "%d calls, %d failed, p50 %d ms, p99 %d ms, longest %d ms"
                .formatted(nanos.size(), failures.size(), millis(0.5), millis(0.99), millis(1));
    }
}
