package io.metastore.bench.jmh;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the packaged jar as its users do. {@code ReportIT} runs every benchmark of the tables. */
@Timeout(180)
class BenchmarksJarIT {
    @TempDir
    Path directory;

    @Test
    void forkMeasuresThroughputAndCostWithoutWarnings() throws Exception {
        String output = jar("KvBenchmark.delete -wi 3 -w 500ms -r 1s -prof " + Cost.class.getName());

        // The test's own option causes the first warning.
        assertThat(output.replace("WARNING: JMH lock is ignored", "")).doesNotContain("WARN", " DEBUG ", " INFO ");
        assertThat(score(output, "delete:" + Cost.CPU)).isPositive();
        assertThat(score(output, "delete:" + Cost.BYTES) / score(output, "delete:" + Cost.OBJECTS))
                .as("mean object size")
                .isBetween(16.0, 1024.0);
    }

    /** The put runs second, in the warm JVM. The warm-up is short, so the measured deletes need many new keys. */
    @Test
    void costOfADeleteExcludesThePutOfItsKey() throws Exception {
        String output = jar("KvBenchmark.(put|delete)$ -f 0 -wi 2 -w 200ms -r 2s -prof " + Cost.class.getName());

        assertThat(score(output, "delete:" + Cost.BYTES)).isLessThan(1.5 * score(output, "put:" + Cost.BYTES));
    }

    @Test
    void otherEnginesAndTransportsAreParameters() throws Exception {
        assertThat(jar("KvBenchmark.txn StoreBenchmark -f 0 -wi 0 -r 20ms -p engine=memory -p transport=inprocess"))
                .containsPattern("KvBenchmark.txn +memory +embedded +inprocess +thrpt")
                .containsPattern("StoreBenchmark.mixed +memory ");
        assertThat(jar("StoreBenchmark -f 0 -wi 0 -r 20ms")).containsPattern("StoreBenchmark.mixed +rocksdb ");
    }

    private static double score(String output, String metric) {
        Matcher row =
                Pattern.compile("KvBenchmark." + metric + " .* thrpt +([0-9]+)").matcher(output);
        assertThat(row.find()).as(output).isTrue();
        return Double.parseDouble(row.group(1));
    }

    private String jar(String arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Djmh.ignoreLock=true",
                "-Dmetastore.bench.dir=" + directory,
                "-jar",
                "target/benchmarks.jar"));
        command.addAll(List.of((arguments + " -i 1 -foe true").split(" ")));
        Path output = directory.resolve("output");
        Process jmh = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            int exitCode = jmh.waitFor();
            assertThat(exitCode).as(Files.readString(output)).isZero();
            return Files.readString(output);
        } finally {
            jmh.descendants().forEach(ProcessHandle::destroyForcibly);
            jmh.destroyForcibly();
        }
    }
}
