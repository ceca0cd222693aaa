package io.metastore.server.internal.features.backup.continuous;

/** A period, in epoch milliseconds, for which a quorum confirmed that the member kept up with the cluster. */
public record InSync(long from, long until) {
    public static final InSync NEVER = new InSync(Long.MAX_VALUE, 0);

    boolean contains(long millis) {
        return from <= millis && millis <= until;
    }
}
