package io.metastore.server.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class CommandsTest {
    private static final CommandChecker CHECKER = new CommandChecker();

    @Test
    void documentedCommandsAreValid() {
        assertThat(Page.current().stream()
                        .flatMap(page -> Stream.concat(page.blocks("sh"), page.inlineCode())
                                .flatMap(CHECKER::invalidCommands)
                                .map(command -> page + ": " + command)))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "A=b .ci/no-such-script",
                "bin/no-such-launcher",
                "--no-such-flag=1",
                "true && bin/metastore --name=a \\\n --no-such-flag",
                "bin/metastore --max-txn-ops=many",
                "metastore no-such-command",
                "metastore snapshot load x",
                "metastore stats hot-keys --depth=1",
                "metastore-bench no-such-command",
                "mvn -Pquick,nosuch verify",
                "mvn -pl metastore-nosuch",
                "mvn -Dno.such=1",
                "mvn -Dit.test=NoSuchIT"
            })
    void detectsInvalidCommand(String command) {
        assertThat(CHECKER.invalidCommands(command)).hasSize(1);
    }

    @Test
    void shellBlocksParse() throws Exception {
        for (Page page : Page.current()) {
            String script = CommandChecker.withoutPlaceholders(page.blocks("sh").collect(Collectors.joining()));
            Process shell = new ProcessBuilder("sh", "-n", "-c", "--", script)
                    .redirectErrorStream(true)
                    .start();
            String errors = new String(shell.getInputStream().readAllBytes(), UTF_8);

            assertThat(shell.waitFor()).as("%s: %s", page, errors).isZero();
        }
    }

    /** {@code .ci/manual/runbook} finds code blocks by heading. It needs root, so a normal build would miss a renamed heading. */
    @Test
    void blocksUsedByTheRunbookScriptExist() {
        String script = Repository.read(Repository.ROOT.resolve(".ci/manual/runbook"))
                .replaceAll("(?m)^ *#.*", "")
                .replace("follow ", "manual_block runbook ");
        Pattern reference =
                Pattern.compile("(?:manual_block|follow_page) ([a-z-]+) (['\"]?)(\\w.*?)\\2(?: (\\d))?[ )\n]");

        assertThat(reference.matcher(script).results()).hasSizeGreaterThan(30).allSatisfy(use -> {
            String page = Repository.read(Repository.ROOT.resolve("docs/operations/" + use.group(1) + ".md"));
            int block = use.group(4) == null ? 1 : Integer.parseInt(use.group(4));
            assertThat(page.split("(?m)^##+ |\\A# "))
                    .as(use.group())
                    .filteredOn(section -> section.startsWith(use.group(3) + "\n"))
                    .singleElement()
                    .matches(section -> section.split("```", -1).length > 2 * block);
        });
    }
}
