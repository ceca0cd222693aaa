package io.metastore.embedded.internal.queue;

import java.util.regex.Pattern;

/**
 * The keys of a work queue.
 *
 * @param holdsDeadLetters whether another queue has opened this one as its dead letters
 */
public record QueueKeys(String prefix, boolean holdsDeadLetters) {
    private static final String DEAD = "dead/";

    /** Makes the ID of a dead letter unique. A job's own ID that ends like this gets a second suffix. */
    private static final String SUFFIX = "~letter~";

    private static final Pattern LAST_SUFFIX = Pattern.compile(SUFFIX + "\\d+\\z");

    public QueueKeys(String prefix) {
        this(prefix, false);
    }

    public String job(String id) {
        return prefix + "jobs/" + id;
    }

    /** Has its consumer's lease. */
    public String claim(String id) {
        return prefix + "claims/" + id;
    }

    /** Holds a {@link JobState}, which counts only if the job was not written after it. It sorts after the job, so a mirror keeps that order. */
    public String state(String id) {
        return prefix + "state/" + id;
    }

    /** The lock at which idle consumers wait. */
    public String line() {
        return prefix + "idle";
    }

    public QueueKeys deadLetters() {
        return new QueueKeys(prefix + DEAD, true);
    }

    /** An application can open dead letters by their prefix, but can also have an ordinary queue such as {@code undead/}. */
    public boolean mayHoldDeadLetters() {
        return prefix.endsWith(DEAD);
    }

    /** Returns an ID for a letter of this job. The number sets it apart from the job's other letters. */
    public static String letterId(String jobId, long number) {
        return jobId + SUFFIX + number;
    }

    /** Returns the ID of a dead letter's job. */
    public static String jobIdOf(String letterId) {
        return LAST_SUFFIX.matcher(letterId).replaceFirst("");
    }

    /** Only a dead letter has this key. */
    public String error(String id) {
        return prefix + "errors/" + id;
    }
}
