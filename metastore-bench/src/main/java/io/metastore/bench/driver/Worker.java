package io.metastore.bench.driver;

import io.metastore.bench.client.CallKind;
import io.metastore.bench.client.Caller;
import io.metastore.bench.client.Response;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Runs the operations of a script one at a time. A failed call or a wrong response aborts its operation. */
final class Worker implements Caller.Callback {
    private final WorkerPool pool;
    private final Caller caller;
    private final Script script;
    private long started;
    private @Nullable Call current;
    private long operationNanos;
    private long callNanos;

    Worker(WorkerPool pool, Caller caller, Script script) {
        this.pool = pool;
        this.caller = caller;
        this.script = script;
    }

    long started() {
        return started;
    }

    /** Starts the next operation. Its latency counts from the time at which it was due. */
    void begin(long dueNanos) {
        Call first = script.operation(started++, dueNanos);
        operationNanos = dueNanos;
        if (first == null) {
            pool.workerDone();
        } else {
            send(first, dueNanos);
        }
    }

    private void send(Call call, long startNanos) {
        current = call;
        callNanos = startNanos;
        caller.call(call.request(), call.check(), this);
    }

    @Override
    public void onResponse(Response response, long nowNanos) {
        if (pool.isFinished()) {
            return;
        }
        Call call = Objects.requireNonNull(current);
        String problem = call.check().problem(response);
        if (problem != null) {
            onError(Errors.WRONG_RESPONSE, problem);
            return;
        }
        pool.recorder().call(CallKind.of(call.request()), nowNanos - callNanos);
        Call next = call.next().after(response);
        if (next == null) {
            pool.recorder().operation(operationNanos, nowNanos);
            pool.free(this, nowNanos);
        } else {
            send(next, nowNanos);
        }
    }

    @Override
    public void onError(String code, String message) {
        if (!pool.isFinished()) {
            pool.recorder().errors().add(code, message);
            pool.free(this, System.nanoTime());
        }
    }

    @Override
    public void onConnectionLost(String message) {
        if (!pool.isFinished()) {
            pool.recorder().errors().add(Caller.UNAVAILABLE, message);
            pool.workerLost();
        }
    }
}
