package io.metastore.bench.workload;

import io.metastore.bench.client.Client;

/** The calls of one run of a workload. A wrong response throws, like a failed call. */
interface Script {
    /** Performs a worker's operation with the given number. Returns its kind. */
    String operate(Client client, int worker, long number);

    /** Runs after the workers, within the measurement. */
    default void finish(Tally tally) throws InterruptedException {}
}
