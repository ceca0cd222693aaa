package io.metastore.bench;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.metastore.bench.measure.ProcessUsage;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Released JSON fields must not disappear. Each line of {@code released-json.txt} has an object's path and fields. */
@Timeout(180)
class ReleasedJsonIT {
    private static final String NEEDS_PROC = ".*_bytes|cpu_seconds";

    @TempDir
    private Path dir;

    @Test
    void loadAndWorkloadKeepTheirFields() throws Exception {
        try (FakeEtcd etcd = new FakeEtcd()) {
            String server = " --endpoint=" + etcd.endpoint() + " --server-pid="
                    + ProcessHandle.current().pid();

            assertLayout("load", run("load put --json --seconds=0.05 --warmup-seconds=0" + server));
            run("workload W5 --ops=2" + server, "--json=" + json());
            assertLayout("workload", Files.readString(json()));
        }
    }

    @Test
    void compareKeepsItsFields() throws IOException {
        runOnFake(
                "compare --rows=app/put/own,startup --data-scale=0.001 --alternations=1 --window-seconds=0.05"
                        + " --warmup-seconds=0",
                "--etcd=" + FakeEtcd.program(dir),
                "--json=" + json());

        assertLayout("compare", Files.readString(json()));
    }

    @Test
    void scaleKeepsItsFields() throws IOException {
        runOnFake("scale --curves=values --most=100 --window-seconds=0.05 --warmup-seconds=0", "--json=" + json());

        assertLayout("scale", Files.readString(json()));
    }

    @Test
    void reportKeepsItsFields() throws IOException {
        // The restart row needs a server that keeps its data.
        run("report --profile=moment --no-etcd --only=restart,w5", "--work-dir=" + dir, "--out=" + dir.resolve("r.md"));

        Path figures = dir.resolve("performance-report/figures.json.gz");
        try (InputStream json = new GZIPInputStream(Files.newInputStream(figures))) {
            assertLayout("report", new String(json.readAllBytes(), StandardCharsets.UTF_8));
        }
    }

    private Path json() {
        return dir.resolve("result.json");
    }

    private void runOnFake(String words, String... paths) throws IOException {
        List<String> all = new ArrayList<>(List.of(paths));
        all.addAll(List.of("--metastore=" + FakeEtcd.program(dir), "--work-dir=" + dir.resolve("work")));
        run(words, all.toArray(String[]::new));
    }

    private static String run(String words, String... paths) {
        List<String> arguments = new ArrayList<>(List.of(words.split(" ")));
        arguments.addAll(List.of(paths));
        CommandRun run = CommandRun.of(arguments);
        assertThat(run.exitCode()).as("%s", run).isZero();
        return run.out();
    }

    private static void assertLayout(String command, String json) throws IOException {
        List<String> lines = Files.readAllLines(Path.of("src/test/resources/released-json.txt"));
        assertThat(lines)
                .filteredOn(line -> line.startsWith(command))
                .isNotEmpty()
                .allSatisfy(line -> {
                    String[] pathAndFields = line.split(": ", 2);
                    JsonElement element = JsonParser.parseString("{\"" + command + "\":" + json + "}");
                    for (String step : pathAndFields[0].split("/", -1)) {
                        element = step.equals("0")
                                ? element.getAsJsonArray().get(0)
                                : element.getAsJsonObject().get(step);
                        assertThat(element).as(step).isNotNull();
                    }
                    List<String> fields = new ArrayList<>(List.of(pathAndFields[1].split(" ")));
                    fields.removeIf(field -> !ProcessUsage.HAS_PROC && field.matches(NEEDS_PROC));
                    assertThat(element.getAsJsonObject().keySet()).containsAll(fields);
                });
    }
}
