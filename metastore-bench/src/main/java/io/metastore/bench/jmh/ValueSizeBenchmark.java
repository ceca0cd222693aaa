package io.metastore.bench.jmh;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.KVGrpc;
import java.util.Random;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/** Benchmarks puts and gets by value size. */
public class ValueSizeBenchmark extends Measured {
    private static final int KEYS = 16;

    /** A value of the selected size, and preloaded keys that hold it. */
    @State(Scope.Benchmark)
    public static class Value {
        @Param({"100", "10240", "1048576"})
        public int valueBytes = 100;

        /** {@code zeros}, which a store may compress, or {@code random}. */
        @Param({"random", "zeros"})
        public String content = "random";

        private ByteString value = ByteString.EMPTY;

        @Setup(Level.Trial)
        public void fill(Member member) {
            byte[] bytes = new byte[valueBytes];
            if ("random".equals(content)) {
                new Random(7).nextBytes(bytes);
            }
            value = ByteString.copyFrom(bytes);
            member.fill(KEYS, value, "bench/read/");
        }

        /** Compacts physically, because the history of large values would fill the memory engine's heap. */
        @TearDown(Level.Iteration)
        public void compact(Member member) {
            KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(member.channel(0));
            long head = kv.put(Requests.put(Requests.key("bench/head/", 0), ByteString.EMPTY))
                    .getHeader()
                    .getRevision();
            kv.compact(CompactionRequest.newBuilder()
                    .setRevision(head)
                    .setPhysical(true)
                    .build());
        }
    }

    /** Each thread overwrites its own 16 keys. */
    @Benchmark
    public Object put(Client client, Value value) {
        return client.put(client.ownKey("bench/large/", client.next() % KEYS), value.value);
    }

    /** Performs a linearizable read of one of 16 keys. */
    @Benchmark
    public Object get(Client client, Value value) {
        return client.get(Requests.key("bench/read/", client.next() % KEYS));
    }
}
