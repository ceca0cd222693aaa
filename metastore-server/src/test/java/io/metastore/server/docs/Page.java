package io.metastore.server.docs;

import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A page of the manual. Understands the Markdown that the manual uses: fenced code, # headings and inline links. */
record Page(Path file, String text) {
    private static final Pattern BLOCK = Pattern.compile("(?ms)^ *```(\\w*)\n(.*?)^ *```");
    private static final Pattern LINK = Pattern.compile("]\\(([^)\\s]+)\\)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.+)");
    private static final Pattern CODE = Pattern.compile("`([^`]+)`");
    private static final List<String> OUTSIDE_DOCS = List.of(
            "README.md",
            "metastore-server/README.md",
            "metastore-server/packaging/README.md",
            "metastore-server/src/test/README.md");

    static List<Page> all() {
        return Stream.concat(
                        OUTSIDE_DOCS.stream().map(Repository.ROOT::resolve), Repository.files("docs", ".md").stream())
                .map(Page::read)
                .toList();
    }

    /** Omits the performance report, which describes the commit that it measured. */
    static List<Page> current() {
        return all().stream()
                .filter(page -> !page.file.endsWith("performance-report.md"))
                .toList();
    }

    static Page read(Path file) {
        return new Page(file, Repository.read(file));
    }

    Stream<String> links() {
        return inProse(LINK);
    }

    /** Returns the anchors that GitHub derives from the headings. */
    Set<String> anchors() {
        Set<String> anchors = new HashSet<>();
        inProse(HEADING).forEach(heading -> {
            String slug = heading.toLowerCase(Locale.ROOT)
                    .replaceAll("[^\\p{L}\\p{N} _-]", "")
                    .replace(' ', '-');
            String anchor = slug;
            for (int duplicate = 1; !anchors.add(anchor); duplicate++) {
                anchor = slug + "-" + duplicate;
            }
        });
        return anchors;
    }

    Stream<String> inlineCode() {
        return inProse(CODE).map(code -> code.replace('\n', ' '));
    }

    Stream<String> blocks(String language) {
        return BLOCK.matcher(text)
                .results()
                .filter(block -> block.group(1).equals(language))
                .map(block -> block.group(2));
    }

    private Stream<String> inProse(Pattern pattern) {
        return pattern.matcher(BLOCK.matcher(text).replaceAll("")).results().map(match -> match.group(1));
    }

    @Override
    public String toString() {
        return Repository.ROOT.relativize(file).toString();
    }
}
