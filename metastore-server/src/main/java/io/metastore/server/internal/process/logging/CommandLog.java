package io.metastore.server.internal.process.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LogbackServiceProvider;
import org.slf4j.ILoggerFactory;
import org.slf4j.LoggerFactory;

/**
 * The log of a subcommand, which SLF4J sets up when it creates the first logger. It skips the search for providers and
 * configuration files, which opens every jar.
 */
public final class CommandLog extends LogbackServiceProvider {

    private final LoggerContext context = new LoggerContext();

    /** Has no effect once a logger exists. */
    public static void select() {
        System.setProperty(LoggerFactory.PROVIDER_PROPERTY_KEY, CommandLog.class.getName());
        System.setProperty("slf4j.internal.verbosity", "WARN"); // or SLF4J announces the provider
    }

    @Override
    public void initialize() {
        context.setMDCAdapter(getMDCAdapter());
        LogSetup.untilConfigured(context);
        // A subcommand prints its own error for a connection that fails.
        context.getLogger("io.metastore.internal.remote").setLevel(Level.ERROR);
        context.start();
    }

    @Override
    public ILoggerFactory getLoggerFactory() {
        return context;
    }
}
