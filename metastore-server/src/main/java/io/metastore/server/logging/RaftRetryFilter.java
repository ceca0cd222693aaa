package io.metastore.server.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;

/**
 * Drops the warnings and errors that jraft logs for every retry to an unreachable peer and for normal elections. The
 * peer network logs each state change once, with its cause.
 */
final class RaftRetryFilter extends TurboFilter {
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
            "not there yet", // the same status from an older release
            "Peer id not found",
            "state=Destroyed");

    @Override
    public FilterReply decide(
            @Nullable Marker marker,
            Logger logger,
            Level level,
            @Nullable String format,
            Object @Nullable [] arguments,
            @Nullable Throwable thrown) {
        if (format == null
                || !level.isGreaterOrEqual(Level.WARN)
                || !logger.getName().startsWith("com.alipay.sofa.jraft")) {
            return FilterReply.NEUTRAL;
        }
        boolean routine = ROUTINE.stream().anyMatch(format::contains)
                // A new leader commits its configuration first, and can be stopped or deposed before that.
                || (format.startsWith("Fail to run ConfigurationChangeDone")
                        && Arrays.toString(arguments).contains("Leader stepped down"))
                || (level.equals(Level.WARN)
                        && ROUTINE_STATUSES.stream().anyMatch(Arrays.toString(arguments)::contains));
        return routine ? FilterReply.DENY : FilterReply.NEUTRAL;
    }
}
