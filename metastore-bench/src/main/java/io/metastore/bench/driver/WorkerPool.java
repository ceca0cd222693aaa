package io.metastore.bench.driver;

import io.metastore.bench.client.Caller;
import io.metastore.bench.client.EtcdClient;
import io.metastore.bench.measure.CpuSample;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The load engine: runs one script on each worker, once. A run starts with nothing in flight and lasts until the last
 * operation has completed, so a short run of slow operations is not biased by partial ones.
 *
 * <p>The public methods are for the thread that controls the run. All others run in the client's serial context.
 */
public final class WorkerPool {
    /** The time allowed after the planned end for operations that are in flight or overdue. */
    private static final Duration GRACE = Duration.ofSeconds(60);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private final LoadTarget target;
    private final EtcdClient client;
    private final Plan plan;
    private final Pace pace;
    private final CountDownLatch activeWorkers;
    private final Recorder recorder = new Recorder();
    private @Nullable Progress progress;
    private @Nullable Runnable drain;
    private boolean stopped;
    private boolean finished;
    private int lost;
    private long startNanos;
    private long endNanos;

    public WorkerPool(LoadTarget target, EtcdClient client, Plan plan) {
        this.target = target;
        this.client = client;
        this.plan = plan;
        this.pace = plan.openLoop()
                ? new OpenLoop(this, plan.perSecond(), plan.operations())
                : new ClosedLoop(this, plan.endsByTime() ? Long.MAX_VALUE : plan.operationsPerWorker());
        this.activeWorkers = new CountDownLatch(plan.workers());
    }

    /** Shows progress and records a timeline. */
    public WorkerPool showing(Progress display) {
        progress = display;
        return this;
    }

    /** Includes a final wait, such as for watch events, in the measured time and CPU. */
    public WorkerPool draining(Runnable wait) {
        drain = wait;
        return this;
    }

    /** Runs the scripts and summarizes the run. */
    public LoadResult measure(String name, List<Script> scripts) {
        return run(name, scripts).toResult(target.memory());
    }

    public Phase run(String name, List<Script> scripts) {
        List<Caller> callers = client.callers(plan.workers());
        if (progress != null) {
            progress.begin(name, plan.operations(), plan.time());
        }
        CpuSample before = target.sample();
        Timeline timeline = new Timeline(target, client, recorder, plan, before);
        client.run(() -> start(callers, scripts));
        List<String> failures;
        try {
            failures = awaitCompletion(timeline);
        } finally {
            // Responses that arrive from now on are ignored.
            client.run(() -> {
                finished = true;
                stop();
            });
        }
        if (drain != null) {
            drain.run();
        }
        long nanos = (drain == null && activeWorkers.getCount() == 0 ? endNanos : System.nanoTime()) - startNanos;
        CpuSample.Use cpu = before.until(target.sample()).withNanos(nanos);
        if (lost > 0) {
            failures.add(lost + " of " + plan.workers() + " workers lost their connection");
        }
        if (progress != null) {
            progress.end(recorder.operations());
        }
        return new Phase(name, recorder, cpu, timeline.intervals(), failures);
    }

    private List<String> awaitCompletion(Timeline timeline) {
        List<String> failures = new ArrayList<>();
        if (!await(plan.openLoop() ? plan.time().plus(GRACE) : plan.time(), timeline)) {
            long overdue = client.call(pace::overdue);
            client.run(this::stop);
            if (overdue > 0) {
                failures.add(overdue + " operations never started: all workers were busy");
            } else if (!plan.endsByTime() || plan.openLoop()) {
                failures.add("not done within " + plan.time().toSeconds() + " s");
            }
            if (!await(GRACE, timeline)) {
                failures.add(activeWorkers.getCount() + " calls without a response");
            }
        }
        return failures;
    }

    /** Returns whether all workers were done in time. */
    private boolean await(Duration timeout, Timeline timeline) {
        long deadline = System.nanoTime() + timeout.toNanos();
        try {
            while (!activeWorkers.await(
                    Math.min(deadline - System.nanoTime(), POLL_INTERVAL.toNanos()), TimeUnit.NANOSECONDS)) {
                if (deadline - System.nanoTime() <= 0) {
                    return false;
                }

                if (progress != null) {
                    progress.update(client.call(recorder::operations));
                    timeline.update();
                }
            }
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    private void start(List<Caller> callers, List<Script> scripts) {
        startNanos = System.nanoTime();

        pace.start(startNanos);
        for (int i = 0; i < plan.workers(); i++) {
            free(new Worker(this, callers.get(i), scripts.get(i)), startNanos);
        }
        flush();
    }

    private void stop() {
        stopped = true;
        pace.stop();
    }

    Recorder recorder() {
        return recorder;
    }

    void free(Worker worker, long nowNanos) {
        if (stopped) {
            workerDone();
        } else {
            pace.free(worker, nowNanos);
        }
    }

    boolean isFinished() {
        return finished;
    }

    void workerLost() {
        lost++;
        workerDone();
    }

    void workerDone() {
        endNanos = System.nanoTime();
        activeWorkers.countDown();
    }

    void schedule(Runnable task, long delayNanos) {
        client.schedule(task, delayNanos);
    }

    void flush() {
        client.flush();
    }
}
