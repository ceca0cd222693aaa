package io.metastore.server.internal.net.peer;

import io.metastore.api.log.History;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The timeline that a member's data belongs to. A member below feature level 4 makes no claim, and accepts any.
 *
 * @param history until it is committed, the ID is that of an entry in the member's log, or 0
 * @param committed false from a member's first start until it has stored the committed ID
 * @param digests of the data from which the member was restored. Only the handshake has them
 */
public record TimelineClaim(History history, boolean committed, Digests digests) {
    /**
     * Identifies the data of a snapshot. Each digest is 0 if unknown.
     *
     * @param whole includes the compacted records that await erasure. A restore by release e43afdd2 stored only this one
     * @param kept omits those records
     */
    public record Digests(long whole, long kept) {
        public static final Digests NONE = new Digests(0, 0);

        boolean differFrom(Digests other) {
            if (kept != 0 && other.kept != 0) {
                return kept != other.kept;
            }
            return whole != 0 && other.whole != 0 && whole != other.whole;
        }

        /** The digest to show to an operator. */
        public long shown() {
            return kept != 0 ? kept : whole;
        }
    }

    public TimelineClaim(History history, boolean committed) {
        this(history, committed, Digests.NONE);
    }

    public TimelineClaim withDigests(Digests ofSnapshot) {
        return new TimelineClaim(history, committed, ofSnapshot);
    }

    /** How far a member can trust a peer. */
    enum Relation {
        SAME,
        /** The peer has not received this timeline yet. It may follow, but must not request votes or send entries. */
        UNPROVEN,
        OTHER
    }

    /** The claim of a member that starts without data, or with a snapshot of this revision. */
    public static TimelineClaim pending(long restoredRevision) {
        return new TimelineClaim(
                History.newBuilder().setRestoredRevision(restoredRevision).build(), false);
    }

    static Relation relation(@Nullable TimelineClaim own, @Nullable TimelineClaim peer) {
        if (own == null || peer == null) {
            return Relation.SAME;
        }
        boolean sameId = own.history.getId() == peer.history.getId();
        if (own.committed && peer.committed) {
            return sameId ? Relation.SAME : Relation.OTHER;
        }
        if (own.knowsItsOrigin()
                && peer.knowsItsOrigin()
                && own.history.getRestoredRevision() != peer.history.getRestoredRevision()) {
            return Relation.OTHER;
        }
        // Leases, users and roles change no revision.
        if (own.digests.differFrom(peer.digests)) {
            return Relation.OTHER;
        }
        // A peer whose log lacks the committed ID cannot win an election in this timeline anyway.
        boolean trusted = own.committed ? sameId : !own.knowsItsOrigin() || peer.knowsItsOrigin();
        return trusted ? Relation.SAME : Relation.UNPROVEN;
    }

    /** The ID that a timeline had before it was first forced. */
    public static long firstId(History history) {
        return history.getForcedFrom() == 0 ? history.getId() : history.getForcedFrom();
    }

    private boolean knowsItsOrigin() {
        return committed || history.getRestoredRevision() > 0;
    }

    /** Whether the member has neither restored data nor a log entry with a timeline ID. */
    public boolean isEmpty() {
        return !knowsItsOrigin() && history.getId() == 0;
    }

    /** The form for the handshake and the data directory. */
    public String encode() {
        return String.format(
                Locale.ROOT,
                "%s,%x,%d,%d,%x",
                committed ? "committed" : "pending",
                history.getId(),
                history.getGeneration(),
                history.getRestoredRevision(),
                history.getForcedFrom());
    }

    /** Reverses {@link #encode}, or throws {@link IllegalArgumentException}. */
    public static TimelineClaim decode(String text) {
        String[] fields = text.split(",", -1);
        if (fields.length != 5 || !(fields[0].equals("committed") || fields[0].equals("pending"))) {
            throw new IllegalArgumentException("malformed history identity");
        }
        return new TimelineClaim(
                History.newBuilder()
                        .setId(Long.parseUnsignedLong(fields[1], 16))
                        .setGeneration(Long.parseLong(fields[2]))
                        .setRestoredRevision(Long.parseLong(fields[3]))
                        .setForcedFrom(Long.parseUnsignedLong(fields[4], 16))
                        .build(),
                fields[0].equals("committed"));
    }

    @Override
    public String toString() {
        String name = committed ? "history " + Long.toHexString(history.getId()) : "a new history";
        return history.getRestoredRevision() == 0
                ? name
                : name + " (restored at revision " + history.getRestoredRevision() + ")"
                        + (digests.shown() == 0
                                ? ""
                                : " from a snapshot with the digest " + Long.toHexString(digests.shown()));
    }
}
