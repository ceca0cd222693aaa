package io.metastore.bench.workload;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Does one operation of its script at a time, and is free when that has ended. One thread at a time. */
final class Worker {
    private final WorkerPool pool;
    private final Caller caller;
    private final Script script;

    private long begun;
    private List<Request> operation = List.of();
    private int call;
    private long operationNanos;
    private long callNanos;

    Worker(WorkerPool pool, Caller caller, Script script) {
        this.pool = pool;
        this.caller = caller;
        this.script = script;
    }

    /** How many operations it has begun. */
    long begun() {
        return begun;
    }

    /** Its next operation, which should have begun at the given time: what was lost since then is latency too. */
    void begin(long intendedNanos) {
        operation = script.operation(begun++, intendedNanos);
        call = 0;
        operationNanos = intendedNanos;
        call(intendedNanos);
    }

    private void call(long startNanos) {
        callNanos = startNanos;
        caller.call(operation.get(call), this);
    }

    /** The call went well, but for what is wrong with the reply; null if nothing is. */
    void answered(@Nullable String problem, long nowNanos) {
        if (problem != null) {
            failed("WRONG_ANSWER", problem, nowNanos);
        } else if (!pool.isOver()) {
            pool.tally().call(operation.get(call).kind(), nowNanos - callNanos);
            call++;
            if (call < operation.size()) {
                call(nowNanos);
            } else {
                pool.tally().operation(nowNanos - operationNanos);
                pool.free(this, nowNanos);
            }
        }
    }

    void failed(String code, String message, long nowNanos) {
        if (!pool.isOver()) {
            pool.tally().errors().add(code, message);
            pool.free(this, nowNanos);
        }
    }

    /** No call can be made any more. */
    void lost(String why) {
        pool.tally().errors().add(GrpcStatus.UNAVAILABLE, why);
        pool.lost();
    }
}
