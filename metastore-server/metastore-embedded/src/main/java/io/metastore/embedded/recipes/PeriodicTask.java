package io.metastore.embedded.recipes;

import static java.util.Objects.requireNonNull;

import com.google.common.primitives.Longs;
import io.metastore.embedded.client.AsyncMetaStoreClient;
import io.metastore.embedded.client.Condition;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Lock;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.Txn;
import io.metastore.embedded.internal.Clients;
import io.metastore.embedded.internal.calls.Errors;
import io.metastore.embedded.internal.calls.Futures;
import io.metastore.embedded.internal.queue.JobState;
import io.metastore.embedded.internal.work.Run;
import io.metastore.embedded.internal.work.Runs;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a task once per period on one of the instances that have started it, also in a full store. If that instance crashes or the task
 * throws, the task runs again, so it should tolerate a repetition. Periods in which no instance ran are skipped.
 *
 * <p>The key {@code name} holds a time of the last completed period in milliseconds, and the running instance holds the lock {@code name}.
 */
public final class PeriodicTask extends Recipe {
    private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);

    /** Bounds how late a task is after the clock has changed or an operator has deleted the key. */
    private static final long MAX_SLEEP_MILLIS = 10_000;

    private static final Duration RECORD_PAUSE = Duration.ofMillis(100);

    private final MetaStoreClient client;
    private final AsyncMetaStoreClient async;
    private final String name;
    private final Schedule schedule;
    private final Runnable task;
    private final Runs runs;

    // Confined to the recipe's thread.
    /** The stamp of a run that has succeeded here, until the key has it. */
    private OptionalLong unrecorded = OptionalLong.empty();

    private long reportedAhead;
    private int failures;

    private PeriodicTask(MetaStoreClient client, String name, Schedule schedule, Runnable task) {
        super(client, requireName(name));
        this.client = client;
        this.async = client.async();
        this.name = name;
        this.schedule = schedule;
        this.task = requireNonNull(task, "task");
        this.runs = Runs.of(client, name, Clients.workGroupOf(client));
    }

    /** Starts in the background, and runs the task at once if the current period is not completed. Periods count from 1970-01-01T00:00Z. */
    public static PeriodicTask start(MetaStoreClient client, String name, Duration period, Runnable task) {
        if (period.toMillis() < 1) {
            throw new IllegalArgumentException("the period must be at least a millisecond: " + period);
        }
        return start(client, name, new Schedule.Fixed(period.toMillis()), task);
    }

    /**
     * Starts in the background, and runs the task at the times of a function, such as {@code next} of Spring's {@code CronExpression}.
     * A new task waits for its first time. If times were missed, the task runs once, as soon as an instance can.
     *
     * @param next gets the start of the last run in {@code zone}, and returns a later time, or null for never
     * @throws RejectedException if the function fails for the current time, or returns no later one
     */
    public static PeriodicTask start(
            MetaStoreClient client,
            String name,
            ZoneId zone,
            Function<ZonedDateTime, @Nullable ZonedDateTime> next,
            Runnable task) {
        Schedule schedule = new Schedule.Computed(requireNonNull(zone, "zone"), requireNonNull(next, "next"));
        var _ = schedule.dueAfter(System.currentTimeMillis());
        return start(client, name, schedule, task);
    }

    private static PeriodicTask start(MetaStoreClient client, String name, Schedule schedule, Runnable task) {
        PeriodicTask periodic = new PeriodicTask(client, name, schedule, task);
        periodic.runs.setLimit(1);
        periodic.launch();
        return periodic;
    }

    /** Like {@link #close()}, but interrupts a task that is still running after {@code limit}. Its period then counts as not completed. */
    public void close(Duration limit) {
        closeWithin(requireNonNull(limit, "limit"));
    }

    @Override
    void finishWork(Duration limit) {
        runs.close();
        if (!Run.isInProgressHere()) { // two runs that close each other must not both wait
            runs.awaitRunning(limit);
        }
    }

    @Override
    void release() {
        runs.close();
    }

    @Override
    void runOnce() {
        long waitMillis = millisUntilDue(lastCompleted());
        markReady();
        if (waitMillis > 0) {
            pause(Math.min(MAX_SLEEP_MILLIS, waitMillis));
        } else if (runs.awaitAdmission()) {
            try (Lock lock = await(Clients.lockInFullStore(client, name))) {
                runIfDue(lock);
            }
        }
    }

    private void runIfDue(Lock lock) {
        OptionalLong last = lastCompleted();
        if (millisUntilDue(last) > 0 || !lock.isHeld()) {
            return;
        }
        long stamp = schedule.stamp(System.currentTimeMillis());
        if (last.isEmpty() && !schedule.runsAtFirstStart()) {
            record(stamp, lock);
        } else if (millisUntilDue(unrecorded) > 0) {
            record(unrecorded.getAsLong(), lock);
        } else {
            runs.tryBegin().ifPresent(run -> {
                if (!complete(run, stamp, lock)) {
                    // With the lock, so that no instance retries earlier.
                    pause(Math.min(periodMillis(stamp), JobState.retryDelayMillis(++failures)));
                }
            });
        }
    }

    /** Returns false if the task has failed. */
    private boolean complete(Run run, long stamp, Lock lock) {
        try (run) {
            run.markBusy(() -> false);
            // A Runnable cannot throw InterruptedException, so it may return early instead.
            if (!callListener(task) || run.wasInterrupted()) {
                return false;
            }
            run.markBusy(() -> true);
            failures = 0;
            unrecorded = OptionalLong.of(stamp);
            record(stamp, lock);
            return true;
        }
    }

    /** Writes the key while the lock is held. Naming the lock's lease lets a full store accept that. */
    private void record(long stamp, Lock lock) {
        long lease = lock.lease().id();
        Txn write = Txn.when(Condition.leaseIs(name + "/" + Long.toHexString(lease), lease))
                .then(Op.put(name, Long.toString(stamp)));
        while (true) {
            try {
                if (client.commit(write).succeeded()) {
                    unrecorded = OptionalLong.empty();
                }
                return;
            } catch (MetaStoreException failure) {
                if (!Errors.isTransient(failure) || !lock.isHeld()) {
                    throw failure;
                }
                Futures.sleep(RECORD_PAUSE);
            }
        }
    }

    private long millisUntilDue(OptionalLong completed) {
        long now = System.currentTimeMillis();
        return completed.isEmpty() ? 0 : Math.max(now, schedule.dueAfter(completed.getAsLong())) - now;
    }

    private long periodMillis(long stamp) {
        return schedule.dueAfter(stamp) - stamp;
    }

    private OptionalLong lastCompleted() {
        Optional<KeyValue> last = await(async.get(name));
        if (last.isEmpty()) {
            return OptionalLong.empty();
        }
        Long completed = Longs.tryParse(last.get().value().strip());
        if (completed == null) {
            throw new RejectedException(
                    Reason.INVALID_REQUEST, "the value of " + name + " is not a time in milliseconds");
        }
        long current = schedule.stamp(System.currentTimeMillis());
        if (completed - current > Math.max(periodMillis(current), MAX_SLEEP_MILLIS) && completed != reportedAhead) {
            reportedAhead = completed;
            LOG.error(
                    "a periodic task waits for a time that another clock has reached: correct the clocks, and delete the key key={} time={}",
                    name,
                    Instant.ofEpochMilli(completed));
        }
        return OptionalLong.of(completed);
    }
}
