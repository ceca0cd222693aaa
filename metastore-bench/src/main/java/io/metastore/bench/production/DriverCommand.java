package io.metastore.bench.production;

import static io.metastore.bench.measure.Numbers.requireRange;

import io.metastore.bench.cluster.Environment;
import io.metastore.bench.cluster.ServerOptions;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.measure.Markdown;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.measure.Template;
import io.metastore.bench.runner.BenchCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;

/** The options and error handling that the commands of the {@link GoDriver} share. */
abstract class DriverCommand extends BenchCommand {
    @Option(names = "--etcd", description = "etcd executable (default: from PATH)")
    private @Nullable Path etcd;

    @Mixin
    private final ServerOptions servers = new ServerOptions();

    @Option(names = "--port", description = "first loopback port (${DEFAULT-VALUE})")
    private int port = 23_800;

    @Option(names = "--driver", description = "a prebuilt Go driver, for a machine without Go")
    private @Nullable Path prebuiltDriver;

    /** Returns the exit code. */
    abstract int measure(PrintWriter out) throws IOException;

    @Override
    protected final int run(PrintWriter out) {
        try {

            return measure(out);
        } catch (IOException e) {
            log("FAILED: " + e);
            return 1;
        }
    }

    /** Checks that {@code --port} leaves room for the consecutive ports that the driver opens. */
    void requirePorts(int count) {
        requireRange("--port", port, 1, 65_536 - count);
    }

    boolean hasEtcdOption() {
        return etcd != null;
    }

    ServerProgram etcd() {
        return ServerProgram.of(ProductionTable.ETCD, etcd, List.of(), List.of());
    }

    ServerProgram metastore() {
        return servers.metastore();
    }

    GoDriver driver() throws IOException {
        if (prebuiltDriver != null) {
            return new GoDriver(prebuiltDriver.toAbsolutePath());
        }
        Path go = ServerProgram.find("go", List.of())
                .orElseThrow(() -> new IllegalArgumentException("no program go on PATH: install Go or set --driver"));
        log("building the Go driver");
        return GoDriver.build(go);
    }

    /** Creates the work directory, and describes the machine and the programs. */
    List<String> prepare(List<ServerProgram> programs) throws IOException {
        Files.createDirectories(servers.workDir);
        List<String> notes = new ArrayList<>();
        Environment.describeMachine(servers.workDir).forEach((name, value) -> notes.add(name + ": " + value));
        for (ServerProgram program : programs) {
            String version = program.release().orElse(program.version());
            notes.add((program.name() + ": " + version + " " + String.join(" ", program.extraArguments())).strip());
        }
        return notes;
    }

    /**
     * Passes every number and switch of this command under its option's name, so that the driver declares none.
     *
     * @param derived further options, such as resolved paths
     */
    List<String> driverArguments(ServerProgram server, String... derived) {
        List<String> arguments =
                new ArrayList<>(List.of(spec.name(), "--work-dir=" + servers.workDir.toAbsolutePath()));
        arguments.addAll(List.of(derived));
        for (OptionSpec option : spec.options()) {
            if (option.type().isPrimitive()) {
                arguments.add(option.longestName() + "=" + option.<Object>getValue());
            }
        }
        arguments.addAll(List.of("--", server.binary().toString()));
        arguments.addAll(server.extraArguments());
        return arguments;
    }

    /** Runs the driver once, prints the command's template, and returns the formatted figures by name. */
    Map<String, String> runOnce(PrintWriter out, ServerProgram server, List<ServerProgram> described, String... derived)
            throws IOException {
        List<String> notes = prepare(described);
        Map<String, String> figures = new HashMap<>();
        driver().run(driverArguments(server, derived), (figure, value) -> {
            log(figure + " " + value);
            figures.put(figure, value == Math.rint(value) ? Numbers.format("%,.0f", value) : Numbers.text(value));
        });
        out.print(Markdown.list(notes));
        out.print(Template.render(getClass(), spec.name() + ".ftl", (name, words) -> value(name, words, figures)));
        return figures;
    }

    private @Nullable Object value(String name, List<String> words, Map<String, String> figures) {
        String first = words.get(0);
        return switch (name) {
            case "option" -> spec.findOption(first).getValue();
            case "tenths" ->
                Numbers.text(spec.findOption(first).<Integer>getValue() * Double.parseDouble(words.get(1)) / 10);
            case "figure" -> figures.getOrDefault(first, Numbers.NOT_MEASURED);
            case "measured" ->
                words.stream()
                        .filter(figures::containsKey)
                        .findFirst()
                        .map(figures::get)
                        .orElse(null);
            case "cells" ->
                words.stream()
                        .skip(1)
                        .map(column -> figures.getOrDefault(first + "-" + column, Numbers.NOT_MEASURED))
                        .collect(Collectors.joining(" | "));
            default -> throw new IllegalArgumentException("unknown value " + name);
        };
    }

    void log(String line) {
        PrintWriter err = spec.commandLine().getErr();
        err.println(line);
        err.flush();
    }
}
