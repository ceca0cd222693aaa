package io.metastore.bench.report;

import static java.nio.charset.StandardCharsets.UTF_8;

import freemarker.template.TemplateException;
import io.metastore.bench.figures.Figures;
import io.metastore.bench.server.Program;
import io.metastore.bench.server.Scratch;
import io.metastore.bench.server.ServerOptions;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.runner.RunnerException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code report}: measures new servers and writes the performance report. */
@Command(
        name = "report",
        sortOptions = false,
        description = "Runs the load tests and JMH on new servers, and writes the performance report.")
public final class ReportCommand implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    @Option(names = "--quick", description = "one short round instead of three full ones")
    private boolean quick;

    @Option(names = "--out", paramLabel = "FILE.md", description = "the page (${DEFAULT-VALUE})")
    private Path page = Path.of("target", "performance-report.md");

    @Mixin
    private final ServerOptions servers = new ServerOptions();

    @Option(
            names = "--from",
            paramLabel = "FILE",
            description = "write the page from a figures.json, without measuring")
    private @Nullable Path from;

    @Override
    public Integer call() throws IOException, InterruptedException, RunnerException, TemplateException {
        return write(quick ? Profile.QUICK : Profile.FULL);
    }

    int write(Profile profile) throws IOException, InterruptedException, RunnerException, TemplateException {
        if (!page.toString().endsWith(".md") || Files.isDirectory(page)) {
            throw new IllegalArgumentException("--out must name a file that ends in .md, not " + page);
        }
        // An unwritable place must fail the command before it measures.
        Files.createDirectories(Report.folder(page));
        PrintWriter progress = Objects.requireNonNull(spec).commandLine().getErr();
        Figures figures = from == null ? measure(profile, progress) : Figures.read(from);
        new Report(figures, page).write();
        figures.failures().forEach(failure -> progress.println("FAILED: " + failure));
        progress.println("wrote " + page);
        return figures.failures().isEmpty() ? 0 : 1;
    }

    private Figures measure(Profile profile, PrintWriter progress)
            throws IOException, InterruptedException, RunnerException {
        List<Program> programs = servers.programs();
        try (Scratch scratch = Scratch.in(servers.workDir);
                PrintStream jmhLog =
                        new PrintStream(servers.workDir.resolve("jmh.log").toFile(), UTF_8)) {
            return new Measurement(profile, programs, scratch.path(), progress::println).run(jmhLog);
        }
    }
}
