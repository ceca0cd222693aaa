package io.metastore.bench.jmh;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the packaged jar in a JMH fork, to check its service files, native libraries and log configuration. */
@Timeout(value = 90, unit = TimeUnit.SECONDS)
class BenchmarksJarIT {
    private static final int TIMEOUT_SECONDS = 60;

    @TempDir
    Path directory;

    @Test
    void listsBenchmarks() throws Exception {
        assertThat(jar("-l").lines())
                .contains("io.metastore.bench.jmh.KvBenchmark.put", "io.metastore.bench.jmh.StoreBenchmark.mixed");
    }

    @Test
    void measuresAPutOverLoopbackWithItsAllocation() throws Exception {
        String output = jar(
                "KvBenchmark.put$",
                "-p",
                "engine=rocksdb",
                "-p",
                "transport=loopback",
                "-jvmArgsAppend",
                "-XX:+UseSerialGC -Xms1g -Xmn800m -XX:MetaspaceSize=256m",
                "-prof",
                AllocatedObjects.class.getName(),
                "-prof",
                "gc",
                "-f",
                "1",
                "-wi",
                "0",
                "-i",
                "1",
                "-r",
                "100ms",
                "-foe",
                "true");

        assertThat(score(output, "gc.alloc.rate.norm") / score(output, "objects"))
                .as("mean object size")
                .isBetween(16.0, 1024.0);
        assertThat(output).as("logging would distort the measurement").doesNotContain(" DEBUG ", " INFO ");
    }

    private static double score(String output, String metric) {
        Matcher row = Pattern.compile("KvBenchmark.put:" + metric + " .* sample +([0-9]+)")
                .matcher(output);
        assertThat(row.find()).as(output).isTrue();
        return Double.parseDouble(row.group(1));
    }

    private String jar(String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Djmh.ignoreLock=true",
                "-Dmetastore.bench.dir=" + directory,
                "-jar",
                "target/benchmarks.jar"));
        command.addAll(List.of(arguments));
        Path output = directory.resolve("output");
        Process jmh = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            boolean exited = jmh.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            String jmhOutput = Files.readString(output);
            assertThat(exited).as(jmhOutput).isTrue();
            assertThat(jmh.exitValue()).as(jmhOutput).isZero();
            return jmhOutput;
        } finally {
            jmh.descendants().forEach(ProcessHandle::destroyForcibly);
            jmh.destroyForcibly();
        }
    }
}
