package io.metastore.bench;

import io.metastore.bench.production.CapacityCommand;
import io.metastore.bench.production.CutoverCommand;
import io.metastore.bench.production.InterfacesCommand;
import io.metastore.bench.production.PlotCommand;
import io.metastore.bench.production.ProductionCommand;
import io.metastore.bench.production.StandbyImpactCommand;
import io.metastore.bench.production.StandbyLagCommand;
import io.metastore.bench.report.ReportCommand;
import io.metastore.bench.scale.ScaleCommand;
import io.metastore.bench.smoke.SmokeCommand;
import io.metastore.bench.workload.WorkloadCommand;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The entry point of {@code metastore-bench}. */
@Command(
        name = "metastore-bench",
        description = "Load tests for etcd v3 servers.",
        mixinStandardHelpOptions = true,
        subcommands = {
            ProductionCommand.class,
            InterfacesCommand.class,
            PlotCommand.class,
            CapacityCommand.class,
            CutoverCommand.class,
            StandbyLagCommand.class,
            StandbyImpactCommand.class,
            WorkloadCommand.class,
            SmokeCommand.class,
            ReportCommand.class,
            ScaleCommand.class
        })
public final class BenchMain {
    private BenchMain() {}

    public static void main(String[] args) {
        // The client copies whole buffers; netty need not check each access.
        System.setProperty("io.netty.buffer.checkBounds", "false");
        System.setProperty("io.netty.buffer.checkAccessible", "false");
        System.setProperty("io.netty.leakDetection.level", "disabled");
        // Silences SLF4J's warning that jetcd has no logger. Failed calls are counted instead.
        System.setProperty("slf4j.internal.verbosity", "ERROR");
        System.exit(commandLine().execute(args));
    }

    public static CommandLine commandLine() {
        return new CommandLine(new BenchMain())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setSubcommandsCaseInsensitive(true);
    }
}
