package io.metastore.bench.driver;

/** Starts each worker's next operation as soon as its previous one completes, up to a limit. */
record ClosedLoop(WorkerPool pool, long operationsPerWorker) implements Pace {

    @Override
    public void free(Worker worker, long nowNanos) {
        if (worker.started() < operationsPerWorker) {
            worker.begin(nowNanos);
        } else {
            pool.workerDone();
        }
    }
}
