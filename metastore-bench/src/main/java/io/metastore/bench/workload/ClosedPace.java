package io.metastore.bench.workload;

/** A closed loop: each worker begins its next operation when the last one has ended, up to a number of them. */
final class ClosedPace implements Pace {
    private final WorkerPool pool;
    private final long operationsPerWorker;

    ClosedPace(WorkerPool pool, long operationsPerWorker) {
        this.pool = pool;
        this.operationsPerWorker = operationsPerWorker;
    }

    @Override
    public void start(long nowNanos) {}

    @Override
    public void free(Worker worker, long nowNanos) {
        if (worker.begun() < operationsPerWorker) {
            worker.begin(nowNanos);
        } else {
            pool.ended();
        }
    }

    @Override
    public long overdue() {
        return 0;
    }

    @Override
    public void stop() {}
}
