package io.metastore.bench.workload;

import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.bench.client.Client;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Runs a script on one virtual thread per worker. Each has one operation in flight. */
final class Workers implements AutoCloseable {
    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofMillis(100);

    private final Plan.Pace pace;
    private final Script script;
    private final Tally tally;
    private final CountDownLatch running;
    private final long startNanos = System.nanoTime();
    private volatile boolean stopped;

    /** Starts the workers, which take the clients in turn. */
    Workers(Plan.Pace pace, Script script, List<Client> clients, Tally tally) {
        this.pace = pace;
        this.script = script;
        this.tally = tally;
        running = new CountDownLatch(pace.workers());
        for (int i = 0; i < pace.workers(); i++) {
            int worker = i;
            Thread.startVirtualThread(() -> {
                try {
                    work(clients.get(worker % clients.size()), worker);
                } finally {
                    running.countDown();
                }
            });
        }
    }

    private void work(Client client, int worker) {
        long lastSuccess = startNanos;
        for (long number = 0; !stopped && (pace.operations() == 0 || number < pace.operations()); number++) {
            // At a fixed rate, the schedule selects the operations and starts their latency. A stall then shows in
            // every operation that it delays, even beyond the end of the run.
            long due = pace.rate() == 0
                    ? System.nanoTime()
                    : startNanos + (long) ((number * pace.workers() + worker) * 1e9 / pace.rate());
            if (pace.seconds() > 0 && due - startNanos >= pace.seconds() * 1e9) {
                return;
            }
            for (long wait = due - System.nanoTime(); wait > 0 && !stopped; wait = due - System.nanoTime()) {
                LockSupport.parkNanos(Math.min(wait, PAUSE_AFTER_FAILURE.toNanos()));
            }
            try {
                String kind = script.operate(client, worker, number);
                lastSuccess = System.nanoTime();
                tally.succeed(kind, Math.max(0, lastSuccess - due));
            } catch (RuntimeException e) {
                tally.fail(e);
                if (System.nanoTime() - lastSuccess > Client.TIMEOUT.toNanos()) {
                    return;
                }
                Uninterruptibles.sleepUninterruptibly(PAUSE_AFTER_FAILURE);
            }
        }
    }

    /** Returns whether all workers have finished. */
    boolean await(Duration limit) throws InterruptedException {
        return running.await(limit.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Waits for the operations in flight, so that no write follows the deletion of the run's keys. */
    @Override
    public void close() {
        stopped = true;
        Uninterruptibles.awaitUninterruptibly(running);
    }
}
