package io.metastore.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.bench.CommandRun;
import io.metastore.bench.figures.Figures;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReportTest {
    private static final Path DOCS = Path.of("../docs");
    private static final Path FIGURES = DOCS.resolve("performance-report/figures.json");

    @TempDir
    Path directory;

    private CommandRun render(Path figures) {
        return CommandRun.of(
                List.of("report", "--from=" + figures, "--out=" + directory.resolve("performance-report.md")));
    }

    @Test
    void committedReportIsCompleteAndShowsItsFigures() {
        assertThat(render(FIGURES).exitCode()).isZero();

        for (String file :
                List.of("performance-report.md", "performance-report/throughput.svg", "performance-report/cpu.svg")) {
            assertThat(directory.resolve(file)).hasSameTextualContentAs(DOCS.resolve(file));
        }
        assertThat(DOCS.resolve("performance-report.md")).content().doesNotContain("not measured");
    }

    @Test
    void reportWithoutEtcdShowsItsFailures() throws Exception {
        Figures figures = Figures.read(FIGURES);
        figures.rounds().remove(Figures.ETCD);
        figures.failures().add("W1: 3 failed");
        figures.write(directory.resolve("failed.json"));

        assertThat(render(directory.resolve("failed.json")).exitCode()).isEqualTo(1);

        assertThat(Files.readString(directory.resolve("performance-report.md")))
                .contains("W1: 3 failed")
                .doesNotContain("No operation failed", "| etcd |", "not measured");
    }
}
