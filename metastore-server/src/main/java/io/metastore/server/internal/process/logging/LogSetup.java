package io.metastore.server.internal.process.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import com.google.common.util.concurrent.RateLimiter;
import io.metastore.internal.logging.RepeatLimiter;
import io.metastore.server.config.LogConfig;
import io.metastore.server.internal.base.files.RotatingFile;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/**
 * Configures process logging. Logback is the distribution's backend; the rest of the server does
 * not depend on it, and embedded members never use this class.
 */
public final class LogSetup {
    /** The only loggers that go below WARN. At DEBUG, libraries log headers and bodies, with their credentials. */
    private static final String OWN_LOGGERS = "io.metastore";

    /** Library loggers that are held at ERROR. */
    private static final List<String> NOISY = List.of(
            // Warns of a missing snapshot at every start until one exists.
            "com.alipay.sofa.jraft.storage.snapshot.local.LocalSnapshotStorage",
            // Warns because gRPC sets a TCP option on every connection, including Unix sockets.
            "io.netty.bootstrap.ServerBootstrap",
            // Logs a stack trace for each oversized or corrupt message, which any client can send. The client already
            // gets the error.
            "io.grpc.netty.NettyServerStream",
            "com.google.protobuf");

    /** Logs with every batch while its queue is full. java.util.logging holds its loggers weakly, so this keeps the filter. */
    private static final java.util.logging.Logger SPAN_QUEUE =
            java.util.logging.Logger.getLogger("io.opentelemetry.sdk.trace.export.BatchSpanProcessor");

    private LogSetup() {}

    /**
     * Logs JSON to standard error until the configuration is parsed.
     */
    public static void untilConfigured() {
        untilConfigured((LoggerContext) LoggerFactory.getILoggerFactory());
    }

    static void untilConfigured(LoggerContext context) {
        try {
            apply(context, new LogConfig("info", LogConfig.Format.JSON, List.of("stderr"), Optional.empty()));
        } catch (IOException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /**
     * Applies the logging configuration.
     * @throws IOException if a file is not writable; logging is then unchanged
     */
    public static void apply(LogConfig config) throws IOException {
        apply((LoggerContext) LoggerFactory.getILoggerFactory(), config);
        RateLimiter oncePerMinute = RateLimiter.create(1.0 / 60);
        SPAN_QUEUE.setFilter(line -> oncePerMinute.tryAcquire());
    }

    private static void apply(LoggerContext context, LogConfig config) throws IOException {
        List<OutputStreamAppender<ILoggingEvent>> appenders = new ArrayList<>();
        for (String output : config.outputs()) {
            appenders.add(appender(context, config, output));
        }
        context.reset();
        Level level = levelOf(config.level());
        Logger root = context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
        root.setLevel(level.isGreaterOrEqual(Level.WARN) ? level : Level.WARN);
        context.getLogger(OWN_LOGGERS).setLevel(level);
        if (level.isGreaterOrEqual(Level.INFO)) {
            context.addTurboFilter(new RaftRetryFilter());
            context.addTurboFilter(new RepeatFilter(new RepeatLimiter(System::nanoTime)));
        }
        NOISY.forEach(name -> context.getLogger(name).setLevel(Level.ERROR));
        for (OutputStreamAppender<ILoggingEvent> appender : appenders) {
            appender.start();
            root.addAppender(appender);
        }
    }

    private static OutputStreamAppender<ILoggingEvent> appender(LoggerContext context, LogConfig config, String output)
            throws IOException {
        OutputStreamAppender<ILoggingEvent> appender;
        if (LogConfig.isFile(output)) {
            appender = new OutputStreamAppender<>();
        } else {
            ConsoleAppender<ILoggingEvent> console = new ConsoleAppender<>();
            console.setTarget(output.equals("stdout") ? "System.out" : "System.err");
            appender = console;
        }
        LineEncoder encoder =
                config.format() == LogConfig.Format.JSON ? new JsonLineEncoder() : new ConsoleLineEncoder();
        encoder.setContext(context);
        encoder.start();
        appender.setContext(context);
        appender.setName(output);
        appender.setEncoder(encoder);
        if (config.level().equals("fatal") || config.level().equals("panic")) {
            appender.addFilter(new OnlyFatal());
        }
        if (LogConfig.isFile(output)) {
            appender.setOutputStream(new LogFile(open(config, Path.of(output))));
        }
        return appender;
    }

    private static OutputStream open(LogConfig config, Path file) throws IOException {
        try {
            return config.rotation().isPresent()
                    ? RotatingFile.open(file, config.rotation().get())
                    : RotatingFile.withoutRotation(file);
        } catch (NoSuchFileException missing) {
            throw new IOException("open %s: no such file or directory".formatted(file), missing);
        }
    }

    private static Level levelOf(String name) {
        return switch (name) {
            case "panic", "fatal" -> Level.ERROR;
            default -> Level.toLevel(name);
        };
    }

    private static final class OnlyFatal extends Filter<ILoggingEvent> {
        OnlyFatal() {
            start();
        }

        @Override
        public FilterReply decide(ILoggingEvent event) {
            return Fatal.is(event) ? FilterReply.NEUTRAL : FilterReply.DENY;
        }
    }
}
