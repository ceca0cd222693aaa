package io.metastore.bench.jmh;

import static io.metastore.bench.jmh.Requests.KEYS;
import static io.metastore.bench.jmh.Requests.VALUE;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.RangeRequest;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Threads;

/** Benchmarks KV requests through gRPC and the Raft log, with one thread unless a method specifies more. */
public class KvBenchmark extends Measured {
    private static final int RANGE_KEYS = 100;
    private static final int MIXED_KEYS = 100;
    private static final int PARALLEL = 8;
    private static final int HIGH = 32;
    private static final RangeRequest RANGE = Requests.directory("bench/range/", 0);
    private static final RangeRequest TEN_MIXED = Requests.directory("bench/mixed/", 10);

    /** Preloads the keys that the benchmarks read. */
    @State(Scope.Benchmark)
    public static class Filled {
        @Setup(Level.Trial)
        public void fill(Member member) {
            member.fill(KEYS, VALUE, "bench/get/", "bench/shared/");
            member.fill(RANGE_KEYS, VALUE, "bench/range/");
            member.fill(MIXED_KEYS, VALUE, "bench/mixed/");
        }
    }

    /** Creates a key before each delete, outside the timed section. These puts still compete with other threads. */
    @State(Scope.Thread)
    public static class ExistingKey {
        private ByteString key = ByteString.EMPTY;

        @Setup(Level.Invocation)
        public void put(Client client) {
            key = client.newKey("bench/delete/");
            client.put(key, VALUE);
        }
    }

    /** Puts a new key. */
    @Benchmark
    public Object put(Client client) {
        return client.put(client.newKey("bench/put/"), VALUE);
    }

    /** All threads overwrite the same 1,000 keys. */
    @Benchmark
    @Threads(PARALLEL)
    public Object putContended(Client client) {
        return client.put(Requests.key("bench/contended/", client.next() % KEYS), VALUE);
    }

    /** Each thread overwrites its own 1,000 keys. */
    @Benchmark
    @Threads(PARALLEL)
    public Object putDisjoint(Client client) {
        return client.put(client.ownKey("bench/disjoint/", client.next() % KEYS), VALUE);
    }

    /** Performs a linearizable read of one of 1,000 keys. */
    @Benchmark
    public Object get(Client client, Filled filled) {
        return client.get(Requests.key("bench/get/", client.next() % KEYS));
    }

    /** Runs {@link #get} on several threads. */
    @Benchmark
    @Threads(PARALLEL)
    public Object getParallel(Client client, Filled filled) {
        return client.get(Requests.key("bench/get/", client.next() % KEYS));
    }

    /** Deletes an existing key. */
    @Benchmark
    public Object delete(Client client, ExistingKey existing) {
        return client.delete(existing.key);
    }

    /** Performs a linearizable read of 100 keys with their values. */
    @Benchmark
    public Object range(Client client, Filled filled) {
        return client.kv().range(RANGE);
    }

    /** Runs a create-if-absent transaction that always succeeds. */
    @Benchmark
    public Object txn(Client client) {
        return client.kv().txn(Requests.create(client.newKey("bench/txn/"), VALUE));
    }

    /** All threads try to create the same keys in the same order. One creates each key, and the rest read it. */
    @Benchmark
    @Threads(PARALLEL)
    public Object txnContended(Client client) {
        return client.kv().txn(Requests.create(Requests.key("bench/txn-contended/", client.next()), VALUE));
    }

    /** Mixes 50 % gets, 30 % puts, 10 % deletes and 10 % ranges of ten keys, over 100 keys. */
    @Benchmark
    public Object mixed(Client client, Filled filled) {
        ByteString key = Requests.key("bench/mixed/", client.random(MIXED_KEYS));
        return switch ((int) (client.next() % 10)) {
            case 0, 1, 2, 3, 4 -> client.get(key);
            case 5, 6, 7 -> client.put(key, VALUE);
            case 8 -> client.delete(key);
            default -> client.kv().range(TEN_MIXED);
        };
    }

    /** Mixes gets, puts and delete-then-put pairs equally, over 1,000 shared keys. A pair counts as one operation. */
    @Benchmark
    @Threads(HIGH)
    public Object highConcurrency(Client client, Filled filled) {
        ByteString key = Requests.key("bench/shared/", client.random(KEYS));
        return switch ((int) (client.next() % 3)) {
            case 0 -> client.get(key);
            case 1 -> client.put(key, VALUE);
            default -> {
                client.delete(key);
                yield client.put(key, VALUE);
            }
        };
    }
}
