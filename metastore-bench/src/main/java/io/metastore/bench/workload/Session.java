package io.metastore.bench.workload;

import io.metastore.bench.client.EtcdClient;
import io.metastore.bench.driver.ClientKind;
import io.metastore.bench.driver.LoadTarget;
import io.metastore.bench.driver.Phase;
import io.metastore.bench.driver.Plan;
import io.metastore.bench.driver.Progress;
import io.metastore.bench.driver.Script;
import io.metastore.bench.driver.WorkerPool;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.measure.ProcessUsage;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** The target, client, key prefix and progress display of a workload. A strict one allows no error. */
record Session(LoadTarget target, ClientKind client, String keyPrefix, Progress progress, boolean strict) {

    byte[] key(String name) {
        return bytes(keyPrefix + name);
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** Runs one phase on new connections. */
    Phase run(String name, Plan plan, IntFunction<Script> scriptOfWorker) {
        List<Script> scripts =
                IntStream.range(0, plan.workers()).mapToObj(scriptOfWorker).toList();
        try (EtcdClient open = target.connect(client)) {
            return run(name, plan, scripts, open);
        }
    }

    Phase run(String name, Plan plan, List<Script> scripts, EtcdClient open) {
        return new WorkerPool(target, open, plan).showing(progress).run(name, scripts);
    }

    /** Describes the client and pacing for the title. */
    String conditions(Plan plan) {
        String pace =
                plan.openLoop() ? String.format(Locale.ROOT, "open loop at %.0f/s", plan.perSecond()) : "closed loop";
        return "%s, %s, %s".formatted(client.count(target.connectionCount()), pace, target.endpoint());
    }

    /** Summarizes a workload of one phase, whose name begins with the workload's ID. */
    WorkloadResult result(
            Published published, String title, Plan plan, Phase phase, List<Row> rows, Map<String, Object> details) {
        return new WorkloadResult(
                phase.name().split(" ", -1)[0],
                title + "; " + conditions(plan),
                rows,
                withCost(details, phase),
                phase,
                phase.recorder().errors(),
                strict ? 0 : published.allowedErrorPercent(),
                phase.failures(),
                published);
    }

    /** Adds the CPU cost, including the server's if its process is known. */
    private Map<String, Object> withCost(Map<String, Object> details, Phase phase) {
        Map<String, Object> cost = new LinkedHashMap<>(details);
        cost.put("seconds", Numbers.rounded(phase.cpu().nanos() / 1e9));
        cost.put("client_cpu_seconds", Numbers.rounded(phase.cpu().clientNanos() / 1e9));
        cost.put("foreign_cpu_percent", Numbers.rounded(phase.cpu().foreignShare() * 100));
        if (!target.serverPids().isEmpty()) {
            cost.put("server_cpu_seconds", Numbers.rounded(phase.cpu().serverSeconds()));
        }
        cost.putAll(server());
        return cost;
    }

    /** Returns the server's memory usage; empty if it is unknown. */
    Map<String, Object> server() {
        ProcessUsage.Memory memory = target.memory();
        return memory.isKnown() ? Map.of("server_rss_bytes", memory.residentBytes()) : Map.of();
    }
}
