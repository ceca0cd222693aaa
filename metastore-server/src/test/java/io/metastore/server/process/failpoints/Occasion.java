package io.metastore.server.process.failpoints;

/** What has a member come by a failpoint. */
public enum Occasion {
    /** The clients' load, at any member. */
    SERVES,
    LEADS,
    /** It was killed, and is started. */
    RESTARTS,
    /** It is started with an empty directory, in the place of one that was removed. */
    JOINS,
    /** It was away for longer than the others' logs reach back. */
    GETS_SNAPSHOT,
    /** It leads when such a member comes back. */
    SENDS_SNAPSHOT,
    TAKES_THE_LEAD,
    HANDS_OVER,
    /** It led, was cut off with entries that nobody else has, and is reached again. */
    WAS_DEPOSED,
    /** It leads when a learner is added. */
    ADDS_MEMBER,
    SENDS_BACKUP,
    DEFRAGMENTS;

    /** Whether it comes to a member that has no others. */
    boolean comesAlone() {
        return switch (this) {
            case SERVES, LEADS, RESTARTS, SENDS_BACKUP, DEFRAGMENTS -> true;
            case JOINS, GETS_SNAPSHOT, SENDS_SNAPSHOT, TAKES_THE_LEAD, HANDS_OVER, WAS_DEPOSED, ADDS_MEMBER -> false;
        };
    }
}
