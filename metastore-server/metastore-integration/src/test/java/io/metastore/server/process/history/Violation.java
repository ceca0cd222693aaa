package io.metastore.server.process.history;

/** A guarantee that a history violates, with details. */
public record Violation(Rule rule, String detail) {

    public enum Rule {
        REVISIONS_HAVE_NO_GAP,
        EVENT_BELONGS_TO_ONE_CALL,
        ACKNOWLEDGED_IS_NEVER_LOST,
        APPLIED_AT_MOST_ONCE,
        REFUSED_HAS_NO_EFFECT,
        ABANDONED_IS_NOT_REPEATED,
        EFFECT_IS_AS_REQUESTED,
        ANSWER_IS_TRUE,
        REAL_TIME_ORDER,
        SERIALIZABLE_READS_DO_NOT_GO_BACK,
        WATCH_IS_ORDERED,
        WATCH_IS_COMPLETE,
        WATCH_IS_ATOMIC,
        WATCH_STARTS_AT_REQUESTED_REVISION,
        WATCH_PROGRESS_IS_A_BOOKMARK,
        REGISTER_IS_LINEARIZABLE,
        LINEARIZABILITY_IS_DECIDED,
        LEASE_DOES_NOT_END_EARLY,
        LEASE_ENDS,
        LEASE_LEAVES_NO_GHOST,
        FAILED_WAITER_LEAVES_NO_KEY,
        MEMBERS_AGREE,
        MAJORITY_SERVES,
        MINORITY_DOES_NOT_SERVE,
        SERVES_AFTER_HEALING,
        NO_ERROR_OUTSIDE_FAULTS,
        NO_ERROR_WITH_A_QUORUM,
        STALL_IS_BOUNDED,
        MEMBER_STAYS_UP,
        CORRUPTION_IS_REPORTED,
    }

    @Override
    public String toString() {
        return rule + ": " + detail;
    }
}
