package io.metastore.embedded.recipes;

import static java.util.Objects.requireNonNull;

import com.google.common.primitives.Longs;
import io.metastore.embedded.client.AsyncMetaStoreClient;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Lock;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RejectedException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a task once per period on one of the instances that have started it. If that instance crashes or the task throws, the task runs
 * again, so it should tolerate a repetition. Periods count from 1970-01-01T00:00Z, and those in which no instance ran are skipped.
 *
 * <p>The key {@code name} holds the start of the last completed period in milliseconds, and the running instance holds the lock {@code name}.
 */
public final class PeriodicTask extends Recipe {
    private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);

    /** Bounds how late a task is after the clock has changed or an operator has deleted the key. */
    private static final long MAX_SLEEP_MILLIS = 10_000;

    private final MetaStoreClient client;
    private final AsyncMetaStoreClient async;
    private final String name;
    private final long periodMillis;
    private final Runnable task;

    // Confined to the recipe's thread.
    private long completedHere = Long.MIN_VALUE;
    private long reportedAhead;
    private int failures;

    private PeriodicTask(MetaStoreClient client, String name, long periodMillis, Runnable task) {
        super(client, name);
        this.client = client;
        this.async = client.async();
        this.name = name;
        this.periodMillis = periodMillis;
        this.task = task;
    }

    /** Starts in the background, and runs the task at once if the current period is not completed. Closing does not interrupt the task. */
    public static PeriodicTask start(MetaStoreClient client, String name, Duration period, Runnable task) {
        if (period.toMillis() < 1) {
            throw new IllegalArgumentException("the period must be at least a millisecond: " + period);
        }
        PeriodicTask periodic =
                new PeriodicTask(client, requireName(name), period.toMillis(), requireNonNull(task, "task"));
        periodic.launch();
        return periodic;
    }

    @Override
    @SuppressWarnings("try") // the lock is held for its effect
    void runOnce() {
        long tested = currentPeriod();
        boolean due = isDue(tested);
        markReady();
        if (!due) {
            pause(Math.min(MAX_SLEEP_MILLIS, tested + periodMillis - System.currentTimeMillis()));
            return;
        }
        try (Lock lock = await(async.lock(name))) {
            long period = currentPeriod();
            if (isDue(period) && lock.isHeld()) {
                complete(period);
            }
        }
    }

    private void complete(long period) {
        // If only the write has failed, the task does not run again here.
        if (completedHere != period && !callListener(task)) {
            pause(Math.min(
                    periodMillis,
                    JobState.retryDelayMillis(++failures))); // with the lock, so that no instance retries earlier
            return;
        }
        var _ = Thread.interrupted(); // the task may have left the flag set
        completedHere = period;
        failures = 0;
        client.transact(tx -> {
            tx.put(name, Math.max(period, tx.getLong(name)));
            return period;
        });
        completedHere = Long.MIN_VALUE;
    }

    private long currentPeriod() {
        return Math.floorDiv(System.currentTimeMillis(), periodMillis) * periodMillis;
    }

    private boolean isDue(long period) {
        Optional<KeyValue> last = await(async.get(name));
        if (last.isEmpty()) {
            return true;
        }
        Long completed = Longs.tryParse(last.get().value().strip());
        if (completed == null) {
            throw new RejectedException(
                    Reason.INVALID_REQUEST, "the value of " + name + " is not a time in milliseconds");
        }
        if (completed - period > Math.max(periodMillis, MAX_SLEEP_MILLIS) && completed != reportedAhead) {
            reportedAhead = completed;
            LOG.error(
                    "a periodic task waits for a time that another clock has reached: correct the clocks, and delete the key key={} time={}",
                    name,
                    Instant.ofEpochMilli(completed));
        }
        return completed < period;
    }
}
