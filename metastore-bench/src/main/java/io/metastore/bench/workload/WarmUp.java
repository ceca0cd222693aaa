package io.metastore.bench.workload;

import io.metastore.bench.client.Request;
import io.metastore.bench.driver.Call;
import io.metastore.bench.driver.Plan;
import io.metastore.bench.driver.Script;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Lets the JIT compile jetcd before a measurement, as it has in a long-running service. Cold jetcd is several times
 * slower; our own client is too small to need this.
 */
final class WarmUp {
    private static final int WORKERS = 20;
    private static final AtomicBoolean DONE = new AtomicBoolean();

    private WarmUp() {}

    /** Makes calls of all kinds on one key. Runs only once per process. */
    static void once(Session session, Duration time) {
        if (!time.isZero() && DONE.compareAndSet(false, true)) {
            byte[] key = session.key("/warm-up");
            byte[] value = Session.bytes("value");
            Script script = (number, startNanos) -> Call.of(Request.put(key, value))
                    .then(Call.of(Request.get(key)))
                    .then(Call.of(Request.createIfAbsent(key, value)))
                    .then(Call.of(Request.prefix(key).withLimit(1)))
                    .then(Call.of(Request.delete(key)));
            var _ = session.run("warm-up", new Plan(WORKERS, 0, time, 0), worker -> script);
        }
    }
}
