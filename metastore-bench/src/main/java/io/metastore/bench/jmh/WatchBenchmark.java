package io.metastore.bench.jmh;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.WatchResponse;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/** Benchmarks the life of a watch. */
public class WatchBenchmark extends Measured {

    /** A per-thread watch stream. */
    @State(Scope.Thread)
    public static class Stream {
        private WatchCall call;

        @Setup(Level.Trial)
        public void open(Server server) {
            call = new WatchCall(server.channel());
        }

        @TearDown(Level.Trial)
        public void close() {
            call.close();
        }
    }

    /** Watches a new key, puts it, receives the event and cancels the watch. The stream stays open. */
    @Benchmark
    public Object roundTrip(Client client, Stream stream) throws InterruptedException {
        ByteString key = client.newKey();
        long id = stream.call.watch(key);
        client.put(key, VALUE);
        WatchResponse response = stream.call.event();
        stream.call.cancel(id);
        return response;
    }
}
