package io.metastore.embedded.recipes;

import com.google.common.math.LongMath;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RejectedException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** When a {@link PeriodicTask} is due. All times are milliseconds since the epoch. */
sealed interface Schedule {
    /** Returns the time that the task's key gets for a run that starts now. */
    long stamp(long now);

    /** Returns when the task is due again after the run with this stamp. */
    long dueAfter(long stamp);

    /** Whether a task without a key runs at once. Otherwise it only gets its key, so that its first time survives a restart. */
    boolean runsAtFirstStart();

    /** Periods that count from the epoch. */
    record Fixed(long periodMillis) implements Schedule {
        @Override
        public long stamp(long now) {
            return now - Math.floorMod(now, periodMillis);
        }

        @Override
        public long dueAfter(long stamp) {
            return LongMath.saturatedAdd(stamp, periodMillis - Math.floorMod(stamp, periodMillis));
        }

        @Override
        public boolean runsAtFirstStart() {
            return true;
        }
    }

    /**
     * The times of the application's function.
     *
     * @param substitute replaces earlier stamps for which the function fails. It stays fixed, or the task would never become due.
     */
    record Computed(ZoneId zone, Function<ZonedDateTime, @Nullable ZonedDateTime> next, AtomicLong substitute)
            implements Schedule {
        private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);

        public Computed(ZoneId zone, Function<ZonedDateTime, @Nullable ZonedDateTime> next) {
            this(zone, next, new AtomicLong());
        }

        @Override
        public long stamp(long now) {
            return now;
        }

        @Override
        public long dueAfter(long stamp) {
            try {
                return call(stamp);
            } catch (RejectedException failure) {
                long after = substitute.get() > stamp ? substitute.get() : System.currentTimeMillis();
                long due = call(after);
                if (substitute.getAndSet(after) != after) {
                    LOG.warn("a periodic task counts from the current time error={}", failure.getMessage());
                }
                return due;
            }
        }

        private long call(long stamp) {
            ZonedDateTime after = Instant.ofEpochMilli(stamp).atZone(zone);
            long due;
            try {
                ZonedDateTime time = next.apply(after);
                due = time == null ? Long.MAX_VALUE : time.toInstant().toEpochMilli();
            } catch (Throwable failure) {
                throw invalid("fails for " + after + ": " + Recipe.printable(failure));
            }
            if (due <= stamp) {
                throw invalid("must return a time after " + after + ", not " + Instant.ofEpochMilli(due));
            }
            return due;
        }

        @Override
        public boolean runsAtFirstStart() {
            return false;
        }

        private static RejectedException invalid(String problem) {
            return new RejectedException(Reason.INVALID_REQUEST, "the function for a task's next time " + problem);
        }
    }
}
