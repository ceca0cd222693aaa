package io.metastore.bench.jmh;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.bench.client.Requests;
import java.util.Random;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;

/** Benchmarks puts and gets by value size. */
public class ValueSizeBenchmark extends Measured {
    private static final int VALUE_KEYS = 16;

    /** A random value, which no store can compress, and keys that hold it. */
    @State(Scope.Benchmark)
    public static class Value {
        @Param({"100", "1048576"})
        public int valueBytes = 100;

        private ByteString value = ByteString.EMPTY;

        @Setup(Level.Trial)
        public void fill(Server server) {
            byte[] bytes = new byte[valueBytes];
            new Random(7).nextBytes(bytes);
            value = ByteString.copyFrom(bytes);
            server.fill("bench/read/", 0, VALUE_KEYS, value);
        }

        /** The history of large values would fill the disk, or the memory engine's heap. */
        @Setup(Level.Iteration)
        public void compact(Server server) throws InterruptedException {
            KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(server.channel());
            long head = kv.put(Requests.put(Requests.key("bench/head/", 0), ByteString.EMPTY))
                    .getHeader()
                    .getRevision();
            var _ = kv.compact(Requests.compact(head));
            server.startCounting();
        }
    }

    /** Overwrites one of 16 keys. */
    @Benchmark
    public Object put(Client client, Value value) {
        return client.put(client.ownKey(client.next() % VALUE_KEYS), value.value);
    }

    /** Reads one of 16 keys. */
    @Benchmark
    public Object get(Client client, Value value) {
        return client.get(Requests.key("bench/read/", client.next() % VALUE_KEYS));
    }
}
