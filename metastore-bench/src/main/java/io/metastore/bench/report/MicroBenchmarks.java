package io.metastore.bench.report;

import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.measure.Json;
import io.metastore.bench.scenario.Profile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Runs the JMH benchmarks on an embedded member to measure allocation per operation. */
final class MicroBenchmarks {
    static final Path JAR = Path.of("target", "benchmarks.jar");

    static final String KEY = "jmh";
    private static final long TIMEOUT_MINUTES = 20;
    /** Maps each report row to the equivalent JMH benchmark. */
    private static final Map<String, String> BENCHMARKS = Map.of(
            "put", "KvBenchmark.put",
            "get", "KvBenchmark.get",
            "delete", "KvBenchmark.delete",
            "range", "KvBenchmark.range",
            "txn", "KvBenchmark.txn",
            "lease", "LeaseBenchmark.cycle",
            "watch", "WatchBenchmark.event");

    private MicroBenchmarks() {}

    static List<String> arguments(Profile profile, Path result) {
        String seconds = String.format(Locale.ROOT, "%ss", Math.max(1, Math.round(profile.jmhSeconds())));
        return List.of(
                "(" + String.join("|", BENCHMARKS.values().stream().sorted().toList()) + ")$",
                "-f",
                Integer.toString(profile.forks()),
                "-wi",
                "2",
                "-w",
                seconds,
                "-i",
                "3",
                "-r",
                seconds,
                "-p",
                "engine=rocksdb",
                "-p",
                "transport=loopback",
                "-jvmArgsAppend",
                "-XX:+UseSerialGC -Xms3g -Xmn2500m -XX:MetaspaceSize=256m",
                "-prof",
                "io.metastore.bench.jmh.AllocatedObjects",
                "-prof",
                "gc",
                "-rf",
                "json",
                "-rff",
                result.toString());
    }

    /** Records JMH's results, or the reason why there are none. */
    static void run(Profile profile, Path dir, Recording recording) {
        Optional<Path> jar = jar();
        if (profile.forks() == 0 || jar.isEmpty()) {
            recording.put(
                    KEY + "-why",
                    profile.forks() == 0 ? "JMH is not part of this profile" : "benchmarks.jar has not been built");
            return;
        }
        Path result = dir.resolve("jmh.json");
        Path log = dir.resolve("jmh.log");
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Djmh.ignoreLock=true",
                "-Dmetastore.bench.dir=" + dir,
                "-jar",
                jar.get().toString()));
        command.addAll(arguments(profile, result));
        // By default, JMH omits a benchmark that throws and still exits with 0.
        command.addAll(List.of("-foe", "true"));
        try {
            Process process = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(log.toFile())
                    .start();
            try {
                if (!process.waitFor(TIMEOUT_MINUTES, TimeUnit.MINUTES) || process.exitValue() != 0) {
                    // The log is deleted with the work directory.
                    ServerLauncher.progress(Files.readString(log));
                    recording.put(KEY + "-why", "JMH failed or timed out");
                    return;
                }
            } finally {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly();
            }
            Map<String, Object> results = Json.readObject("{\"results\":" + Files.readString(result) + "}");
            if (results.get("results") instanceof List<?> list) {
                // Keeps local paths out of the published figures.
                list.forEach(benchmark -> Json.asMap(benchmark).keySet().removeAll(List.of("jvm", "jvmArgs")));
            }
            recording.put(KEY, results);
        } catch (IOException e) {
            ServerLauncher.progress("JMH could not be run: " + e);
            recording.put(KEY + "-why", "JMH could not be run");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    private static Optional<Path> jar() {
        return List.of(JAR, Path.of("metastore-bench").resolve(JAR)).stream()
                .filter(Files::isReadable)
                .findFirst();
    }

    /** Bytes that client and server allocate for one operation, in one process. */
    static Optional<Double> bytesPerOperation(Recording recording, String row) {
        return metric(recording, row, "gc.alloc.rate.norm");
    }

    /** The number of objects in those bytes. */
    static Optional<Double> objectsPerOperation(Recording recording, String row) {
        return metric(recording, row, "objects");
    }

    private static Optional<Double> metric(Recording recording, String row, String name) {
        return result(recording, row)
                .map(result -> Json.asMap(result.getOrDefault("secondaryMetrics", Map.of())))
                .map(metrics -> Json.asMap(metrics.getOrDefault(name, Map.of())))
                .flatMap(metric -> metric.get("score") instanceof Number score
                        ? Optional.of(score.doubleValue())
                        : Optional.empty());
    }

    static String missingReason(Recording recording) {
        return recording.object(KEY + "-why").map(Object::toString).orElse("JMH was not run");
    }

    private static Optional<Map<String, Object>> result(Recording recording, String row) {
        Object results = Json.asMap(recording.object(KEY).orElse(Map.of())).get("results");
        if (results instanceof List<?> list) {
            for (Object result : list) {
                Map<String, Object> map = Json.asMap(result);
                String name = String.valueOf(map.get("benchmark"));
                if (BENCHMARKS.containsKey(row) && name.endsWith("." + BENCHMARKS.get(row))) {
                    return Optional.of(map);
                }
            }
        }
        return Optional.empty();
    }
}
