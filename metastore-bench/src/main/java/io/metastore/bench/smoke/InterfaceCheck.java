package io.metastore.bench.smoke;

import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.production.InterfacesCommand;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** The smoke test's short run of {@code interfaces}. It fails on an error, a wrong response or too much memory. */
final class InterfaceCheck {
    @Option(names = "--interfaces", description = "also run the rows of the interfaces command; needs Go")
    private boolean enabled;

    @Option(
            names = "--interfaces-arg",
            description = "extra argument for that command, such as --max-rss-mib=320; repeatable")
    private List<String> extraArguments = new ArrayList<>();

    /** Adds one test case for each group of rows, if the check is enabled. */
    void run(ServerProgram program, Path workDir, TestReport outcome, PrintWriter out) {
        if (!enabled) {
            return;
        }
        for (String group : InterfacesCommand.GROUPS) {
            List<String> arguments = new ArrayList<>(List.of(
                    "--groups=" + group,
                    "--no-etcd",
                    "--rounds=1",
                    "--millis=700",
                    "--metastore=" + program.binary(),
                    "--work-dir=" + workDir));
            program.extraArguments().forEach(argument -> arguments.add("--metastore-arg=" + argument));
            arguments.addAll(extraArguments);
            StringWriter tables = new StringWriter();
            StringWriter log = new StringWriter();
            int exitCode = new CommandLine(new InterfacesCommand())
                    .setOut(new PrintWriter(tables, true))
                    .setErr(new PrintWriter(log, true))
                    .execute(arguments.toArray(String[]::new));
            String text = exitCode == 0 ? tables.toString() : tables + "\n" + log;
            outcome.add("interfaces: " + group, exitCode == 0 ? null : text);
            out.println(text);
            out.flush();
        }
    }
}
