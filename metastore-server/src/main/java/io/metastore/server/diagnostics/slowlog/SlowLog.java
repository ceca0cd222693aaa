package io.metastore.server.diagnostics.slowlog;

import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Limits slow-request warnings to a few per second, so that logging does not slow the member
 * further, and counts the suppressed ones. Thread-safe.
 */
final class SlowLog {
    private static final int LINES_A_SECOND = 20;

    private final AtomicInteger lines = new AtomicInteger();
    private final LongAdder untold = new LongAdder();
    private volatile long second = System.nanoTime();

    /**
     * Whether a line may be logged now. If not, it is counted as suppressed.
     */
    boolean isOpen() {
        long now = System.nanoTime();
        if (now - second >= TimeUnit.SECONDS.toNanos(1)) {
            second = now;
            lines.set(0);
        }
        if (lines.incrementAndGet() <= LINES_A_SECOND) {
            return true;
        }
        untold.increment();
        return false;
    }

    LoggingEventBuilder withUntold(LoggingEventBuilder line) {
        long before = untold.sumThenReset();
        return before == 0 ? line : line.addKeyValue("not-told-before", before);
    }

    /**
     * Formats a duration as Go does, with microsecond precision.
     */
    static String text(long nanos) {
        if (nanos >= TimeUnit.SECONDS.toNanos(1)) {
            return String.format(Locale.ROOT, "%.6fs", nanos / 1e9);
        }
        return nanos >= TimeUnit.MILLISECONDS.toNanos(1)
                ? String.format(Locale.ROOT, "%.3fms", nanos / 1e6)
                : String.format(Locale.ROOT, "%.3fµs", nanos / 1e3);
    }
}
