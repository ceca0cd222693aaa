package io.metastore.bench.workload;

import io.metastore.bench.client.Client;

/** The workloads, with the sizes of the original report. {@link Scripts} has their calls. */
public enum Workload {
    /** Each operation puts a new key and reads it. */
    W1(50, 1_000, 0),
    /** Puts new keys. */
    W2(20, 0, 30),
    /** Mixes 40 % puts, 40 % gets, 10 % ranges and 10 % deletes. */
    W3(30, 0, 20),
    /** Puts to watched keys. */
    W4(1, 1_000, 0),
    /** Creates keys in transactions. */
    W5(10, 1_000, 0),
    /** Puts keys, overwrites them, compacts and reads them. */
    W6(1, 2_000, 0);

    private final int workers;
    private final long operations;
    private final double seconds;

    Workload(int workers, long operations, double seconds) {
        this.workers = workers;
        this.operations = operations;
        this.seconds = seconds;
    }

    public Plan plan() {
        return new Plan(
                name(), this, Client.Kind.GRPC, new Plan.Pace(workers, operations, seconds, 0), Plan.Data.DEFAULT);
    }
}
