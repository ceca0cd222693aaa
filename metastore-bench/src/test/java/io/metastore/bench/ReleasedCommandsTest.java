package io.metastore.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;
import picocli.CommandLine;

/** Released commands, flags and scenario IDs must not disappear, and released recordings must still render. */
class ReleasedCommandsTest {
    private static final CommandLine ROOT = BenchMain.commandLine();

    @ParameterizedTest(name = "{0}")
    @CsvFileSource(resources = "/released-commands.txt", delimiter = ':')
    void keepsCommandAndFlags(String path, String flags) {
        CommandLine command = ROOT;
        for (String name : path.split(" ")) {
            assertThat(command.getSubcommands()).containsKey(name);
            command = command.getSubcommands().get(name);
        }
        assertThat(command.getCommandSpec().optionsMap()).containsKeys(flags.split(" "));
    }

    @Test
    void keepsScenarioIds() throws IOException {
        assertThat(CommandRun.of(List.of("compare", "--list-rows")).out().lines())
                .containsAll(Files.readAllLines(Path.of("src/test/resources/released-rows.txt")));
    }

    @Test
    void rendersTheTablesOfAReleasedRecording(@TempDir Path dir) throws IOException {
        Path released = Path.of("src/test/resources/report");
        Path report = dir.resolve("report.md");

        CommandRun run = CommandRun.of(
                List.of("report", "--from=" + released.resolve("released-figures.json.gz"), "--out=" + report));

        assertThat(run.exitCode()).as("%s", run).isZero();
        assertThat(Files.readAllLines(report))
                .containsSubsequence(Files.readAllLines(released.resolve("released-tables.txt")));
    }
}
