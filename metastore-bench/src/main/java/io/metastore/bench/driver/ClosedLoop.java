package io.metastore.bench.driver;

/** Starts each worker's next operation as soon as its previous one completes, up to a limit. */
final class ClosedLoop implements Pace {
    private final WorkerPool pool;
    private final long operationsPerWorker;

    ClosedLoop(WorkerPool pool, long operationsPerWorker) {
        this.pool = pool;
        this.operationsPerWorker = operationsPerWorker;
    }

    @Override
    public void start(long nowNanos) {}

    @Override
    public void free(Worker worker, long nowNanos) {
        if (worker.started() < operationsPerWorker) {
            worker.begin(nowNanos);
        } else {
            pool.workerDone();
        }
    }

    @Override
    public long overdue() {
        return 0;
    }

    @Override
    public void stop() {}
}
