package io.metastore.bench.production;

import io.metastore.bench.runner.BenchCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code plot}: draws the comparison with etcd from a recorded {@code production} run. */
@Command(
        name = "plot",
        description = "Draws the headline figures of a production run beside etcd's, as a PNG image.",
        mixinStandardHelpOptions = true)
@SuppressWarnings("NullAway.Init") // picocli sets the required options
public final class PlotCommand extends BenchCommand {
    @Option(names = "--from", required = true, description = "a file that production --json has written")
    private Path from;

    @Option(names = "--out", required = true, description = "the PNG file to write")
    private Path image;

    @Override
    protected int run(PrintWriter out) {
        ProductionRecord run = ProductionRecord.read(from);
        if (!run.failures().isEmpty()) {
            throw new IllegalArgumentException(from + " has failed rounds, which a plot would hide: " + run.failures());
        }
        ProductionPlot plot = new ProductionPlot(run.samples());
        if (plot.panels().isEmpty()) {
            throw new IllegalArgumentException(from + " has no headline figure of both etcd and MetaStore");
        }
        try {
            Files.write(image, plot.png());
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot write " + image + ": " + e, e);
        }
        out.println(image);
        return 0;
    }
}
