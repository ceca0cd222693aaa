package io.metastore.bench.jmh;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.WatchResponse;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/** Benchmarks the latency from a put to its watch event. */
public class WatchBenchmark extends Measured {

    /** A per-thread watch stream. */
    @State(Scope.Thread)
    public static class Stream {
        private WatchCall call;

        @Setup(Level.Trial)
        public void open(Client client) {
            call = new WatchCall(client.channel());
        }

        @TearDown(Level.Trial)
        public void close() {
            call.close();
        }
    }

    /** A long-lived watch on a key that only this thread writes. */
    @State(Scope.Thread)
    public static class OpenWatch {
        private ByteString key = ByteString.EMPTY;
        private WatchCall call;

        @Setup(Level.Trial)
        public void watch(Client client) throws InterruptedException {
            key = client.newKey("bench/standing/");
            call = new WatchCall(client.channel());
            call.watch(key);
        }

        @TearDown(Level.Trial)
        public void close() {
            call.close();
        }
    }

    /** Watches a new key, puts it, receives the event and cancels the watch. The stream stays open. */
    @Benchmark
    public Object roundTrip(Client client, Stream stream) throws InterruptedException {
        ByteString key = client.newKey("bench/watch/");
        long id = stream.call.watch(key);
        client.put(key, Requests.VALUE);
        WatchResponse response = stream.call.event();
        stream.call.cancel(id);
        return response;
    }

    /** Puts a key that is watched, and gets the event. */
    @Benchmark
    public Object event(Client client, OpenWatch openWatch) throws InterruptedException {
        client.put(openWatch.key, Requests.VALUE);
        return openWatch.call.event();
    }
}
