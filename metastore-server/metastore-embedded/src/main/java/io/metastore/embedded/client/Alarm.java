package io.metastore.embedded.client;

/** An active alarm. It names one member, but restricts the whole cluster. */
public record Alarm(long memberId, Kind kind) {
    /** The cause of an alarm. */
    public enum Kind {
        /** The member is full. Reads and deletes continue. */
        NO_SPACE,
        /** The member's data differs from its peers'. */
        CORRUPT
    }
}
