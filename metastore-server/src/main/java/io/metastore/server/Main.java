package io.metastore.server;

import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.raft.FatalHandler;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.config.Version;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.process.cli.Commands;
import io.metastore.server.internal.process.cli.EtcdLookalike;
import io.metastore.server.internal.process.cli.StopSignals;
import io.metastore.server.internal.process.logging.Fatal;
import io.metastore.server.internal.process.systemd.ServiceManager;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;

/** The command-line entry point: runs the server or a subcommand and sets the exit code. */
public final class Main {
    /** A running member found corrupt data or a failing disk. */
    private static final int EXIT_FATAL = 3;

    /** Limits each step of a shutdown. The whole shutdown takes as long as the disk needs. */
    private static final long STOP_STEP_SECONDS = 40;

    private Main() {}

    public static void main(String[] arguments) {
        int code = Commands.run(List.of(arguments), System.getenv(), (config, log) -> {
            serve(config, ServiceManager.of(System.getenv()), log);
            return 0;
        });
        if (code != 0) {
            System.exit(code);
        }
    }

    private static void serve(ServerConfig config, ServiceManager manager, Logger log) throws StartException {
        StopSignals.install();
        EtcdLookalike.nameProcess(System.getenv(), log);
        log.info("starting MetaStore metastore-version={} etcd-version={}", Version.release(), Version.ETCD);
        // A process needs no orderly shutdown after a fatal error: exiting is faster and cannot hang on a disk.
        FatalHandler halt = (description, cause) -> {
            log.error(Fatal.MARKER, "fatal error, stopping this member: {}", description, cause);
            Runtime.getRuntime().halt(EXIT_FATAL);
        };
        MetaStoreServer server = MetaStoreServer.of(config, halt);
        server.start(halt);
        Runtime.getRuntime()
                .addShutdownHook(new Thread(
                        () -> {
                            haltIfStuck(Thread.currentThread());
                            manager.stopping();
                            server.close();
                        },
                        "stop"));
        EtcdLookalike.logReady(config.clients().listeners(), server.clientEndpoints(), log);
        manager.ready();
        server.awaitTermination();
    }

    private static void haltIfStuck(Thread stopping) {
        Thread guard = new Thread(
                () -> {
                    try {
                        Set<List<StackTraceElement>> steps = new HashSet<>();
                        for (int stuck = 0; stuck < STOP_STEP_SECONDS; ) {
                            TimeUnit.SECONDS.sleep(1);
                            stuck = steps.add(List.of(stopping.getStackTrace())) ? 0 : stuck + 1;
                        }
                    } catch (InterruptedException stopped) {
                        return;
                    }
                    // On another thread, because the output may be what is blocked.
                    Thread report = Thread.ofPlatform()
                            .start(() -> System.err.println(
                                    "metastore: the shutdown is stuck at " + List.of(stopping.getStackTrace())));
                    Uninterruptibles.joinUninterruptibly(report, 1, TimeUnit.SECONDS);
                    Runtime.getRuntime().halt(Commands.EXIT_FAILURE);
                },
                "stop-guard");
        guard.setDaemon(true);
        guard.start();
    }
}
