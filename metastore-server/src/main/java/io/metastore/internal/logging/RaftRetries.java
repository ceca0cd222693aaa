package io.metastore.internal.logging;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the warnings and errors that jraft logs for every retry to an unreachable peer and for normal elections,
 * including one that a shutdown interrupts. The peer network logs each state change once, with its cause.
 */
public final class RaftRetries {
    private static final List<String> ROUTINE = List.of(
            "Fail to connect ",
            "channel init failed",
            "Fail to init sending channel",
            "Fail to start replicator",
            "Fail to add a replicator",
            "Fail to add a learner replicator",
            "Fail to check replicator connection",
            "start the learner replicator failed",
            "failure, try to send a probe request",
            "reject term_unmatched AppendEntriesRequest",
            "received invalid PreVoteResponse",
            "received invalid RequestVoteResponse");
    /** A failed RPC is routine only if the peer is disconnected or still starting, or its replicator was stopped. */
    private static final List<String> ROUTINE_STATUSES = List.of(
            "Check connection[",
            "no connection to member",
            "Raft has not started",
            "Peer id not found",
            "state=Destroyed");

    private RaftRetries() {}

    /**
     * Whether jraft threw this because it sent a request after its shutdown. An election releases the node lock before it requests
     * votes, and does not notice a shutdown in between. That happens when all members stop at once.
     */
    public static boolean isSendAfterShutdown(String logger, @Nullable Object thrown) {
        return isJraft(logger)
                && thrown instanceof IllegalStateException stopped
                && "Client service is uninitialized.".equals(stopped.getMessage());
    }

    public static boolean isRoutine(
            String logger, boolean isError, String format, @Nullable Object @Nullable [] arguments) {
        if (arguments != null && Arrays.stream(arguments).anyMatch(argument -> isSendAfterShutdown(logger, argument))) {
            return true;
        }
        return isJraft(logger)
                && (ROUTINE.stream().anyMatch(format::contains)
                        // A new leader commits its configuration first, and can be stopped or deposed before that.
                        || (format.startsWith("Fail to run ConfigurationChangeDone")
                                && Arrays.toString(arguments).contains("Leader stepped down"))
                        || (!isError && ROUTINE_STATUSES.stream().anyMatch(Arrays.toString(arguments)::contains)));
    }

    private static boolean isJraft(String logger) {
        return logger.startsWith("com.alipay.sofa.jraft");
    }
}
