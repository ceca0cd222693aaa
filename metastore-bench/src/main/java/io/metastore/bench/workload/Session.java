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

/** The target, client, key prefix and progress display of a workload. */
record Session(LoadTarget target, ClientKind client, String keyPrefix, Progress progress) {

    byte[] key(String name) {
        return bytes(keyPrefix + name);
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    EtcdClient connect() {
        return target.connect(client);
    }

    /** Runs one phase on new connections. */
    Phase run(String name, Plan plan, List<Script> scripts) {
        try (EtcdClient open = connect()) {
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

    /** Returns the CPU cost, including the server's if its process is known. */
    Map<String, Object> cost(Phase phase) {
        Map<String, Object> cost = new LinkedHashMap<>();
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
