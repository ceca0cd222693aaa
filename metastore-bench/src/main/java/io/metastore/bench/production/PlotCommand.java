package io.metastore.bench.production;

import io.metastore.bench.measure.Samples;
import io.metastore.bench.runner.BenchCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code plot}: draws the comparison with etcd from recorded {@code production} runs. */
@Command(
        name = "plot",
        description = "Draws the headline figures of production runs beside etcd's, as a PNG image.",
        mixinStandardHelpOptions = true)
@SuppressWarnings("NullAway.Init") // picocli sets the required options
public final class PlotCommand extends BenchCommand {
    @Option(names = "--from", required = true, description = "a file that production --json has written; repeatable")
    private List<Path> from;

    @Option(names = "--out", required = true, description = "the PNG file to write")
    private Path image;

    @Override
    protected int run(PrintWriter out) {
        ProductionPlot plot =
                new ProductionPlot(from.stream().map(PlotCommand::samples).toList());
        if (plot.panels().isEmpty()) {
            throw new IllegalArgumentException("found no headline figure of both etcd and MetaStore in " + from);
        }
        try {
            Files.write(image, plot.png());
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot write " + image + ": " + e, e);
        }
        out.println(image);
        return 0;
    }

    private static Samples samples(Path file) {
        ProductionRecord run = ProductionRecord.read(file);
        if (!run.failures().isEmpty()) {
            throw new IllegalArgumentException(file + " has failed rounds, which a plot would hide: " + run.failures());
        }
        return run.samples();
    }
}
