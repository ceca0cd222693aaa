package io.metastore.bench.jmh;

import static io.metastore.bench.jmh.Requests.KEYS;

import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.HashKVRequest;
import io.metastore.api.rpc.StatusRequest;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Threads;
import org.openjdk.jmh.infra.ThreadParams;

/** Benchmarks status, hash and compaction requests. */
public class MaintenanceBenchmark extends Measured {

    /** Preloads 1,000 keys. */
    @State(Scope.Benchmark)
    public static class Filled {
        @Setup(Level.Trial)
        public void fill(Member member) {
            member.fill(KEYS, Requests.VALUE, "bench/hash/");
        }
    }

    /** Creates a revision before each compaction, outside the timed section. */
    @State(Scope.Thread)
    public static class Head {
        private long revision;

        @Setup(Level.Trial)
        public void check(ThreadParams threads) {
            if (threads.getThreadCount() > 1) {
                throw new IllegalStateException("use one thread: concurrent compactions make each other fail");
            }
        }

        @Setup(Level.Invocation)
        public void put(Client client) {
            revision = client.put(Requests.key("bench/compact/", client.next() % KEYS), Requests.VALUE)
                    .getHeader()
                    .getRevision();
        }
    }

    @Benchmark
    public Object status(Client client) {
        return client.maintenance().status(StatusRequest.getDefaultInstance());
    }

    @Benchmark
    @Threads(8)
    public Object statusParallel(Client client) {
        return client.maintenance().status(StatusRequest.getDefaultInstance());
    }

    /** Hashes 1,000 keys. */
    @Benchmark
    public Object hashKv(Client client, Filled filled) {
        return client.maintenance().hashKV(HashKVRequest.getDefaultInstance());
    }

    /** Compacts one revision. The old data is removed in the background. */
    @Benchmark
    @Threads(1)
    public Object compact(Client client, Head head) {
        return client.kv()
                .compact(CompactionRequest.newBuilder()
                        .setRevision(head.revision)
                        .build());
    }
}
