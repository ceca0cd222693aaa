package io.metastore.bench.jmh;

import io.metastore.api.rpc.RangeRequest;
import io.metastore.bench.client.Requests;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Threads;
import org.openjdk.jmh.infra.IterationParams;

/** Benchmarks KV requests through gRPC and the Raft log. */
public class KvBenchmark extends Measured {
    private static final int PARALLEL = 8;
    private static final int RANGE_KEYS = 100;
    private static final RangeRequest RANGE = Requests.directory("bench/range/", 0);

    /** The keys that the benchmarks read. */
    @State(Scope.Benchmark)
    public static class Filled {
        @Setup(Level.Trial)
        public void fill(Server server) {
            server.fill("bench/get/", 0, KEYS, VALUE);
            server.fill("bench/range/", 0, RANGE_KEYS, VALUE);
        }
    }

    /** Enough keys for the deletes of an iteration, which are created before it. */
    @State(Scope.Benchmark)
    public static class Deletable {
        /** More than a connection can delete one by one, even without fsync. */
        private static final int KEYS_PER_MILLISECOND = 50;

        private final AtomicLong deleted = new AtomicLong();
        private long created;

        @Setup(Level.Iteration)
        public void fill(Server server, IterationParams iteration) throws InterruptedException {
            // JMH also calls the benchmark while its threads start and stop.
            long millis = iteration.getTime().convertTo(TimeUnit.MILLISECONDS) + 100;
            long end = Math.max(created, deleted.get() + KEYS_PER_MILLISECOND * millis);
            server.fill("bench/delete/", created, end, VALUE);
            created = end;
            server.startCounting();
        }
    }

    /** Puts a new key. */
    @Benchmark
    public Object put(Client client) {
        return client.put(client.newKey(), VALUE);
    }

    @Benchmark
    @Threads(PARALLEL)
    public Object putParallel(Client client) {
        return put(client);
    }

    /** Reads one of 1,000 keys. */
    @Benchmark
    public Object get(Client client, Filled filled) {
        return client.get(Requests.key("bench/get/", client.next() % KEYS));
    }

    @Benchmark
    @Threads(PARALLEL)
    public Object getParallel(Client client, Filled filled) {
        return get(client, filled);
    }

    /** Deletes an existing key. */
    @Benchmark
    public void delete(Client client, Deletable keys) {
        long deleted = client.kv
                .deleteRange(Requests.delete(Requests.key("bench/delete/", keys.deleted.getAndIncrement())))
                .getDeleted();
        Client.require(deleted == 1, "the iteration has deleted all its keys");
    }

    /** Reads 100 keys with their values. */
    @Benchmark
    public void range(Client client, Filled filled) {
        Client.require(client.kv.range(RANGE).getKvsCount() == RANGE_KEYS, "a range missed keys");
    }

    /** Creates a key if it is absent. */
    @Benchmark
    public void txn(Client client) {
        Client.require(client.kv.txn(Requests.create(client.newKey(), VALUE)).getSucceeded(), "the key existed");
    }
}
