package io.metastore.bench.jmh;

import io.metastore.bench.client.Requests;
import io.metastore.storage.mvcc.RangeQuery;
import io.metastore.storage.state.Command;
import java.util.concurrent.ThreadLocalRandom;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Group;
import org.openjdk.jmh.annotations.GroupThreads;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Benchmarks the state machine without gRPC, Raft or fsync. Each writer thread has its own store.
 */
@Warmup(iterations = 5, time = 1)
public class StoreBenchmark extends Measured {
    private static final int BATCH = 1_000;
    private static final int RANGE_KEYS = 100;
    private static final RangeQuery RANGE = RangeQuery.fromRequest(Requests.directory("bench/store/", RANGE_KEYS));

    /** Overwrites one key and commits. */
    @Benchmark
    public Object put(Store store) {
        return putAndCommit(store);
    }

    /** Runs a create-if-absent transaction on a new key. */
    @Benchmark
    public Object txn(Store store) {
        Object outcome = store.apply(new Command.Txn(Requests.create(Requests.key("bench/txn/", store.next()), VALUE)));
        store.commit();
        return outcome;
    }

    /** Commits 1,000 overwrites in one batch. The result is per overwrite. */
    @Benchmark
    @OperationsPerInvocation(BATCH)
    public void batch(Store store) {
        for (int i = 0; i < BATCH; i++) {
            store.apply(nextPut(store));
        }
        store.commit();
    }

    /** Reads one of 1,000 keys. */
    @Benchmark
    public Object get(Store store) {
        return get(store, store.next() % KEYS);
    }

    /** Reads 100 keys with their values. */
    @Benchmark
    public Object range(Store store) {
        return store.reads().range(RANGE);
    }

    /** One thread overwrites keys while others read them. */
    @Benchmark
    @Group("mixed")
    @GroupThreads(1)
    public Object mixedPut(Store.Shared store) {
        return putAndCommit(store);
    }

    /** Three threads read keys while another overwrites them. */
    @Benchmark
    @Group("mixed")
    @GroupThreads(3)
    public Object mixedGet(Store.Shared store) {
        return get(store, ThreadLocalRandom.current().nextInt(KEYS));
    }

    private static Object putAndCommit(Store store) {
        Object outcome = store.apply(nextPut(store));
        store.commit();
        return outcome;
    }

    private static Command nextPut(Store store) {
        return new Command.Put(Requests.put(Requests.key("bench/store/", store.next() % KEYS), VALUE));
    }

    private static Object get(Store store, long number) {
        return store.reads().range(RangeQuery.fromRequest(Requests.get(Requests.key("bench/store/", number))));
    }
}
