package io.metastore.bench.workload;

import io.metastore.bench.client.jetcd.CallException;
import io.metastore.bench.client.jetcd.JetcdClient;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;

/** Makes a worker's calls on a thread of its own, which waits for each answer. */
final class JetcdCaller implements Caller, Runnable {
    /** What the worker asked for. */
    private record Order(Request request, Worker worker) {}

    private final JetcdClient client;
    private final Lock turn;
    private final Condition ordered;
    /** Null: there is nothing to do. Only who has the turn looks here. */
    private @Nullable Order order;

    JetcdCaller(JetcdClient client, Lock turn) {
        this.client = client;
        this.turn = turn;
        this.ordered = turn.newCondition();
    }

    @Override
    public void call(Request request, Worker worker) {
        order = new Order(request, worker);
        ordered.signal();
    }

    /** Goes on until it is interrupted: then the load is over, and nobody waits for an answer. */
    @Override
    public void run() {
        try {
            while (true) {
                Runnable outcome = make(next());
                turn.lock();
                try {
                    outcome.run();
                } finally {
                    turn.unlock();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private Order next() throws InterruptedException {
        turn.lockInterruptibly();
        try {
            Order next = order;
            while (next == null) {
                ordered.await();
                next = order;
            }
            order = null;
            return next;
        } finally {
            turn.unlock();
        }
    }

    private Runnable make(Order next) throws InterruptedException {
        Worker worker = next.worker();
        try {
            Reply reply = next.request().library().make(client);
            long now = System.nanoTime();
            return () -> worker.answered(next.request().check().problem(reply), now);
        } catch (CallException e) {
            long now = System.nanoTime();
            return () -> worker.failed(e.code(), String.valueOf(e.getMessage()), now);
        }
    }
}
