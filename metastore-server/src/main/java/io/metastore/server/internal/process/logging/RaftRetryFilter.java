package io.metastore.server.internal.process.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.metastore.internal.logging.RaftRetries;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;

/** Drops the messages that {@link RaftRetries} calls routine. */
final class RaftRetryFilter extends TurboFilter {
    @Override
    public FilterReply decide(
            @Nullable Marker marker,
            Logger logger,
            Level level,
            @Nullable String format,
            Object @Nullable [] arguments,
            @Nullable Throwable thrown) {
        boolean routine = format != null
                && level.isGreaterOrEqual(Level.WARN)
                && (RaftRetries.isRoutine(logger.getName(), !level.equals(Level.WARN), format, arguments)
                        || RaftRetries.isSendAfterShutdown(logger.getName(), thrown));
        return routine ? FilterReply.DENY : FilterReply.NEUTRAL;
    }
}
