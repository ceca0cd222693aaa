package io.metastore.bench.report;

import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ToolRun;
import io.metastore.bench.measure.Json;
import io.metastore.bench.scenario.Profile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Runs the JMH benchmarks on an embedded member to measure allocation per operation. */
final class MicroBenchmarks {
    static final Path JAR = Path.of("target", "benchmarks.jar");

    static final String KEY = "jmh";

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
        String seconds = Math.max(1, Math.round(profile.jmhSeconds())) + "s";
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
            ToolRun jmh = ToolRun.of(Duration.ofMinutes(20), command);
            if (!jmh.succeeded()) {
                ServerLauncher.progress(jmh.output());
                recording.put(KEY + "-why", "JMH failed or timed out");
                return;
            }
            Map<String, Object> results = Json.readObject("{\"results\":" + Files.readString(result) + "}");
            // Keeps local paths out of the published figures.
            Json.asMaps(results.get("results")).forEach(run -> run.keySet().removeAll(List.of("jvm", "jvmArgs")));
            recording.put(KEY, results);
        } catch (IOException e) {
            ServerLauncher.progress("JMH could not be run: " + e);
            recording.put(KEY + "-why", "JMH could not be run");
        }
    }

    private static Optional<Path> jar() {
        return List.of(JAR, Path.of("metastore-bench").resolve(JAR)).stream()
                .filter(Files::isReadable)
                .findFirst();
    }

    /** Returns a secondary metric of the row's benchmark, such as the bytes that one operation allocates. */
    static Optional<Double> metric(Recording recording, String row, String name) {
        return Json.asMaps(Json.asMap(recording.object(KEY).orElse(null)).get("results"))
                .filter(result -> String.valueOf(result.get("benchmark")).endsWith("." + BENCHMARKS.get(row)))
                .map(result ->
                        Json.asMap(Json.asMap(result.get("secondaryMetrics")).get(name)))
                .map(metric -> Json.number(metric, "score"))
                .filter(Double::isFinite)
                .findFirst();
    }

    static String missingReason(Recording recording) {
        return recording.object(KEY + "-why").map(Object::toString).orElse("JMH was not run");
    }
}
