package io.metastore.bench.jmh;

import io.metastore.bench.figures.Figures;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.openjdk.jmh.Main;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.OptionsBuilder;

/** The entry point of {@code benchmarks.jar}. Without arguments it prints the report's tables; otherwise it is JMH's own. */
public final class BenchmarksMain {
    /** JMH and the member's libraries need these, and a jar's manifest cannot hold the second. Forks inherit them. */
    private static final List<String> JVM_OPTIONS =
            List.of("--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow");

    private BenchmarksMain() {}

    public static void main(String[] args) throws IOException, InterruptedException, RunnerException {
        List<String> options = ManagementFactory.getRuntimeMXBean().getInputArguments();
        if (!options.containsAll(JVM_OPTIONS)) {
            System.exit(restart(options, args));
        } else if (args.length > 0) {
            Main.main(args);
        } else {
            printTables();
        }
    }

    private static int restart(List<String> options, String[] args) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(
                List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString()));
        command.addAll(JVM_OPTIONS);
        command.addAll(options);
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), BenchmarksMain.class.getName()));
        command.addAll(List.of(args));
        Process jmh = new ProcessBuilder(command).inheritIO().start();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            jmh.descendants().forEach(ProcessHandle::destroy);
            jmh.destroy();
        }));
        return jmh.waitFor();
    }

    private static void printTables() throws RunnerException {
        Figures figures = new Figures();
        new Runner(new OptionsBuilder()
                        .include(Tables.BENCHMARKS)
                        .addProfiler(Cost.class)
                        .shouldFailOnError(true)
                        .build())
                .run()
                .forEach(run -> Tables.record(run, Figures.METASTORE, figures));
        Tables tables = new Tables(figures);
        System.out.printf("%n%s%n%s%n%s", tables.core(), tables.parallel(), tables.valueSizes());
    }
}
