package io.metastore.server.console;

import io.metastore.server.diagnostics.sampling.Traffic;
import io.metastore.server.diagnostics.sampling.TrafficReport;
import io.metastore.server.diagnostics.sampling.TrafficReport.BusyClient;
import io.metastore.server.diagnostics.sampling.TrafficReport.HotKey;
import io.metastore.storage.mvcc.KeyRange;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Reports hot keys and clients. Without the root role, a user sees only readable keys and their own clients. */
final class TrafficQuery {
    private static final int TOP = 20;

    /** One in {@code sampling} requests of the last {@code millis} was sampled; 0 means that sampling is disabled. */
    record Result(int sampling, long millis, List<HotKey> reads, List<HotKey> writes, List<BusyClient> clients) {}

    private TrafficQuery() {}

    static Result read(@Nullable Traffic traffic, Viewer viewer) {
        if (traffic == null) {
            return new Result(0, 0, List.of(), List.of(), List.of());
        }
        TrafficReport report = traffic.report(Integer.MAX_VALUE);
        return new Result(
                report.every(),
                report.time().toMillis(),
                top(report.reads(), viewer, hot -> isReadable(hot, viewer)),
                top(report.writes(), viewer, hot -> isReadable(hot, viewer)),
                top(report.clients(), viewer, client -> client.user()
                        .equals(viewer.caller().user())));
    }

    private static <T> List<T> top(List<T> entries, Viewer viewer, Predicate<T> permitted) {
        return entries.stream()
                .filter(entry -> viewer.isAdmin() || permitted.test(entry))
                .limit(TOP)
                .toList();
    }

    private static boolean isReadable(HotKey hot, Viewer viewer) {
        KeyRange range = hot.range();
        // An inverted range passes the permission check whatever its end is.
        return range != null
                && !range.isEmpty()
                && viewer.auth().mayRead(viewer.caller().user(), range);
    }
}
