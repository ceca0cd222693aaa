package io.metastore.bench.scenario;

import io.metastore.bench.client.http2.Endpoint;
import io.metastore.bench.driver.Driver;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.load.Loads;
import io.metastore.bench.load.Values;
import io.metastore.bench.workload.WorkloadRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A scenario that is defined by a {@code workload} command line, which the report prints so that readers can repeat it.
 *
 * @param arguments the arguments of {@code metastore-bench workload}, without the endpoint
 */
public record WorkloadScenario(String id, String arguments, int rounds) {
    /** All keys are written under this prefix, so that a server that was already running keeps its own keys. */
    public static final String KEY_ROOT = "/metastore-bench/";

    static final String KEY_PREFIX_OPTION = "--key-prefix=" + KEY_ROOT;

    private static final Duration ERASE_TIMEOUT = Duration.ofMinutes(30);
    private static final AtomicLong RUNS = new AtomicLong();

    /** Returns a single-round scenario that is named after its arguments. */
    public static WorkloadScenario of(String arguments) {
        return new WorkloadScenario(arguments, arguments, 1);
    }

    /** Without a warm-up, consecutive one-second rounds would mostly show JIT compilation. */
    public boolean wantsWarmUp() {
        return arguments.startsWith("single ");
    }

    /** Runs the workload, on fresh keys unless its arguments name a prefix. */
    public WorkloadRun run(Endpoint endpoint, long serverPid, String... extraArguments) {
        List<String> all = new ArrayList<>(List.of(arguments.split(" ", -1)));
        if (!arguments.contains("--key-prefix=")) {
            all.add(KEY_PREFIX_OPTION + RUNS.getAndIncrement());
        }
        all.addAll(List.of("--limit-seconds=120", "--endpoint=" + endpoint, "--server-pid=" + serverPid));
        all.addAll(List.of(extraArguments));
        return WorkloadRun.of(all);
    }

    /** Deletes the keys of earlier rows and compacts, because etcd's GC and compactions visit every key that it holds. */
    public static void erase(Driver driver) {
        Loads loads = new Loads(driver, new KeySpace(KEY_ROOT, 1), new Values(0));
        loads.deletePrefix(50_000, ERASE_TIMEOUT).orThrow();
        loads.ensureCompacted(ERASE_TIMEOUT);
    }
}
