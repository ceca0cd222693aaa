package io.metastore.bench.compare;

import io.metastore.bench.cluster.ServerLauncher;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Rows that are measured together. */
record RowGroup(List<String> ids, Measurement measurement) {
    /** Measures the chosen rows of a group. */
    interface Measurement {
        void run(ServerLauncher launcher, CompareOptions options, Set<String> chosen, Report report);
    }

    /** The constructor of a class whose methods each measure one row. */
    interface Rows<T> {
        T create(ServerLauncher launcher, CompareOptions options, Report report);
    }

    /** Returns a single row, which has its own servers. */
    static <T> RowGroup of(String id, Rows<T> rows, BiConsumer<T, String> row) {
        return new RowGroup(
                List.of(id),
                (launcher, options, chosen, report) -> row.accept(rows.create(launcher, options, report), id));
    }

    /**
     * Selects rows by exact ID, by prefix, or by a pattern in which {@code *} matches any text. Throws an
     * IllegalArgumentException if a selector matches nothing.
     */
    static Set<String> select(List<RowGroup> groups, List<String> selectors) {
        List<String> ids = groups.stream().flatMap(group -> group.ids.stream()).toList();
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

    /** Reports a failure as the IllegalStateException that fails only the current group. */
    static <T> T join(CompletableFuture<T> result) {
        try {
            return result.join();
        } catch (CompletionException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }
}
