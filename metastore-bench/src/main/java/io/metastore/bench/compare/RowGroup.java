package io.metastore.bench.compare;

import io.metastore.bench.cluster.ServerLauncher;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;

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

    /** Reports a failure as the IllegalStateException that fails only the current group. */
    static <T> T join(CompletableFuture<T> result) {
        try {
            return result.join();
        } catch (CompletionException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }
}
