package io.metastore.server.internal.process.cli;

import io.metastore.internal.tls.DefaultCas;
import io.metastore.server.config.Arguments;
import io.metastore.server.config.ConfigException;
import io.metastore.server.config.HelpText;
import io.metastore.server.config.Options;
import io.metastore.server.config.PrintedConfig;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.config.Version;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.memory.MemoryBudget;
import io.metastore.server.internal.features.backup.SnapshotCommand;
import io.metastore.server.internal.features.backup.continuous.restore.BackupCommand;
import io.metastore.server.internal.features.diagnostics.stats.StatsCommand;
import io.metastore.server.internal.features.standby.command.StandbyCommand;
import io.metastore.server.internal.member.startup.FlagChecks;
import io.metastore.server.internal.process.logging.CommandLog;
import io.metastore.server.internal.process.logging.Fatal;
import io.metastore.server.internal.process.logging.LogSetup;
import java.io.IOException;
import java.io.PrintStream;
import java.security.Security;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

/** Parses the command line, sets up logging and runs the command that it names. */
public final class Commands {
    public static final int EXIT_FAILURE = 1;
    private static final int EXIT_USAGE = 2;

    /** Set by {@code bin/etcd}. Tools that parse its version output expect only the lines that etcd prints. */
    static final String AS_ETCD = "METASTORE_AS_ETCD";

    private Commands() {}

    /** Runs a subcommand, or {@code serve} if the line names none. Returns the exit code. */
    public static int run(List<String> line, Map<String, String> environment, Task serve) {
        DefaultCas.useHost();
        Subcommand subcommand = line.isEmpty() ? null : subcommandOf(line);
        if (subcommand != null) {
            CommandLog.select();
            return subcommand.run(line.subList(1, line.size()), System.out, System.err);
        }
        if (line.equals(List.of(TrainingRun.NAME))) {
            // Flag parsing and log set-up are part of every start, so the training run includes them.
            return runConfigured(List.of(), Map.of(), (config, log) -> TrainingRun.run(System.out, System.err));
        }
        if (line.equals(List.of(TrainingRun.NAME, CommandTraining.NAME))) {
            CommandLog.select();
            return CommandTraining.run(System.err);
        }
        CompilerPriority.start();
        shortenDnsCache();
        // The server does not use SNI, and the JDK fails the handshake for names that Go clients send, such as etcd_1.
        System.getProperties().putIfAbsent("jdk.tls.server.disableExtensions", "server_name");
        return runConfigured(line, environment, (config, log) -> {
            CompilerPriority.logFailure();
            BackgroundTraining.schedule();
            return serve.run(config, log);
        });
    }

    private interface Subcommand {
        int run(List<String> arguments, PrintStream out, PrintStream err);
    }

    /** A switch, unlike a map, does not load every command when the server starts. */
    private static @Nullable Subcommand subcommandOf(List<String> line) {
        return switch (line.get(0)) {
            case SnapshotCommand.NAME -> SnapshotCommand::run;
            case BackupCommand.NAME -> BackupCommand::run;
            case StatsCommand.NAME -> StatsCommand::run;
            case StandbyCommand.NAME -> StandbyCommand::run;
            case TrainingClient.NAME -> line.size() == 3 ? TrainingClient::run : null;
            default ->
                OfflineCommand.NAMES.contains(line.get(0))
                        ? (rest, out, err) -> OfflineCommand.run(line, out, err)
                        : null;
        };
    }

    /** A restarted peer may have a new address. By default the JVM caches lookups for 30 s and failures for 10 s. */
    private static void shortenDnsCache() {
        if (Security.getProperty("networkaddress.cache.ttl") == null) {
            Security.setProperty("networkaddress.cache.ttl", System.getProperty("sun.net.inetaddr.ttl", "1"));
        }
        Security.setProperty(
                "networkaddress.cache.negative.ttl", System.getProperty("sun.net.inetaddr.negative.ttl", "1"));
    }

    /** The work of the process, run after configuration and logging are set up. */
    public interface Task {
        /** Returns the exit code. */
        int run(ServerConfig config, Logger log) throws StartException;
    }

    private static int runConfigured(List<String> line, Map<String, String> environment, Task task) {
        try {
            Arguments arguments = Arguments.parse(line);
            if (arguments.isHelpAsked()) {
                System.out.print(HelpText.full());
                return 0;
            }
            if (arguments.isVersionAsked()) {
                System.out.print(Version.text() + (environment.containsKey(AS_ETCD) ? "" : Version.ownText()));
                return 0;
            }
            Options options = Options.of(arguments, environment);
            ServerConfig config = ServerConfig.from(options);
            if (arguments.isPrintingAsked()) {
                printConfig(options, config);
                return 0;
            }
            LibraryPreload.startTls(config);
            LogSetup.apply(config.log());
            // gRPC logs through java.util.logging.
            SLF4JBridgeHandler.removeHandlersForRootLogger();
            SLF4JBridgeHandler.install();
            LibraryPreload.startOthers();
            Logger log = LoggerFactory.getLogger(Commands.class);
            logSettings(log, options, config);
            return task.run(config, log);
        } catch (Arguments.UsageException wrongArguments) {
            System.err.println(wrongArguments.getMessage());
            System.err.print(HelpText.brief());
            return EXIT_USAGE;
        } catch (ConfigException | IOException wrong) {
            LogSetup.untilConfigured();
            LoggerFactory.getLogger(Commands.class)
                    .error(Fatal.MARKER, "failed to verify flags error={}", wrong.getMessage());
            return EXIT_FAILURE;
        } catch (StartException problem) {
            LoggerFactory.getLogger(Commands.class)
                    .error(Fatal.MARKER, "failed to start error={}", problem.getMessage());
            return EXIT_FAILURE;
        }
    }

    private static void printConfig(Options options, ServerConfig config) throws ConfigException {
        try {
            FlagChecks.run(config, null);
        } catch (StartException refused) {
            throw new ConfigException(String.valueOf(refused.getMessage()));
        }
        System.out.print(PrintedConfig.text(options, config));
    }

    private static void logSettings(Logger log, Options options, ServerConfig config) {
        if (options.file().isPresent()) {
            log.info(
                    "loaded server configuration, other configuration command line flags and environment variables"
                            + " will be ignored if provided path={}",
                    options.file().get());
        }
        options.warnings().forEach(log::warn);
        if (!config.storage().fsync()) {
            log.warn("unsafe: --unsafe-no-fsync loses acknowledged writes in a power cut");
        }
        MemoryBudget memory = MemoryBudget.of(config);
        log.info(
                "starting java={} heapBytes={} directBytes={} nativeBytes={} cores={} dataDir={} set={}",
                Runtime.version(),
                memory.heapBytes(),
                memory.directBytes(),
                memory.engineBytes(),
                Runtime.getRuntime().availableProcessors(),
                config.dataDir().toAbsolutePath(),
                options);
    }
}
