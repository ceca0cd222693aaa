package io.metastore.embedded.internal.logging;

import io.metastore.internal.logging.RaftRetries;
import io.metastore.internal.logging.RepeatLimiter;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The logger of a relocated library. It drops the debug and trace levels, at which Netty and gRPC log headers and frames with
 * their tokens, passwords and values. It lowers the info level, and routine or often repeated warnings, to debug.
 */
@SuppressWarnings("deprecation") // its replacement is not in SLF4J 1.7
final class LibraryLogger extends org.slf4j.helpers.MarkerIgnoringBase {
    // The build relocates these names together with the classes.
    private static final List<String> OWN = List.of(
            "io.metastore.embedded.",
            "io.metastore.internal.",
            "io.metastore.raft.",
            "io.metastore.server.",
            "io.metastore.storage.");
    /** Loggers whose warnings need no action, for the reasons given in the standalone server's log setup. */
    private static final List<String> QUIET = List.of(
            "com.alipay.sofa.jraft.storage.snapshot.local.LocalSnapshotStorage",
            "com.google.protobuf.",
            "io.grpc.netty.NettyServerStream",
            "io.netty.bootstrap.ServerBootstrap",
            LibraryLogger.FSYNC_WARNER);
    /** gRPC logs this with a stack trace when a client's connection breaks. */
    private static final String BROKEN_STREAM = "Stream Error";

    /** Warns that fsync is off, which is harmless in a temporary directory. The library warns for other directories. */
    private static final String FSYNC_WARNER = "io.metastore.raft.internal.node.JraftSettings";

    private final Logger target;
    private final RepeatLimiter repeats = new RepeatLimiter(System::nanoTime);

    private LibraryLogger(Logger target) {
        this.target = target;
    }

    static Logger wrapIfForeign(String name, Logger target) {
        return OWN.stream().anyMatch(name::startsWith) && !name.equals(FSYNC_WARNER)
                ? target
                : new LibraryLogger(target);
    }

    private boolean isRoutine(boolean isError, @Nullable String format, Object... arguments) {
        return isExpected(isError, format, arguments) || !repeats.admits(target, String.valueOf(format));
    }

    private boolean isExpected(boolean isError, @Nullable String format, Object... arguments) {
        return (!isError && (BROKEN_STREAM.equals(format) || QUIET.stream().anyMatch(getName()::startsWith)))
                || RaftRetries.isRoutine(getName(), isError, String.valueOf(format), arguments);
    }

    @Override
    public String getName() {
        return target.getName();
    }

    @Override
    public boolean isTraceEnabled() {
        return false;
    }

    @Override
    public void trace(String message) {}

    @Override
    public void trace(String format, Object argument) {}

    @Override
    public void trace(String format, Object first, Object second) {}

    @Override
    public void trace(String format, Object... arguments) {}

    @Override
    public void trace(String message, @Nullable Throwable thrown) {}

    @Override
    public boolean isDebugEnabled() {
        return false;
    }

    @Override
    public void debug(String message) {}

    @Override
    public void debug(String format, Object argument) {}

    @Override
    public void debug(String format, Object first, Object second) {}

    @Override
    public void debug(String format, Object... arguments) {}

    @Override
    public void debug(String message, @Nullable Throwable thrown) {}

    @Override
    public boolean isInfoEnabled() {
        return target.isDebugEnabled();
    }

    @Override
    public void info(String message) {
        target.debug(message);
    }

    @Override
    public void info(String format, Object argument) {
        target.debug(format, argument);
    }

    @Override
    public void info(String format, Object first, Object second) {
        target.debug(format, first, second);
    }

    @Override
    public void info(String format, Object... arguments) {
        target.debug(format, arguments);
    }

    @Override
    public void info(String message, @Nullable Throwable thrown) {
        target.debug(message, thrown);
    }

    @Override
    public boolean isWarnEnabled() {
        return target.isWarnEnabled();
    }

    @Override
    public void warn(String message) {
        warn(message, new Object[] {});
    }

    @Override
    public void warn(String format, Object argument) {
        warn(format, new Object[] {argument});
    }

    @Override
    public void warn(String format, Object first, Object second) {
        warn(format, new Object[] {first, second});
    }

    @Override
    public void warn(String format, Object... arguments) {
        if (isRoutine(false, format, arguments)) {
            target.debug(format, arguments);
        } else {
            target.warn(format, arguments);
        }
    }

    @Override
    public void warn(String message, @Nullable Throwable thrown) {
        if (isRoutine(false, message)) {
            target.debug(message, thrown);
        } else {
            target.warn(message, thrown);
        }
    }

    @Override
    public boolean isErrorEnabled() {
        return target.isErrorEnabled();
    }

    @Override
    public void error(String message) {
        error(message, new Object[] {});
    }

    @Override
    public void error(String format, Object argument) {
        error(format, new Object[] {argument});
    }

    @Override
    public void error(String format, Object first, Object second) {
        error(format, new Object[] {first, second});
    }

    @Override
    public void error(String format, Object... arguments) {
        if (isRoutine(true, format, arguments)) {
            target.debug(format, arguments);
        } else {
            target.error(format, arguments);
        }
    }

    @Override
    public void error(String message, @Nullable Throwable thrown) {
        if (RaftRetries.isSendAfterShutdown(getName(), thrown) || isRoutine(true, message)) {
            target.debug(message, thrown);
        } else {
            target.error(message, thrown);
        }
    }
}
