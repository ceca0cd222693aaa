package io.metastore.server.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that the classes, packages and log messages cited by the manual exist. */
@Timeout(60)
class CitedNamesTest {
    private static final Pattern CLASS =
            Pattern.compile("@?(?:[a-z]\\w*\\.)*([A-Z]+[a-z]\\w*)(?:[.#](\\w+))?(?:\\(.*\\))?");
    private static final Pattern DECLARATION = Pattern.compile(
            "(?:\\b(?:class|interface|record|enum|message|service|rpc) |import (?!io\\.metastore)[\\w.]+\\.)([A-Z]\\w*)");
    private static final Pattern JAVADOC_CODE = Pattern.compile("\\{@code[\\s*]+([A-Z][\\w.]*)}");
    private static final Pattern PACKAGE =
            Pattern.compile("(?:io\\.metastore\\.)?((?:api|raft|storage|server|bench)(?:\\.[a-z]\\w*)+)");

    /** Names that the code neither declares nor imports. */
    private static final Set<String> EXTERNAL = Set.of("Authorization", "Date", "Unavailable", "Unimplemented");

    /** The text of the files that declare or import each name. */
    private static final Map<String, List<String>> DECLARED = declarations();

    @Test
    void citedClassesAndPackagesExist() {
        assertThat(Page.current().stream()
                        .flatMap(page -> page.inlineCode()
                                .filter(CitedNamesTest::isMissing)
                                .map(name -> page + ": " + name)))
                .isEmpty();
    }

    /** These files hold the lists of workarounds, and the maps of their packages. */
    @Test
    void classesCitedByPackageDescriptionsExist() {
        String descriptions = Repository.read(Repository.sources("src/main", "package-info.java"));

        assertThat(JAVADOC_CODE.matcher(descriptions).results().map(name -> name.group(1)))
                .isNotEmpty()
                .filteredOn(CitedNamesTest::isMissing)
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NoSuchClass", "MetaStoreServer.noSuchMethod()", "VoteTest#noSuchTest", "server.nosuch"})
    void detectsMissingName(String name) {
        assertThat(isMissing(name)).isTrue();
    }

    @Test
    void troubleshootingQuotesRealMessages() {
        String code = Repository.read(Repository.sources("src/main", ".java")).replaceAll("\"\\s+\\+ \"", "");
        Stream<String> messages = rows("docs/operations/troubleshooting.md", "| Message |").stream()
                .flatMap(row -> Pattern.compile("`([^`]+)`")
                        .matcher(row.substring(0, row.indexOf(" | ")))
                        .results())
                .map(message -> message.group(1));

        assertThat(messages).isNotEmpty().allMatch(code::contains);
    }

    @Test
    void everyCompatibilityRowCitesATest() {
        assertThat(rows("metastore-server/src/test/README.md", "| Tests |"))
                .hasSizeGreaterThan(50)
                .allMatch(row -> row.matches(".*(Test|IT)` \\|"));
    }

    /** Returns the rows of all tables that have the given column. */
    private static List<String> rows(String page, String column) {
        return Stream.of(Repository.read(Repository.ROOT.resolve(page)).split("\n\n"))
                .filter(paragraph -> paragraph.contains(column))
                .flatMap(table -> table.lines().skip(2))
                .toList();
    }

    private static boolean isMissing(String name) {
        Matcher packageName = PACKAGE.matcher(name);
        if (packageName.matches()) {
            String path = packageName.group(1).replace('.', '/');
            return Repository.MODULES.stream()
                    .flatMap(module -> Stream.of(module + "/src/main", module + "/src/test"))
                    .noneMatch(root -> Files.isDirectory(Repository.ROOT.resolve(root + "/java/io/metastore/" + path)));
        }
        Matcher type = CLASS.matcher(name);
        if (!type.matches() || EXTERNAL.contains(name)) {
            return false;
        }
        String member = type.group(2) == null ? type.group(1) : type.group(2);
        return DECLARED.getOrDefault(type.group(1), List.of()).stream()
                .noneMatch(Pattern.compile("\\b" + member + "\\b").asPredicate());
    }

    private static Map<String, List<String>> declarations() {
        Map<String, List<String>> declared = new TreeMap<>();
        Stream.concat(Repository.sources("src", ".java"), Repository.sources("src", ".proto"))
                .map(Repository::read)
                .forEach(text -> DECLARATION
                        .matcher(text)
                        .results()
                        .forEach(name -> declared.computeIfAbsent(name.group(1), unused -> new ArrayList<>())
                                .add(text)));
        return declared;
    }
}
