package io.metastore.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.bench.figures.Figures;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Runs every load test and micro-benchmark of the report for a moment. The figures are meaningless. */
@Timeout(600)
class ReportIT {
    @Test
    void reportHasEveryScenarioOfEveryServer(@TempDir Path directory) throws Exception {
        System.setProperty("jmh.ignoreLock", "true");
        Path page = directory.resolve("out/report.md");
        Path work = directory.resolve("work");
        List<String> arguments = new ArrayList<>(List.of(
                "--metastore=../metastore-server/target/metastore/bin/metastore",
                "--out=" + page,
                "--work-dir=" + work));
        String etcd = System.getenv("METASTORE_ETCD_BIN");
        if (etcd != null) {
            arguments.add("--etcd=" + etcd + "/etcd");
        }
        ReportCommand command = new ReportCommand();
        new CommandLine(command).parseArgs(arguments.toArray(String[]::new));

        int exitCode = command.write(new Profile("moment", 1, 0.01, 0, Duration.ZERO, Duration.ofMillis(40)));

        assertThat(exitCode).isZero();
        assertThat(Files.readAllLines(page))
                .filteredOn(line -> line.contains("Throughput, ") || line.contains(" | MetaStore | "))
                .hasSizeGreaterThan(15)
                .noneMatch(line -> line.matches("[^|]*\\|[^|]*\\|([^|]*\\|)? not measured.*"));
        assertThat(Figures.read(directory.resolve("out/report/figures.json")).rounds())
                .hasSize(etcd == null ? 1 : 2)
                .allSatisfy((_, scenarios) -> assertThat(scenarios).hasSize(2 + 7 + 7 + 1 + 13));
        assertThat(work.toFile().list()).containsExactly("jmh.log");
    }
}
