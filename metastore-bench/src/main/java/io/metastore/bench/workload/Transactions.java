package io.metastore.bench.workload;

import io.metastore.bench.client.Request;
import io.metastore.bench.driver.Call;
import io.metastore.bench.driver.Phase;
import io.metastore.bench.driver.Plan;
import io.metastore.bench.driver.Script;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** W5: transactions that put a key if it is absent and read it otherwise. */
final class Transactions {
    private final Session session;
    /** Counts transactions whose key already existed. Written in the client's serial context. */
    private long existed;

    private Transactions(Session session) {
        this.session = session;
    }

    static WorkloadResult run(Session session, Plan plan, double allowedErrorPercent) {
        Transactions workload = new Transactions(session);
        List<Script> scripts = new ArrayList<>();
        for (int w = 0; w < plan.workers(); w++) {
            scripts.add(workload.script(w));
        }
        Phase phase = session.run("W5", plan, scripts);
        Map<String, Object> details = new LinkedHashMap<>();
        details.put("keys_that_existed", workload.existed);
        details.putAll(session.cost(phase));
        return new WorkloadResult(
                "W5",
                String.format(
                        Locale.ROOT,
                        "transactions: %d workers, create if absent; %s",
                        plan.workers(),
                        session.conditions(plan)),
                List.of(Row.ofOperations("txn", phase)),
                details,
                phase,
                phase.recorder().errors(),
                allowedErrorPercent,
                phase.failures(),
                Published.W5);
    }

    private Script script(int worker) {
        return (number, startNanos) -> Call.of(
                Request.createIfAbsent(
                        session.key("/txn-test/client-" + worker + "/key-" + number), Session.bytes("value-" + number)),
                response -> {
                    existed += response.succeeded ? 0 : 1;
                    return null;
                });
    }
}
