package io.metastore.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.bench.CommandRun;
import io.metastore.bench.FakeEtcd;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
class BaselineIT {
    @Test
    void wrongResponseFailsOnlyItsScenario(@TempDir Path dir) throws Exception {
        Path fake = FakeEtcd.program(dir);
        CommandRun run = CommandRun.of(List.of(
                "compare",
                "--baseline=" + fake,
                "--metastore=" + fake,
                "--metastore-arg=--fault=WRONG_COUNTS",
                "--rows=app/get/own,app/put/own",
                "--data-scale=0.01",
                "--alternations=2",
                "--window-seconds=0.05",
                "--warmup-seconds=0",
                "--work-dir=" + dir.resolve("work"),
                "--json=" + dir.resolve("result.json")));

        assertThat(run.exitCode()).isOne();
        assertThat(run.out())
                .contains("| baseline ops/s |", "| app/put/own |", "- app/get/own: metastore: ", "count 2 instead of 1")
                .doesNotContain("| app/get/own |");
        assertThat(dir.resolve("work")).isEmptyDirectory();
    }
}
