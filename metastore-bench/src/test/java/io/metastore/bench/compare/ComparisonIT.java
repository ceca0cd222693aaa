package io.metastore.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.bench.FakeEtcd;
import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.cluster.ServerSetup;
import io.metastore.bench.measure.Samples;
import io.metastore.bench.scenario.Dataset;
import io.metastore.bench.scenario.Scenario;
import io.metastore.bench.scenario.Timing;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class ComparisonIT {
    @TempDir
    private Path dir;

    /** Records its name on each call of {@code remark}. */
    private static ServerSetup recording(String name, ServerProgram program, List<String> notes) {
        return new ServerSetup(name, program, false, server -> {
            notes.add(name);
            return Optional.of("of " + name);
        });
    }

    @Test
    @Timeout(180)
    void alternatesTheOrderAndQueriesServersOnlyAtTheEnd() throws IOException {
        CompareOptions options = CommandLine.populateCommand(
                new CompareOptions(),
                "--alternations=3",
                "--retries=0",
                "--quiet-wait-seconds=0",
                "--window-seconds=0.1",
                "--lead-seconds=0",
                "--warmup-seconds=0.1",
                "--work-dir=" + dir.resolve("work"));
        ServerProgram fake = new ServerProgram("fake", FakeEtcd.program(dir), List.of());
        List<String> notes = new ArrayList<>();
        List<ServerSetup> sides = List.of(recording("one", fake, notes), recording("other", fake, notes));

        AtomicInteger loads = new AtomicInteger();
        Scenario numbered = Scenario.of(
                "get", "get", Dataset.filled("bench/key/", 1_000, 16), Timing.LONG, 4, (load, plan) -> load.get(plan)
                        .with(Map.of("load", loads.incrementAndGet())));

        try (ServerLauncher launcher = options.launcher(List.of(fake));
                Comparison comparison = new Comparison(launcher, options, sides, 1, numbered.dataset())) {
            Samples windows = comparison.measure(numbered).windows();

            // The first two loads warm up.
            assertThat(windows.of("one"))
                    .map(sample -> sample.figures().get("load"))
                    .containsExactlyInAnyOrder(3, 6, 7);
            assertThat(windows.of("other"))
                    .map(sample -> sample.figures().get("load"))
                    .containsExactlyInAnyOrder(4, 5, 8);
            assertThat(notes).isEmpty();
            assertThat(comparison.remarks()).containsExactly("of one", "of other");
        }
    }
}
