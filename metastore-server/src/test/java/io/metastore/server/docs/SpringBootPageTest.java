package io.metastore.server.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Locale;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class SpringBootPageTest {
    private final Page page = Page.read(Repository.ROOT.resolve("docs/java/spring-boot.md"));

    @ParameterizedTest
    @ValueSource(strings = {"java", "properties"})
    void snippetsQuoteTheExamples(String language) {
        String examples = Repository.read(
                        Repository.files("metastore-server/metastore-embedded/examples", "." + language).stream())
                .replaceAll("\\s", "");

        assertThat(page.blocks(language))
                .isNotEmpty()
                .allMatch(block -> examples.contains(block.replaceAll("\\s", "")));
    }

    @Test
    void continuousIntegrationRunsTheInstallCommand() {
        String command = page.blocks("sh").findFirst().orElseThrow();

        assertThat(Repository.read(Repository.ROOT.resolve(".ci/embedding"))).contains(command.replace("mvn ", ""));
    }

    @Test
    void tableListsExactlyTheProperties() {
        Path file = Repository.sources("src/main", "MetaStoreProperties.java")
                .findFirst()
                .orElseThrow();
        var declared = Pattern.compile("(?m)^ \\* @param (\\w+)")
                .matcher(Repository.read(file))
                .results()
                .map(name -> name.group(1).replaceAll("[A-Z]", "-$0").toLowerCase(Locale.ROOT))
                .toList();

        assertThat(page.text()
                        .lines()
                        .filter(line -> line.startsWith("| `"))
                        .flatMap(row -> Pattern.compile("`(.+?)`")
                                .matcher(row.substring(0, row.indexOf(" | ")))
                                .results()
                                .map(name -> name.group(1))))
                .containsExactlyInAnyOrderElementsOf(declared);
    }
}
