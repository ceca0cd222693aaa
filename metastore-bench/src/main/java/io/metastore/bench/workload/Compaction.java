package io.metastore.bench.workload;

import io.metastore.bench.client.Request;
import io.metastore.bench.client.Response;
import io.metastore.bench.client.ResponseCheck;
import io.metastore.bench.driver.Call;
import io.metastore.bench.driver.Errors;
import io.metastore.bench.driver.Phase;
import io.metastore.bench.driver.Plan;
import io.metastore.bench.driver.Script;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** W6: one worker puts keys, overwrites them, compacts and reads. Each phase is measured separately. */
final class Compaction {
    private final Session session;
    private final int keys;
    private final Duration limit;
    /** The revision of the latest put. */
    private long revision;

    Compaction(Session session, int keys, Duration limit) {
        this.session = session;
        this.keys = keys;
        this.limit = limit;
    }

    /** A physical compaction responds only after the old revisions are removed. */
    WorkloadResult run(boolean physical) {
        List<Phase> phases = List.of(
                phase("W6 put", keys, puts("value-")),
                phase("W6 overwrite", keys, puts("updated-value-")),
                phase("W6 compact", 1, (number, startNanos) -> Call.of(new Request.Compact(revision, physical))),
                phase("W6 get", Math.max(500, keys / 10), gets()));
        List<Row> rows = new ArrayList<>();
        Errors errors = new Errors();
        List<String> failures = new ArrayList<>();
        for (Phase phase : phases) {
            rows.addAll(Row.of(phase.name().substring("W6 ".length()), phase));
            errors.addAll(phase.recorder().errors());
            phase.failures().forEach(failure -> failures.add(phase.name() + ": " + failure));
        }
        String title = (physical ? "compaction, physical" : "compaction") + ": 1 worker, " + keys + " keys; "
                + session.conditions(new Plan(1, keys, limit, 0));
        return new WorkloadResult(
                "W6", title, rows, session.server(), phases.get(0), errors, 0, failures, Published.W6);
    }

    private Phase phase(String name, long operations, Script script) {
        return session.run(name, new Plan(1, operations, limit, 0), worker -> script);
    }

    private byte[] key(long number) {
        return session.key(String.format(Locale.ROOT, "/rocksdb-compact/key-%05d", number));
    }

    private Script puts(String value) {
        return (number, startNanos) ->
                Call.of(Request.put(key(number), Session.bytes(value + number)), this::noteRevision);
    }

    private Script gets() {
        return (number, startNanos) -> {
            long key = number % keys;
            return Call.of(Request.get(key(key)), ResponseCheck.value(Session.bytes("updated-value-" + key)));
        };
    }

    private @Nullable String noteRevision(Response response) {
        revision = response.revision;
        return null;
    }
}
