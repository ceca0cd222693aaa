package io.metastore.raft;

import org.jspecify.annotations.Nullable;

/** A failed proposal or read. The subclass says whether it can still take effect. Carries no stack trace. */
public abstract sealed class RaftException extends Exception {

    private static final long serialVersionUID = 1L;

    private RaftException(String message, @Nullable Throwable cause) {
        super(message, cause, false, false);
    }

    /** Why the request was rejected. */
    public enum Reason {
        /** This member is not the leader, or is transferring leadership. */
        NOT_LEADER,
        /** Too many requests are in flight. */
        BUSY,
        /** No quorum confirmed the request in time. */
        TIMEOUT,
        /** The member has stopped or cannot serve the request. */
        STOPPED
    }

    /** The request was not appended and will not take effect. */
    public static final class Refused extends RaftException {

        private static final long serialVersionUID = 1L;

        private final Reason reason;

        public Refused(Reason reason, String message) {
            super(message, null);
            this.reason = reason;
        }

        public Reason reason() {
            return reason;
        }
    }

    /** The request may have taken effect, or may do so later. */
    public static final class OutcomeUnknown extends RaftException {

        private static final long serialVersionUID = 1L;

        public OutcomeUnknown(String message) {
            super(message, null);
        }

        public OutcomeUnknown(String message, Throwable cause) {
            super(message, cause);
        }
    }
}
