package io.metastore.server.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class LinksTest {
    private static final Path INDEX = Repository.ROOT.resolve("docs/README.md");
    private static final Path INTERNALS = Repository.ROOT.resolve("docs/internals");

    @Test
    void linksAndAnchorsResolve() {
        assertThat(Page.all().stream().flatMap(page -> brokenLinks(page).map(link -> page + ": " + link)))
                .isEmpty();
    }

    @Test
    void everyAlertLinksToARunbookSectionThatNamesIt() {
        String[] rules = Repository.read(
                        Repository.ROOT.resolve("metastore-server/src/main/dist/monitoring/alerts.yml"))
                .split("- alert: MetaStore", -1);
        Page runbook = Page.read(Repository.ROOT.resolve("docs/operations/runbook.md"));
        List<Page> sections = Stream.of(runbook.text().split("(?m)^(?=## )", -1))
                .map(text -> new Page(runbook.file(), text))
                .toList();

        assertThat(Stream.of(rules).skip(1))
                .isNotEmpty()
                .allSatisfy(rule -> assertThat(sections)
                        .filteredOn(section -> section.anchors().stream()
                                .anyMatch(anchor -> rule.contains("runbook_url: " + runbook + "#" + anchor + "\n")))
                        .singleElement()
                        .satisfies(section -> assertThat(section.text())
                                .containsPattern("\\b" + rule.substring(0, rule.indexOf('\n')) + "\\b")));
    }

    @Test
    void detectsMissingFilesAndAnchors(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(
                directory.resolve("a.md"),
                "# The `x` flag\n[ok](#the-x-flag) [ok](a.md#the-x-flag) [bad](#y) [bad](b.md) ![bad](c.png)");

        assertThat(brokenLinks(Page.read(file))).containsExactly("#y", "b.md", "c.png");
    }

    @Test
    void separatesInlineCodeFromBlocks() {
        Page page = new Page(Path.of("a.md"), "`a\nb`\n```sh\n# `c`\n```\n`d`");

        assertThat(page.inlineCode()).containsExactly("a b", "d");
        assertThat(page.blocks("sh")).containsExactly("# `c`\n");
        assertThat(page.anchors()).isEmpty();
    }

    @Test
    void readmeLinksTheIndex() {
        assertThat(linkedFiles(Repository.ROOT.resolve("README.md"))).contains(INDEX);
    }

    @Test
    void indexLinksEveryUsersPageOrItsDirectory() {
        List<Path> linked = linkedFiles(INDEX);

        assertThat(linked).noneMatch(file -> file.startsWith(INTERNALS));
        assertThat(Repository.files("docs", ".md"))
                .filteredOn(file -> !file.equals(INDEX) && !file.startsWith(INTERNALS))
                .allMatch(file -> linked.contains(file) || linked.contains(file.getParent()));
    }

    @Test
    void contributingLinksEveryInternalPageOrItsDirectory() {
        List<Path> linked = linkedFiles(Repository.ROOT.resolve("docs/CONTRIBUTING.md"));

        assertThat(Repository.files("docs/internals", ".md"))
                .isNotEmpty()
                .allMatch(file -> linked.contains(file) || linked.contains(file.getParent()));
    }

    private static List<Path> linkedFiles(Path page) {
        return Page.read(page)
                .links()
                .filter(link -> !link.contains("://") && !link.startsWith("#"))
                .map(link -> page.resolveSibling(link.split("#", 2)[0]))
                .toList();
    }

    private static Stream<String> brokenLinks(Page page) {
        return page.links().filter(link -> !link.contains("://")).filter(link -> {
            String[] parts = link.split("#", 2);
            Path target = parts[0].isEmpty() ? page.file() : page.file().resolveSibling(parts[0]);
            return !Files.exists(target)
                    || (parts.length == 2 && !Page.read(target).anchors().contains(parts[1]));
        });
    }
}
