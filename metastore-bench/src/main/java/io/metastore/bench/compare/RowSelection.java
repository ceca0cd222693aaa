package io.metastore.bench.compare;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Selects rows by exact ID, by prefix, or by a pattern in which {@code *} matches any text. */
final class RowSelection {
    private RowSelection() {}

    /** Returns the matching IDs. Throws an IllegalArgumentException if a selector matches nothing. */
    static Set<String> select(List<String> ids, List<String> selectors) {
        Set<String> chosen = new LinkedHashSet<>();
        for (String selector : selectors) {
            String glob = ids.contains(selector) || selector.contains("*") ? selector : selector + "*";
            Pattern pattern = Pattern.compile(
                    Stream.of(glob.split("\\*", -1)).map(Pattern::quote).collect(Collectors.joining(".*")));
            List<String> matching =
                    ids.stream().filter(pattern.asMatchPredicate()).toList();
            if (matching.isEmpty()) {
                throw new IllegalArgumentException("no row " + selector + "; see --list-rows");
            }
            chosen.addAll(matching);
        }
        return chosen;
    }
}
