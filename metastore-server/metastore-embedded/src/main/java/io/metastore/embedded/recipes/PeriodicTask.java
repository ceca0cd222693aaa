package io.metastore.embedded.recipes;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import com.google.common.base.Splitter;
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
import io.metastore.embedded.internal.Session;
import io.metastore.embedded.internal.calls.Errors;
import io.metastore.embedded.internal.calls.Futures;
import io.metastore.embedded.internal.queue.JobState;
import io.metastore.embedded.internal.work.Run;
import io.metastore.embedded.internal.work.Runs;
import io.metastore.embedded.internal.work.WorkGroup.Role;
import io.metastore.embedded.metrics.MetricsSink.Kind;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a task once per period on one of the instances that have started it, also in a full store. If that instance crashes or the task
 * throws, the task runs again, so it should tolerate a repetition. Periods in which no instance ran are skipped.
 *
 * <p>The key {@code name} holds a time of the last completed period in milliseconds, and the running instance holds the lock {@code name}.
 * The key {@code name/~due} repeats that time, and adds when the task is due next and when it last succeeded. It tells a changed
 * schedule from a missed time.
 */
public final class PeriodicTask extends Recipe {
    private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);

    /** Bounds how late a task is after the clock has changed or an operator has deleted the key. */
    private static final long MAX_SLEEP_MILLIS = 10_000;

    private static final Duration RECORD_PAUSE = Duration.ofMillis(100);

    private static final ScopedValue<Boolean> IN_TASK = ScopedValue.newInstance();

    /** The value of the key {@code name/~due}, in milliseconds. */
    private record Due(long stamp, long time, long lastSuccess) {
        static final Due UNKNOWN = new Due(Long.MIN_VALUE, 0, 0);

        static Due parse(String value) {
            long[] times = Splitter.on(' ')
                    .splitToStream(value)
                    .mapToLong(field -> requireNonNullElse(Longs.tryParse(field), 0L))
                    .toArray();
            return times.length == 3 ? new Due(times[0], times[1], times[2]) : UNKNOWN;
        }
    }

    private final AsyncMetaStoreClient async;
    private final String name;
    private final String dueKey;
    private final Schedule schedule;
    private final Runnable task;
    private final Runs runs;
    private final AtomicLong lastSuccessMillis = new AtomicLong();
    private final Runnable removeMeter;

    // Confined to the recipe's thread.
    /** The stamp of a run that has succeeded here, until the key has it. */
    private OptionalLong unrecorded = OptionalLong.empty();

    /** Whether this instance has brought the keys in line with its schedule. It does so once, because instances can disagree. */
    private boolean adopted;

    private long reportedAhead;
    private int failures;

    private PeriodicTask(MetaStoreClient client, String name, Schedule schedule, Runnable task) {
        super(client, requireName(name));
        this.async = unwrapped.async();
        this.name = name;
        this.dueKey = name + "/~due";
        this.schedule = schedule;
        this.task = requireNonNull(task, "task");
        this.runs = joinGroup(Role.WORK);
        Session session = Clients.sessionOf(unwrapped);
        this.removeMeter = session.addMeter(
                Kind.GAUGE,
                "metastore_task_last_success_seconds",
                "When a periodic task last succeeded on any instance, since 1970.",
                Map.of("task", session.kv().namespace().encode(name).toStringUtf8()),
                () -> lastSuccessMillis.get() / 1000.0);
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
     * A new task waits for its first time. If times were missed, the task runs once, as soon as an instance can. Times that
     * only a changed function puts into the past cause no run.
     *
     * @param next gets the start of the last run in {@code zone}, and returns a later time, or null for never. Equal arguments must give equal times.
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
        periodic.launch();
        return periodic;
    }

    /** Like {@link #close()}, but interrupts a task that is still running after {@code limit}. Its period then counts as not completed. */
    public void close(Duration limit) {
        closeWithin(requireNonNull(limit, "limit"));
    }

    @Override
    void finishWork(Duration limit) {
        if (!IN_TASK.isBound() && !Worker.IN_HANDLER.isBound()) { // two runs that close each other must not both wait
            runs.awaitRunning(limit);
        }
    }

    @Override
    void release() {
        removeMeter.run();
    }

    @Override
    void runOnce() {
        OptionalLong last = lastCompleted();
        markReady();
        last.ifPresent(this::reportIfAhead);
        adopted = adopted || last.isEmpty() || storedDue(last.getAsLong()) == schedule.dueAfter(last.getAsLong());
        long waitMillis = adopted ? millisUntilDue(last) : 0;
        if (waitMillis > 0) {
            pause(Math.min(MAX_SLEEP_MILLIS, waitMillis));
        } else if (awaitAdmission(runs)) {
            try (Lock lock = await(Clients.lockInFullStore(unwrapped, name))) {
                if (adopted) {
                    runIfDue(lock);
                } else {
                    adopted = adopt(lock);
                }
            }
        }
    }

    /** A time was missed only if the stored schedule has missed one too. Otherwise this one counts from now. False if the lock is lost. */
    private boolean adopt(Lock lock) {
        OptionalLong last = lastCompleted();
        if (millisUntilDue(last) > 0) {
            return write(lock, putDue(last.getAsLong()));
        }
        long now = System.currentTimeMillis();
        return last.isEmpty() || storedDue(last.getAsLong()) <= now || record(schedule.stamp(now), lock);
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
            if (!ScopedValue.where(IN_TASK, true).call(() -> callListener(task)) || run.wasInterrupted()) {
                return false;
            }
            run.markBusy(() -> true);
            failures = 0;
            lastSuccessMillis.set(System.currentTimeMillis());
            unrecorded = OptionalLong.of(stamp);
            record(stamp, lock);
            return true;
        }
    }

    private boolean record(long stamp, Lock lock) {
        boolean written = write(lock, Op.put(name, Long.toString(stamp)), putDue(stamp));
        if (written) {
            unrecorded = OptionalLong.empty();
        }
        return written;
    }

    private Op putDue(long stamp) {
        try {
            return Op.put(dueKey, stamp + " " + schedule.dueAfter(stamp) + " " + lastSuccessMillis.get());
        } catch (RejectedException reportedByTheNextRound) {
            return Op.delete(dueKey); // the run must be recorded all the same
        }
    }

    /** Returns 0 unless the time belongs to this stamp. An operator or an earlier release changes only the stamp. */
    private long storedDue(long stamp) {
        Due due = readDue();
        return due.stamp() == stamp ? due.time() : 0;
    }

    private Due readDue() {
        return await(async.get(dueKey)).map(due -> Due.parse(due.value())).orElse(Due.UNKNOWN);
    }

    /** Writes while the lock is held. Naming the lock's lease lets a full store accept that. */
    private boolean write(Lock lock, Op... writes) {
        long lease = lock.lease().id();
        Txn write = Txn.when(Condition.leaseIs(name + "/" + Long.toHexString(lease), lease))
                .then(writes);
        while (true) {
            try {
                return unwrapped.commit(write).succeeded();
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
        Due due = readDue();
        noteSuccess(due.lastSuccess());
        if (last.isEmpty()) {
            return OptionalLong.empty();
        }
        Long completed = Longs.tryParse(last.get().value().strip());
        if (completed == null) {
            throw new RejectedException(
                    Reason.INVALID_REQUEST, "the value of " + name + " is not a time in milliseconds");
        }
        boolean fromFirstStart = !schedule.runsAtFirstStart() && last.get().version() == 1;
        if (due.stamp() != completed && !fromFirstStart) {
            noteSuccess(completed);
        }
        return OptionalLong.of(completed);
    }

    /** Drops a time from a clock that was ahead, which would hide that the task no longer succeeds. */
    private void noteSuccess(long millis) {
        long limit = System.currentTimeMillis() + MAX_SLEEP_MILLIS;
        lastSuccessMillis.updateAndGet(known -> Math.max(known > limit ? 0 : known, millis > limit ? 0 : millis));
    }

    private void reportIfAhead(long completed) {
        long current = schedule.stamp(System.currentTimeMillis());
        if (completed - current > MAX_SLEEP_MILLIS
                && completed != reportedAhead
                && completed - current > periodMillis(current)) {
            reportedAhead = completed;
            LOG.error(
                    "a periodic task waits for a time that another clock has reached: correct the clocks, and delete the key key={} time={}",
                    name,
                    Instant.ofEpochMilli(completed));
        }
    }
}
