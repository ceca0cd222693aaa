package io.metastore.embedded.internal.queue;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How often a job was claimed, and when it may be claimed next. It is stored as two decimal numbers.
 *
 * @param notBeforeMillis since the epoch, by the clock of the process that wrote it
 */
public record JobState(int attempts, long notBeforeMillis) {
    public static final Duration MAX_CHOSEN_DELAY = Duration.ofDays(1);

    static final JobState NEW = new JobState(0, 0);

    private static final Pattern FORMAT = Pattern.compile("(\\d{1,9}) (\\d{1,18})");
    private static final long FIRST_DELAY_MILLIS = 100;
    private static final long NO_SPACE_DELAY_MILLIS = 10_000;
    private static final int DELAY_GROWTH = 3;
    private static final long MAX_DELAY_MILLIS = TimeUnit.MINUTES.toMillis(10);

    /** A value that an operator has mistyped must not hold the job back. */
    public static JobState parse(String text) {
        Matcher numbers = FORMAT.matcher(text.strip());
        return numbers.matches()
                ? new JobState(Integer.parseInt(numbers.group(1)), Long.parseLong(numbers.group(2)))
                : NEW;
    }

    public static JobState delayedBy(Duration delay) {
        return new JobState(
                0, System.currentTimeMillis() + TimeUnit.NANOSECONDS.toMillis(TimeUnit.NANOSECONDS.convert(delay)));
    }

    /** The state if this attempt fails now. */
    public static JobState afterAttempt(int attempt) {
        return new JobState(attempt, System.currentTimeMillis() + retryDelayMillis(attempt));
    }

    /** The state if this attempt fails now, and its handler has chosen the delay. */
    public static JobState afterAttempt(int attempt, Duration delay) {
        return new JobState(attempt, System.currentTimeMillis() + Math.max(0, TimeUnit.MILLISECONDS.convert(delay)));
    }

    /** The state if a full store has failed this attempt, which then does not count. */
    public static JobState afterNoSpace(int attempt) {
        return new JobState(attempt - 1, System.currentTimeMillis() + NO_SPACE_DELAY_MILLIS);
    }

    /** Keeps a clock that was far ahead from delaying a retry for longer than any other. */
    public JobState withRetryLimited() {
        return attempts == 0
                ? this
                : new JobState(
                        attempts, Math.min(notBeforeMillis, System.currentTimeMillis() + MAX_CHOSEN_DELAY.toMillis()));
    }

    /** Random, so that the jobs of a crashed process do not stay together with the one that crashes it. */
    public static long retryDelayMillis(int attempt) {
        double longest = Math.min((double) MAX_DELAY_MILLIS, FIRST_DELAY_MILLIS * Math.pow(DELAY_GROWTH, attempt - 1));
        return (long) (longest * ThreadLocalRandom.current().nextDouble(0.5, 1));
    }

    public String format() {
        return attempts + " " + notBeforeMillis;
    }
}
